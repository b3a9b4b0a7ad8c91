// web.mjs PORT NEXT: answers / itself, and /next with a call to the service NEXT.
import { once } from "node:events";
import { access } from "node:fs/promises";
import { createServer } from "node:http";
import { Client } from "concord-client";
import { duration } from "concord-client/zod";
import { z } from "zod";

const Settings = z.object({ theme: z.enum(["light", "dark"]), timeout: duration, spool: z.string() });
const show = ({ theme }) => console.log(`The theme is ${theme}`);

// The demonstration runs on one machine, so each service acts as a host of its own.
const client = new Client({ host: "node" });
const settings = await client.subscribe("shop/prod", { validate: Settings.parse, onChange: show });
const flags = await client.flags("shop/prod");
const next = await client.discover(process.argv[3], { environment: "prod" });
show(settings.value);

async function answer(path) {
  const name = flags.isEnabled("express") ? "web (express)" : "web";
  if (!path.startsWith("/next")) return name;
  const response = await fetch(next.pick().url, { signal: AbortSignal.timeout(settings.value.timeout) });
  return `${name} -> ${await response.text()}`;
}

const server = createServer((request, response) =>
  answer(request.url).then(
    (text) => response.end(text),
    (error) => response.writeHead(502).end(error.message),
  ),
);
await once(server.listen(Number(process.argv[2]), "127.0.0.1"), "listening");
const url = `http://127.0.0.1:${server.address().port}`;
const health = () => access(settings.value.spool);
await client.register("web", url, { environment: "prod", health, healthIntervalMs: 1000, drainTimeMs: 2000 });
console.log(`Listening on ${url}`);

// The client closes first, and drains while the server still answers.
await Promise.race([once(process, "SIGINT"), once(process, "SIGTERM")]);
await client.close();
server.close();
