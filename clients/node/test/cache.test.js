import assert from "node:assert/strict";
import { readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { Stub, until } from "./stub.js";

const unavailable = { code: "unavailable" };

function release(number, secrets) {
  const head = { id: `${number}-v${number}`, version: `v${number}`, release: number, revision: number };
  return { ...head, settings: { size: number }, secrets };
}

function listing(weights) {
  const endpoints = [{ scheme: "http", host: "::1", port: 81 }];
  const instances = Object.entries(weights).map(([id, weight]) => ({ id, weight, endpoints }));
  return { instances, revision: 1, view: "a" };
}

function files({ home }) {
  const names = readdirSync(home, { recursive: true }).filter((name) => name.endsWith(".json"));
  return names.map((name) => join(home, name));
}

const close = (opened) => opened.close();

test("each cluster and view has its own private file", async (t) => {
  const stub = await Stub.start(t);
  stub.answers.poll = release(1, []);
  const [one, other] = [stub.url, `${stub.url}/other`];
  for (const endpoints of [[one, other], [other, one], [one]]) {
    for (const labels of [{ zone: "a/.." }, {}]) {
      await stub.client({ endpoints }).subscribe("shop/prod", { labels }).then(close);
    }
  }

  assert.equal(files(stub).length, 4);
  for (const file of files(stub)) {
    assert.equal(dirname(dirname(file)), join(stub.home, ".local/share/concord/clients"));
    assert.deepEqual([statSync(file).mode & 0o777, statSync(dirname(file)).mode & 0o777], [0o600, 0o700]);
  }
});

test("a cache that cannot be used gives one warning", async (t) => {
  const stub = await Stub.start(t);
  Object.assign(stub.answers, { poll: release(1, []), instances: listing({ a: 1 }) });
  writeFileSync(join(stub.home, "file"), "");
  process.env.HOME = "";
  for (const cacheDir of [join(stub.home, "file/cache"), undefined, "off"]) {
    stub.warnings.length = 0;
    const client = stub.client({ cacheDir });

    assert.deepEqual((await client.subscribe("shop/prod")).value, { size: 1 });
    await client.discover("stock");
    await stub.awaitRequests("POST poll");

    assert.equal(stub.warnings.length, cacheDir === "off" ? 0 : 1, stub.warnings.join("\n"));
    await client.close();
  }
});

test("a secret deletes the file until it is removed", async (t) => {
  const stub = await Stub.start(t);
  // A server of 0.5 does not tell.
  for (const secrets of [["size"], undefined]) {
    stub.warnings.length = 0;
    stub.answers.poll = release(1, []);
    const settings = await stub.client().subscribe("shop/prod");
    assert.equal(files(stub).length, 1);

    stub.answers.poll = release(2, secrets);
    await stub.awaitRequests("POST poll");
    assert.deepEqual(files(stub), []);
    assert.equal(stub.warnings.length, 1);
    assert.match(stub.warnings[0], /CONCORD_CACHE_SECRETS/);

    stub.answers.poll = release(1, []);
    await until(() => files(stub).length === 1);
    await settings.close();
  }
});

test("the option for secrets overrides the variable", async (t) => {
  const stub = await Stub.start(t);
  stub.answers.poll = release(1, ["size"]);
  process.env.CONCORD_CACHE_SECRETS = "True";
  for (const cacheSecrets of [undefined, false, true]) {
    await stub.client({ cacheSecrets }).subscribe("shop/prod").then(close);

    assert.equal(files(stub).length, cacheSecrets === false ? 0 : 1);
  }
});

test("a file of 0.5 opens, and the server is asked for its secrets", async (t) => {
  const stub = await Stub.start(t);
  const cacheFile = join(stub.home, "shop.json");
  const old = { format: 1, view: "shop/prod/@", version: "v1", release: 1, revision: 1, settings: { size: 1 } };
  writeFileSync(cacheFile, JSON.stringify(old));

  assert.deepEqual((await stub.client().subscribe("shop/prod", { cacheFile })).value, { size: 1 });

  await stub.awaitRequests("POST poll");
  assert.deepEqual(new Set(stub.sent("POST poll", "from")), new Set(["1"]));
  stub.answers.poll = release(1, []);
  await until(() => JSON.parse(readFileSync(cacheFile, "utf8")).secrets);
});

test("a saved list serves only the same caller during an outage", async (t) => {
  const stub = await Stub.start(t);
  const client = stub.client({ zone: "a" });
  stub.answers.instances = listing({ a: 1 });
  await client.discover("stock").then(close);

  stub.answers.instances = "permission_denied";
  await assert.rejects(client.discover("stock"), { code: "permission_denied" });
  delete stub.answers.instances;
  await assert.rejects(stub.client({ zone: "b" }).discover("stock"), unavailable);
  await assert.rejects(client.discover("stock", { environment: "dev" }), unavailable);
  const stock = await client.discover("stock");
  assert.equal(stock.pick().url, "http://[::1]:81");

  stub.answers.instances = listing({ idle: 0, b: 1 });
  await until(() => stock.instances.length === 2);
  assert.deepEqual(new Set(Array.from({ length: 100 }, () => stock.pick().id)), new Set(["b"]));
  stub.answers.instances = listing({ idle: 0 });
  await until(() => stock.instances.length === 1);
  assert.throws(() => stock.pick(), { code: "no_instance" });
});

test("a damaged list is ignored", async (t) => {
  const stub = await Stub.start(t);
  stub.answers.instances = listing({ a: 1 });
  await stub.client().discover("stock").then(close);
  delete stub.answers.instances;
  const [file] = files(stub);
  const whole = readFileSync(file, "utf8");
  for (const damaged of [whole.slice(0, -3), "null", whole.replace("endpoints", "x"), whole.replace(":1,", ":2,")]) {
    writeFileSync(file, damaged);

    await assert.rejects(stub.client().discover("stock"), unavailable);
  }
});
