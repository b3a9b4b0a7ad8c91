import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { FakeFlags, FakeSubscription } from "concord-client/testing";
import { z } from "zod";

const read = (path) => readFileSync(new URL(path, import.meta.url), "utf8");

test("a change is validated and then given to the callback", async () => {
  const seen = [];
  const fake = await FakeSubscription.of(
    { size: 1 },
    {
      validate: ({ size }) => z.number().parse(size),
      async onChange(size) {
        seen.push(`${fake.value} to ${size}`);
        if (size === 13) throw "unlucky";
      },
    },
  );

  await fake.publish({ size: 2 });
  await assert.rejects(fake.publish({}), { code: "rejected" });
  await assert.rejects(fake.publish({ size: 13 }), { code: "rejected", cause: "unlucky" });

  assert.deepEqual([fake.value, fake.release, seen], [2, 2, ["1 to 2", "2 to 13"]]);
});

test("settings have the types of JSON", async () => {
  assert.deepEqual((await FakeSubscription.of({ at: new Date(0) })).value, { at: "1970-01-01T00:00:00.000Z" });
});

test("flags are booleans, variants or definitions", () => {
  const filters = [{ name: "Targeting", parameters: { audience: { users: ["ann"] } } }];
  const beta = { enabled: true, conditions: { client_filters: filters } };
  const flags = new FakeFlags({ New: true, size: { name: "large", value: 48 }, beta });
  assert.ok(flags.isEnabled("new"));

  flags.set("NEW", false);

  for (const name of ["new", "beta", "unknown"]) assert.equal(flags.isEnabled(name, "bob"), false, name);
  assert.ok(flags.isEnabled("beta", "ann"));
  assert.deepEqual(flags.variant("size"), { name: "large", value: 48 });
});

test("only the types for zod import it", () => {
  const modules = readdirSync(new URL("../src", import.meta.url));

  assert.deepEqual(
    modules.filter((name) => /from "(zod|\.\/zod\.js)"/.test(read(`../src/${name}`))),
    ["zod.ts"],
  );
});

test("the schema and the unit test of the guide", () => {
  const blocks = [...read("../../../docs/connect/node.md").matchAll(/```js\n(.*?)```/gs)].map(([, code]) => code);

  assert.equal(blocks.length, 2);
  execFileSync(process.execPath, ["--input-type=module"], { cwd: import.meta.dirname, input: blocks.join("") });
});
