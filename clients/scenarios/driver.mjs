// Runs the commands of the scenarios with the Node client: one JSON line in, one out.
import { createInterface } from "node:readline";
import { Client, ConcordError } from "concord-client";
import { FakeFlags, FakeSubscription } from "concord-client/testing";
import { duration } from "concord-client/zod";
import { z } from "zod";

const Shop = z
  .looseObject({ size: z.coerce.number().int().positive().max(999) })
  .refine(({ size }) => size !== 7, { error: ({ input }) => `too small for ${input.password}` });
const client = new Client({ host: "node", timeoutMs: 1000 * (process.env.CONCORD_DRIVER_TIMEOUT ?? 60) });
const options = { validate: Shop.parse, onChange, cacheFile: process.argv[2] };
const opened = {};
const changes = [];
const tries = [];
let isRepaired = false;
let sickness = "";

async function onChange({ size, password }) {
  tries.push(size);
  if (size === 13 && !isRepaired) throw new Error(`cannot connect with ${password}`);
  changes.push(size);
}

function checkHealth() {
  if (sickness) throw new Error(sickness);
}

const commands = {
  get: (scope, labels) => client.get(scope, { labels }),
  select: (labels, names) => void Object.assign(options, { labels, names }),
  async subscribe(scope) {
    opened.shop = await client.subscribe(scope, options);
  },
  async flags(scope) {
    opened.flags = await client.flags(scope);
  },
  evaluate: (...question) => [opened.flags.isEnabled(...question), opened.flags.variant(...question)],
  size: () => opened.shop.value.size,
  changes: () => changes,
  tries: () => tries,
  repair() {
    isRepaired = true;
  },
  async register(service, environment) {
    const registration = { environment, ttlSeconds: 6, drainTimeMs: 0 };
    opened[environment] = await client.register(service, "http://[::1]:81", registration);
  },
  async serve(service, environment, port, drainSeconds, hasCheck) {
    opened.served = await client.register(service, `http://127.0.0.1:${port}`, {
      environment,
      ttlSeconds: 6,
      drainTimeMs: 1000 * drainSeconds,
      health: hasCheck ? checkHealth : undefined,
      healthIntervalMs: 200,
    });
  },
  sick(text) {
    sickness = text;
  },
  state: (state, note) => opened.served.setHealth(state, note),
  drain: () => opened.served.drain(),
  async discover(service, environment) {
    opened.found = await client.discover(service, { environment });
  },
  instances: () => opened.found.instances.map(({ id, url }) => `${id} ${url}`).sort(),
  pick(count) {
    const times = {};
    for (let i = 0; i < count; i++) {
      const { id } = opened.found.pick();
      times[id] = (times[id] ?? 0) + 1;
    }
    return times;
  },
  async call(service, environment, path) {
    opened.called ??= await client.discover(service, { environment });
    return (await fetch(opened.called.pick().url + path)).text();
  },
  async plain(settings) {
    opened.shop = await FakeSubscription.of(settings, options);
  },
  change: (settings) => opened.shop.publish(settings),
  "plain-flags"(flags) {
    opened.flags = new FakeFlags(flags);
  },
  switch: (name, isOn) => opened.flags.set(name, isOn),
  async duration(wait) {
    const timing = await FakeSubscription.of({ wait }, { validate: z.object({ wait: duration }).parse });
    return Math.trunc(timing.value.wait);
  },
  close: (name) => opened[name].close(),
};

for await (const line of createInterface(process.stdin)) {
  const [name, ...parameters] = JSON.parse(line);
  try {
    console.log(JSON.stringify((await commands[name](...parameters)) ?? null));
  } catch (error) {
    if (!(error instanceof ConcordError)) throw error;
    console.error(error.message);
    console.log(JSON.stringify({ error: error.code }));
  }
}
await client.close();
