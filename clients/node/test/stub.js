// A server on loopback whose answers a test chooses, for cases that a real cluster does not produce on demand.
import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";
import { Client } from "concord-client";

export async function until(holds) {
  const deadline = Date.now() + 30_000;
  while (!holds()) {
    assert.ok(Date.now() < deadline, "The condition did not become true.");
    await setTimeout(5);
  }
}

/** Each test has a server, a home directory and a list of the client's warnings. */
export class Stub {
  /** A body for the last part of each path. A text is the code of a refusal, and no entry an outage. */
  answers = { goodbye: {} };
  /** It comes before each answer. */
  prefix = "";
  requests = [];
  warnings = [];
  #clients = [];

  static async start(test) {
    const stub = new Stub();
    const server = createServer((request, response) => stub.#respond(request, response)).listen(0, "127.0.0.1");
    await once(server, "listening");
    stub.url = `http://127.0.0.1:${server.address().port}`;
    stub.home = process.env.HOME = await mkdtemp(join(tmpdir(), "concord-"));
    for (const name of Object.keys(process.env).filter((one) => /^(CONCORD|XDG)_/.test(one))) delete process.env[name];
    test.after(async () => {
      await Promise.all(stub.#clients.map((client) => client.close()));
      server.close();
      await rm(stub.home, { recursive: true, maxRetries: 3 });
    });
    return stub;
  }

  client(options) {
    const logger = { warn: (message) => this.warnings.push(message) };
    this.#clients.push(new Client({ endpoints: this.url, logger, ...options }));
    return this.#clients.at(-1);
  }

  sent(call, field) {
    return this.requests.filter((one) => one.call === call).map((one) => one[field]);
  }

  /** The client has then processed the present answer. */
  awaitRequests(call) {
    const count = this.sent(call).length;
    return until(() => this.sent(call).length >= count + 3);
  }

  async #respond(request, response) {
    const url = new URL(request.url, this.url);
    const [name, query] = [url.pathname.split("/").at(-1), Object.fromEntries(url.searchParams)];
    const body = await text(request).catch(() => ""); // A client that closes interrupts its long poll.
    if (Number(query.wait)) await setTimeout(20); // Otherwise a client's long polls would keep a core busy.
    const answer = this.answers[name];
    const isRefusal = typeof answer === "string";
    const port = request.socket.remotePort;
    this.requests.push({ call: `${request.method} ${name}`, port, ...query, ...JSON.parse(body || "{}") });
    response.writeHead(isRefusal ? 403 : answer ? 200 : 503);
    response.end(this.prefix + JSON.stringify(isRefusal ? { code: answer, remedy: "" } : (answer ?? {})));
  }
}
