import { isIPv6 } from "node:net";
import { ConcordError, describe, UnavailableError } from "./errors.js";
import type { Query } from "./transport.js";
import { type Context, pollSeconds, Worker } from "./worker.js";

export interface Instance {
  id: string;
  /** Its first endpoint. */
  url: string;
  zone?: string | null;
  version?: string | null;
  weight: number;
  tags: readonly string[];
  metadata: Readonly<Record<string, string>>;
}

export interface DiscoverOptions {
  environment?: string;
  zone?: string;
  tags?: readonly string[];
}

export interface RegisterOptions extends DiscoverOptions {
  /** Default: HOST-PORT. */
  id?: string;
  version?: string;
  weight?: number;
  metadata?: Readonly<Record<string, string>>;
  /** The instance expires this long after a crash. Default: 15. */
  ttlSeconds?: number;
}

interface InstanceList {
  instances: (Omit<Instance, "url"> & { endpoints: { scheme: string; host: string; port: number }[] })[];
  revision: number;
  view: string;
}

interface Lease {
  generation: number;
  ttlSeconds: number;
}

/** The healthy instances of a service. */
export class Discovery extends Worker {
  readonly #path: string[];
  #query: Query;
  #instances: Instance[] = [];

  /** @internal */
  constructor(context: Context, service: string, { environment, zone, tags }: DiscoverOptions) {
    super(context, `instances of ${service}`);
    this.#path = ["services", service, "instances"];
    this.#query = { environment, zone, tag: tags, healthy: "true" };
  }

  /** While no server answers, it is the last list. */
  get instances(): readonly Instance[] {
    return this.#instances;
  }

  /** @internal */
  async start(): Promise<this> {
    await this.step(0);
    void this.run();
    return this;
  }

  protected async step(wait = pollSeconds): Promise<void> {
    const call = { query: this.#query, wait, signal: this.signal };
    const answer = await this.context.transport.request<InstanceList>("GET", this.#path, call);
    this.#instances = answer.instances.flatMap(({ id, endpoints: [first], zone, version, weight, tags, metadata }) => {
      if (!first) return [];
      const url = `${first.scheme}://${isIPv6(first.host) ? `[${first.host}]` : first.host}:${first.port}`;
      return { id, url, zone, version, weight, tags, metadata };
    });
    this.#query = { ...this.#query, since: answer.revision, view: answer.view };
  }
}

/** Keeps an instance registered until it is closed. */
export class Registration extends Worker {
  readonly #path: string[];
  readonly #body: object;
  #generation = 0;
  #pauseMs = 0;
  #running?: Promise<void>;

  /** @internal */
  constructor(context: Context, service: string, url: string, { id, ttlSeconds = 15, ...rest }: RegisterOptions) {
    super(context, `registration of ${service}`);
    const address = new URL(url);
    const scheme = address.protocol.slice(0, -1);
    const port = Number(address.port) || { http: 80, https: 443 }[scheme];
    if (!address.hostname || !port) throw new TypeError(`'${url}' is not SCHEME://HOST:PORT.`);
    const host = address.hostname.replace(/^\[|\]$/g, "");
    this.#path = ["services", service, "instances", id ?? `${context.host}-${port}`];
    this.#body = { zone: process.env.CONCORD_ZONE, ...rest, ttlSeconds, endpoints: [{ scheme, host, port }] };
  }

  /** @internal */
  async start(): Promise<this> {
    try {
      await this.#register();
    } catch (error) {
      if (!(error instanceof UnavailableError)) throw error;
      this.warn(`starting without it: ${error.message}`);
    }
    this.#running = this.run();
    return this;
  }

  /** Deregisters the instance. If that fails, it expires. */
  override async close(): Promise<void> {
    await super.close();
    await this.#running;
    const query = { generation: this.#generation };
    this.#generation = 0;
    try {
      if (query.generation) await this.context.transport.request("DELETE", this.#path, { query });
    } catch (error) {
      this.warn(`cannot deregister: ${describe(error)}`);
    }
  }

  protected async step(): Promise<void> {
    await this.sleep(this.#pauseMs);
    // After a frozen member, there must be time left for another one.
    const call = { query: { generation: this.#generation }, timeoutMs: this.#pauseMs };
    this.#pauseMs = 0;
    if (!this.#generation) return this.#register();
    try {
      const lease = await this.context.transport.request<Lease>("POST", [...this.#path, "renew"], call);
      this.#pauseMs = (lease.ttlSeconds * 1000) / 3;
    } catch (error) {
      // A superseded instance does not take its id back while the newer process has it.
      const gone = ["expired", "unknown_instance", "unknown_service"];
      if (!(error instanceof ConcordError && gone.includes(error.code))) throw error;
      this.#generation = 0;
    }
  }

  async #register(): Promise<void> {
    const lease = await this.context.transport.request<Lease>("PUT", this.#path, { body: this.#body });
    this.#generation = lease.generation;
    this.#pauseMs = (lease.ttlSeconds * 1000) / 3;
  }
}
