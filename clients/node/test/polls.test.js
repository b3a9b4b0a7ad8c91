import assert from "node:assert/strict";
import { test } from "node:test";
import { Stub, until } from "./stub.js";

const first = { id: "1-v1", version: "v1", release: 1, revision: 1 };
const second = { ...first, id: "2-v2", version: "v2" };

async function start(t) {
  const stub = await Stub.start(t);
  stub.answers.poll = { ...first, settings: { db: { size: 1, host: "a" }, on: true } };
  return stub;
}

test("a patch changes a copy of the settings that were sent last", async (t) => {
  const stub = await start(t);
  const settings = await stub.client().subscribe("shop/prod");

  stub.answers.poll = { ...second, patch: [{ path: ["db", "host"], value: "b" }] };

  await until(() => stub.sent("POST poll", "base").includes("v2"));
  assert.deepEqual(settings.value, { db: { size: 1, host: "b" }, on: true });
  assert.deepEqual(stub.sent("POST poll", "changed").at(-1), ["db:host"]);
});

test("after a patch that does not fit, all settings are requested", async (t) => {
  const stub = await start(t);
  await stub.client().subscribe("shop/prod");
  await stub.awaitRequests("POST poll");

  stub.answers.poll = { ...second, patch: [{ path: ["cache", "host"], value: "b" }] };

  await until(() => stub.sent("POST poll", "base").at(-1) === undefined);
  assert.equal(stub.sent("POST poll", "from").at(-1), "1-v1");
});

test("polls share a connection, and their confirmations replace renewals", async (t) => {
  const stub = await start(t);
  Object.assign(stub.answers, { a: { generation: 7, ttlSeconds: 300 }, state: {} });
  const client = stub.client();
  await client.subscribe("shop/prod");
  await client.register("shop", "http://[::1]:81", { id: "a", drainTimeMs: 0 });
  const dueIn = () => parseInt(stub.sent("POST poll", "renewIn").at(-1));
  await until(() => dueIn() < 99_700);
  const before = dueIn();

  stub.prefix = " ";

  await until(() => dueIn() > before);
  assert.deepEqual([stub.requests.at(-1).renew, stub.requests.at(-1).generation], ["shop/a", "7"]);
  assert.ok(new Set(stub.sent("POST poll", "port")).size < stub.sent("POST poll").length);
});
