import { randomInt } from "node:crypto";
import { readFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import http from "node:http";
import https from "node:https";
import { env } from "node:process";
import { json } from "node:stream/consumers";
import type { SecureContextOptions } from "node:tls";
import { ConcordError, describe, UnavailableError } from "./errors.js";

export interface TransportOptions {
  /** URLs of members or of a load balancer. Default: CONCORD_ENDPOINTS, or localhost:2379. */
  endpoints?: string | readonly string[];
  /** Default: CONCORD_TOKEN, CONCORD_TOKEN_FILE, or CONCORD_USER with CONCORD_PASSWORD. */
  token?: string | (() => string | Promise<string>);
  /** Default: the files in CONCORD_CACERT, CONCORD_CERT and CONCORD_KEY. */
  tls?: SecureContextOptions;
  /** The time until the next endpoint is tried. Default: 10000; a member without a quorum may need 7 s. */
  timeoutMs?: number;
}

export type Query = Record<string, string | number | readonly string[] | undefined>;

interface Call {
  query?: Query;
  body?: object;
  /** How many seconds the server may hold the request. */
  wait?: number;
  timeoutMs?: number;
  signal?: AbortSignal;
  /** Runs for each space before an answer. */
  onSpace?: () => void;
}

/** A connection is closed if no poll uses it within this time. It keeps no process alive meanwhile. */
const pooling = { keepAlive: true, timeout: 5000 };

/** JSON requests with failover. A poll uses the connection of an earlier one. Other requests have their own. */
export class Transport {
  readonly endpoints: readonly string[];
  readonly timeoutMs: number;
  readonly #token: TransportOptions["token"];
  readonly #tls: SecureContextOptions | undefined;
  readonly #agents = { http: new http.Agent(pooling), https: new https.Agent(pooling) };
  #preferred: number;

  constructor({ endpoints, token, tls = tlsFromEnvironment(), timeoutMs = 10_000 }: TransportOptions) {
    const given = endpoints?.length ? endpoints : env.CONCORD_ENDPOINTS || "localhost:2379";
    const texts = typeof given === "string" ? given.split(",") : given;
    this.endpoints = texts.map((text) => parseEndpoint(text.trim(), tls ? "https" : "http"));
    this.#token = token;
    this.#tls = tls;
    this.timeoutMs = timeoutMs;
    this.#preferred = randomInt(texts.length); // Spreads a fleet over the members.
  }

  /** Tries each endpoint. A single one gets two tries, because it may be a load balancer. */
  async request<T>(method: string, path: readonly string[], call: Call): Promise<T> {
    const target = `/v1/${path.map(encodeURIComponent).join("/")}?${encode({ ...call.query, wait: call.wait })}`;
    const headers = { "User-Agent": "concord-node", "Content-Type": "application/json", ...(await this.#signIn()) };
    const failures = new Set<string>();
    const stale: T[] = [];
    const order = [...this.endpoints.slice(this.#preferred), ...this.endpoints.slice(0, this.#preferred)];
    for (const endpoint of order.length > 1 ? order : [...order, ...order]) {
      try {
        const response = await this.#send(endpoint + target, { method, headers }, call);
        const answer = (await read(response, call.onSpace)) as T;
        if (!response.headers["concord-stale"]) {
          this.#preferred = this.endpoints.indexOf(endpoint);
          return answer;
        }
        stale.push(answer);
      } catch (error) {
        if (error instanceof ConcordError || call.signal?.aborted) throw error;
        failures.add(`${endpoint}: ${describe(error)}`);
      }
    }
    if (stale.length) return stale[0] as T; // The answer of a member without a leader is better than none.
    throw new UnavailableError(`No Concord server answers. ${[...failures].join("; ")}`);
  }

  #send(url: string, head: http.RequestOptions, call: Call): Promise<http.IncomingMessage> {
    const { body, wait = 0, signal } = call;
    const timeout = call.timeoutMs || this.timeoutMs;
    return new Promise((resolve, reject) => {
      const scheme = url.startsWith("https:") ? "https" : "http";
      const options = { ...this.#tls, ...head, signal, agent: wait > 0 && this.#agents[scheme], timeout };
      const request = { http, https }[scheme].request(url, options, resolve);
      // This one applies once the connection is made.
      request.setTimeout(timeout + wait * 1000, () => request.destroy(new Error("timed out")));
      request.on("error", reject).end(body && JSON.stringify(body));
    });
  }

  /** Runs for each request, because tokens are rotated. */
  async #signIn(): Promise<{ Authorization?: string }> {
    let token = typeof this.#token === "function" ? await this.#token() : this.#token || env.CONCORD_TOKEN;
    if (!token && env.CONCORD_TOKEN_FILE) token = await readFile(env.CONCORD_TOKEN_FILE, "utf8");
    if (token) return { Authorization: `Bearer ${token.trim()}` };
    if (!env.CONCORD_USER) return {};
    const pair = env.CONCORD_PASSWORD ? `${env.CONCORD_USER}:${env.CONCORD_PASSWORD}` : env.CONCORD_USER;
    return { Authorization: `Basic ${Buffer.from(pair).toString("base64")}` };
  }
}

/** Only a refusal by Concord is final. Anything else, such as the error page of a proxy, counts as an outage. */
async function read(response: http.IncomingMessage, onSpace?: () => void): Promise<unknown> {
  const status = response.statusCode ?? 0;
  if (status === 204) return void response.resume();
  const chunks = onSpace && status === 200 ? withSpaces(response, onSpace) : response;
  const answer = await json(chunks).catch((error: unknown) => {
    throw error instanceof SyntaxError ? new Error(`HTTP ${status}, without JSON`) : error;
  });
  if (status === 200) return answer;
  const { code, detail, remedy } = answer as { code: string; detail: string; remedy?: string };
  if (remedy === undefined) throw new Error(`HTTP ${status}`);
  const message = `${detail} ${remedy}`.trim();
  throw status >= 500 || status === 408 || status === 429 ? new Error(message) : new ConcordError(message, code);
}

async function* withSpaces(chunks: AsyncIterable<Buffer>, onSpace: () => void): AsyncIterable<Buffer> {
  let hasBegun = false;
  for await (const chunk of chunks) {
    for (let at = 0; !hasBegun && at < chunk.length; at++) {
      hasBegun = chunk[at] !== " ".charCodeAt(0);
      if (!hasBegun) onSpace();
    }
    yield chunk;
  }
}

function encode(query: Query): string {
  return Object.entries(query)
    .flatMap(([name, values]) => [values ?? []].flat().map((value) => `${name}=${encodeURIComponent(value)}`))
    .join("&");
}

function parseEndpoint(text: string, scheme: string): string {
  const written = text.includes("://") ? text : `${scheme}://${text}`;
  const url = URL.parse(written);
  if (!url || !["http:", "https:"].includes(url.protocol) || url.username) {
    throw new TypeError("Write each endpoint as http://HOST:PORT or https://HOST:PORT.");
  }
  // URL hides the ports 80 and 443, so only the text shows whether there is one.
  if (!/^\w+:\/\/[^/]*:\d+(\/|$)/.test(written)) url.port = "2379";
  return url.origin + url.pathname.replace(/\/$/, "");
}

function tlsFromEnvironment(): SecureContextOptions | undefined {
  const files = [env.CONCORD_CACERT, env.CONCORD_CERT, env.CONCORD_KEY];
  const [ca, cert, key] = files.map((file) => (file ? readFileSync(file) : undefined));
  return ca || cert ? { ca, cert, key: key ?? cert } : undefined;
}
