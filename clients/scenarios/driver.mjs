// Runs the commands of the scenarios with the Node client: one JSON line in, one out.
import { createInterface } from "node:readline";
import { Client, ConcordError } from "concord-client";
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

async function onChange({ size, password }) {
  tries.push(size);
  if (size === 13 && !isRepaired) throw new Error(`cannot connect with ${password}`);
  changes.push(size);
}

const commands = {
  get: (scope, labels) => client.get(scope, { labels }),
  select: (labels, names) => void Object.assign(options, { labels, names }),
  async subscribe(scope) {
    opened.shop = await client.subscribe(scope, options);
  },
  async flags(scope) {
    opened.flags = await client.flags(scope, { cacheFile: process.argv[2] });
  },
  evaluate: (...question) => [opened.flags.isEnabled(...question), opened.flags.variant(...question)],
  size: () => opened.shop.value.size,
  changes: () => changes,
  tries: () => tries,
  repair() {
    isRepaired = true;
  },
  async register(service, environment) {
    opened[environment] = await client.register(service, "http://[::1]:81", { environment, ttlSeconds: 6 });
  },
  async discover(service, environment) {
    opened.found = await client.discover(service, { environment });
  },
  instances: () => opened.found.instances.map(({ id, url }) => `${id} ${url}`).sort(),
  // This client leaves the choice of an instance to its caller.
  async call(service, environment, path) {
    const { instances } = (opened.called ??= await client.discover(service, { environment }));
    return (await fetch(instances[Math.floor(Math.random() * instances.length)].url + path)).text();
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
await Promise.all(Object.values(opened).map((one) => one.close()));
