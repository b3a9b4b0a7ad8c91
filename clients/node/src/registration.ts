import { setTimeout } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { ConcordError, describe, UnavailableError } from "./errors.js";
import { type Health, HealthMonitor, healthOf, type HealthOptions, type State } from "./health.js";
import { Renewals } from "./renewals.js";
import { type Context, Worker } from "./worker.js";

export interface RegisterOptions extends HealthOptions {
  environment?: string;
  /** Default: HOST-PORT. */
  id?: string;
  /** Default: the client's. */
  zone?: string;
  /** Default: the client's. */
  region?: string;
  version?: string;
  weight?: number;
  tags?: readonly string[];
  metadata?: Readonly<Record<string, string>>;
  /** The instance expires this long after a crash. Default: 15. */
  ttlSeconds?: number;
  /** The first state, if there is no `health`. `setHealth` changes it. Default: "passing". */
  state?: State;
  /** The time between telling callers to stay away and deregistering. Default: 5000. */
  drainTimeMs?: number;
}

interface Lease {
  generation: number;
  ttlSeconds: number;
}

const draining: Health = { state: "draining", reason: "" };

/** Servers that hang must not keep a service from stopping. */
const announceMs = 10_000;

/** Keeps an instance registered until it is closed. One loop sends all states, so none can overtake a newer one. */
export class Registration extends Worker {
  readonly #path: string[];
  readonly #body: object;
  readonly #renewals: Renewals;
  readonly #monitor?: HealthMonitor;
  readonly #drainTimeMs: number;
  #health: Health;
  #reported?: Health;
  #generation = 0;
  #timeoutMs?: number;
  #wake?: () => void;
  #onDrainAnnounced?: () => void;
  #running?: Promise<void>;
  #drained?: Promise<void>;
  #closed?: Promise<void>;

  /** @internal */
  constructor(context: Context, service: string, url: string, options: RegisterOptions) {
    super(context, `registration of ${service}`);
    const { environment, zone = context.zone, region = context.region, version, weight, tags, metadata } = options;
    const { id, ttlSeconds = 15, state = "passing", health, drainTimeMs = 5000 } = options;
    const endpoint = endpointAt(url);
    const instance = id ?? `${context.host}-${endpoint.port}`;
    this.#path = ["services", service, "instances", instance];
    this.#renewals = new Renewals(`${service}/${instance}`);
    this.#body = { endpoints: [endpoint], environment, zone, region, version, weight, tags, metadata, ttlSeconds };
    this.#health = healthOf(state);
    this.#monitor = health && new HealthMonitor(context, this.name, health, options, (found) => this.#set(found));
    this.#drainTimeMs = drainTimeMs;
  }

  /** @internal */
  async start(): Promise<this> {
    if (this.#monitor) this.#health = await this.#monitor.measure();
    try {
      await this.#register(this.#health);
    } catch (error) {
      if (!(error instanceof UnavailableError)) throw error;
      this.warn(`starting without it: ${error.message}`);
    }
    this.#running = this.run();
    this.#monitor?.start();
    return this;
  }

  /** Reports the state in the background. It does not end a drain. The next result of `health` replaces it. */
  setHealth(state: State, note = ""): void {
    this.#set(healthOf(state, note));
  }

  /** Tells callers to send no new calls, and resolves after the drain time. Keep serving until then. */
  drain(): Promise<void> {
    return (this.#drained ??= this.#drain());
  }

  /** Drains the instance, unless that is done, and deregisters it. If that fails, it expires. */
  override close(): Promise<void> {
    return (this.#closed ??= this.#close());
  }

  /** A new state ends it. */
  protected override async pause(ms: number): Promise<void> {
    await this.within(ms, new Promise<void>((resolve) => (this.#wake = resolve)));
  }

  protected async step(): Promise<void> {
    if (this.#generation && this.#health === this.#reported) await this.pause(this.#renewals.leftMs);
    const health = this.#health;
    try {
      if (this.#generation) await this.#update(health);
      if (!this.#generation) await this.#register(health);
    } finally {
      if (health === draining) this.#onDrainAnnounced?.();
    }
  }

  #set(health: Health): void {
    if (this.#health === draining || isDeepStrictEqual(health, this.#health)) return;
    this.#health = health;
    this.#wake?.();
  }

  async #drain(): Promise<void> {
    const announced = new Promise<void>((resolve) => (this.#onDrainAnnounced = resolve));
    this.#set(draining);
    await this.#monitor?.close();
    await this.within(announceMs, announced);
    await setTimeout(this.#drainTimeMs);
  }

  async #close(): Promise<void> {
    await this.drain();
    await super.close();
    await this.#running;
    this.context.renewals.delete(this.#renewals);
    const call = { query: { generation: this.#generation }, timeoutMs: this.#timeoutMs };
    try {
      if (this.#generation) await this.context.transport.request("DELETE", this.#path, call);
    } catch (error) {
      this.warn(`cannot deregister: ${describe(error)}`);
    }
  }

  /** Closing does not cancel this request, because only its answer has the generation to deregister. */
  async #register(health: Health): Promise<void> {
    const body = { ...this.#body, ...health };
    const lease = await this.context.transport.request<Lease>("PUT", this.#path, { body });
    this.#generation = lease.generation;
    this.#reported = health;
    this.#extend(lease);
  }

  async #update(health: Health): Promise<void> {
    const { transport } = this.context;
    const lease = { generation: this.#generation };
    const call = { timeoutMs: this.#timeoutMs, signal: this.signal };
    try {
      if (this.#renewals.leftMs <= 0) {
        this.#extend(await transport.request<Lease>("POST", [...this.#path, "renew"], { ...call, query: lease }));
      }
      // Repeating "passing" would end a drain by an operator.
      if (!isDeepStrictEqual(health, this.#reported)) {
        this.#reported = undefined; // A request that fails may still have been applied.
        await transport.request("PUT", [...this.#path, "state"], { ...call, body: { ...lease, ...health } });
      }
      this.#reported = health;
    } catch (error) {
      // A superseded instance does not take its id back while the newer process has it.
      const gone = ["expired", "unknown_instance", "unknown_service"];
      if (!(error instanceof ConcordError && gone.includes(error.code))) throw error;
      this.#generation = 0;
    }
  }

  #extend({ ttlSeconds }: Lease): void {
    const thirdMs = (ttlSeconds * 1000) / 3;
    this.#renewals.granted(this.#generation, thirdMs);
    this.context.renewals.add(this.#renewals);
    // After a frozen member, there must be time left for another one.
    this.#timeoutMs = Math.min(thirdMs, this.context.transport.timeoutMs);
  }
}

function endpointAt(url: string) {
  const address = new URL(url);
  const scheme = address.protocol.slice(0, -1);
  const port = Number(address.port) || { http: 80, https: 443 }[scheme];
  if (!address.hostname || !port) throw new TypeError(`'${url}' is not SCHEME://HOST:PORT.`);
  return { scheme, host: address.hostname.replace(/^\[|\]$/g, ""), port };
}
