import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { promisify } from "node:util";
import { Stub, until } from "./stub.js";

const url = "http://[::1]:81";

async function start(t, ttlSeconds = 300) {
  const stub = await Stub.start(t);
  const lease = { generation: 7, ttlSeconds };
  Object.assign(stub.answers, { a: lease, b: lease, renew: lease, state: {} });
  return stub;
}

const register = (stub, options) => stub.client().register("shop", url, { id: "a", drainTimeMs: 0, ...options });
const calls = (stub) => stub.requests.map(({ call, state }) => `${call} ${state ?? ""}`.trim());

test("the first check decides the state of the registration", async (t) => {
  const stub = await start(t);
  for (const [health, state, note] of [
    [() => {}, "passing", /^$/],
    [async () => false, "critical", /returned false/],
    [() => Promise.reject(new Error(`no\r\ndatabase ${"😀".repeat(300)}`)), "critical", /^no database 😀{250}$/u],
  ]) {
    await (await register(stub, { health })).close();

    assert.equal(stub.sent("PUT a", "state").at(-1), state);
    assert.match(stub.sent("PUT a", "reason").at(-1), note);
  }
});

test("a check that hangs is critical, and is not called again", async (t) => {
  const stub = await start(t, 0.3);
  let release;
  const released = new Promise((resolve) => (release = resolve));
  const health = t.mock.fn(() => released);

  await register(stub, { health, healthIntervalMs: 10, healthTimeoutMs: 10 });

  await stub.awaitRequests("POST renew");
  assert.deepEqual([health.mock.callCount(), stub.sent("PUT a", "state")], [1, ["critical"]]);
  release();
  await until(() => stub.sent("PUT state", "state").includes("passing"));
});

test("a check that succeeds too late stays critical", async (t) => {
  const stub = await start(t);
  const health = t.mock.fn(() => setTimeout(300));

  await register(stub, { health, healthIntervalMs: 1, healthTimeoutMs: 50 });

  await until(() => health.mock.callCount() >= 3);
  assert.deepEqual(calls(stub), ["PUT a critical"]);
});

test("only changes are sent, and none ends a drain", async (t) => {
  const stub = await start(t);
  const registration = await register(stub, { state: "starting" });
  registration.setHealth("starting");
  assert.throws(() => registration.setHealth("draining"), TypeError);

  await registration.drain();
  registration.setHealth("passing");
  await Promise.all([registration.close(), registration.close()]);

  assert.deepEqual(calls(stub), ["PUT a starting", "PUT state draining", "DELETE a"]);
});

test("a state is sent again after a request that may have been applied", async (t) => {
  const stub = await start(t);
  const registration = await register(stub);
  delete stub.answers.state;
  registration.setHealth("critical");
  await until(() => stub.warnings.length > 0);

  stub.answers.state = {};
  registration.setHealth("passing");

  await until(() => stub.sent("PUT state", "state").includes("passing"));
});

test("a superseded instance does not take its id back", async (t) => {
  const stub = await start(t, 0.9);
  stub.answers.renew = "superseded";

  await register(stub);

  await stub.awaitRequests("POST renew");
  assert.deepEqual(stub.sent("PUT a", "state"), ["passing"]);
});

test("a client follows its settings until it has drained", async (t) => {
  const stub = await start(t);
  stub.answers.poll = { id: "1-v", version: "v", release: 1, revision: 1, settings: {}, secrets: [] };
  const client = stub.client({ cacheDir: "off" });
  await client.subscribe("shop/prod");
  await client.register("shop", url, { id: "a", drainTimeMs: 200 });

  await client.close();

  const ends = calls(stub).filter((call) => /DELETE|goodbye/.test(call));
  assert.deepEqual(ends, ["DELETE a", "POST goodbye"]);
});

test("a client drains all instances before it deregisters one", async (t) => {
  const stub = await start(t);
  const client = stub.client();
  for (const id of "ab") await client.register("shop", url, { id, drainTimeMs: 500 });

  await client.close();

  assert.deepEqual(calls(stub).slice(2, 4), ["PUT state draining", "PUT state draining"]);
  assert.deepEqual(calls(stub).slice(4).sort(), ["DELETE a", "DELETE b"]);
});

test("a process lives until it has deregistered, and no timer keeps it alive afterwards", async (t) => {
  const stub = await start(t);
  const program = `
    import { Client } from "concord-client";
    const client = new Client({ endpoints: "${stub.url}" });
    let count = 0;
    // The second check hangs.
    const health = () => count++ === 0 || new Promise(() => void client.close());
    const times = { drainTimeMs: 50, healthIntervalMs: 1, healthTimeoutMs: 3_600_000 };
    await client.register("shop", "${url}", { id: "a", health, ...times });
    process.on("beforeExit", () => console.log("ended"));`;

  const options = { cwd: import.meta.dirname, timeout: 60_000 };
  const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "--eval", program], options);

  assert.equal(stdout, "ended\n");
  assert.equal(calls(stub).at(-1), "DELETE a");
});
