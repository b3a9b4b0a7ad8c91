import assert from "node:assert/strict";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { Stub, until } from "./stub.js";

const head = (number) => ({ id: `${number}-v${number}`, version: `v${number}`, release: number, revision: number });
const release = (size) => ({ ...head(size), settings: { size }, secrets: [] });

test("a validator that hangs on a question holds up no release", async (t) => {
  const stub = await Stub.start(t);
  const seen = [];
  let resume;
  async function validate({ size }) {
    seen.push(size);
    if (size === 99) await new Promise((resolve) => (resume = resolve));
    return size;
  }
  function ask(number, size, answer) {
    stub.answers.poll = { ...head(number), question: { id: answer.id, settings: { size } } };
    return until(() => stub.sent("POST poll", "answer").some((sent) => isDeepStrictEqual(sent, answer)));
  }
  stub.answers.poll = release(1);
  const subscription = await stub.client().subscribe("shop/prod", { validate });

  await ask(1, 99, { id: "hangs" });
  await ask(1, 5, { id: "beside" });
  stub.answers.poll = release(2);
  await until(() => subscription.value === 2);
  assert.deepEqual(seen, [1, 99, 2]);

  resume();
  await ask(2, 5, { id: "later", accepted: true });

  stub.answers.poll.question = { id: "last", settings: { size: 99 } };
  await until(() => seen.at(-1) === 99);
  await subscription.close();
  assert.deepEqual(stub.warnings, []);
});
