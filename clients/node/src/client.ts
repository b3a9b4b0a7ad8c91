import { hostname } from "node:os";
import { env } from "node:process";
import { Cache, type CacheOptions } from "./cache.js";
import { Current, type Settings } from "./current.js";
import { type DiscoverOptions, Discovery } from "./discovery.js";
import { ConcordError } from "./errors.js";
import { flagsIn } from "./evaluation.js";
import { fingerprint } from "./fingerprint.js";
import { type FlagOptions, Flags } from "./flags.js";
import { Follower } from "./follower.js";
import { type RegisterOptions, Registration } from "./registration.js";
import { type SubscribeOptions, Subscription } from "./subscription.js";
import { Transport, type TransportOptions } from "./transport.js";
import { viewOf, type ViewOptions } from "./view.js";
import type { Context, Logger } from "./worker.js";

export interface ClientOptions extends TransportOptions, CacheOptions {
  /** The name of this machine in the console. */
  host?: string;
  /** Where this process runs, for routing and for its registrations. Default: CONCORD_ZONE. */
  zone?: string;
  /** The same for the region. Default: CONCORD_REGION. */
  region?: string;
  /** Gets what goes wrong in the background. Default: the console. */
  logger?: Logger;
}

const unpublished = ["unknown_application", "unknown_environment", "unknown_configuration"];

/** A Concord cluster. It holds no connection itself. */
export class Client {
  readonly #context: Context;

  constructor(options: ClientOptions = {}) {
    const { host = hostname(), logger = console } = options;
    const transport = new Transport(options);
    this.#context = {
      transport,
      cache: new Cache(options, transport.endpoints, (message) => logger.warn(`Concord: ${message}`)),
      host,
      zone: options.zone || env.CONCORD_ZONE || undefined,
      region: options.region || env.CONCORD_REGION || undefined,
      logger,
      workers: new Set(),
      renewals: new Set(),
    };
  }

  /** Reads all settings of "APPLICATION/ENVIRONMENT" once, nested and with their types. */
  async get(scope: string, options: ViewOptions = {}): Promise<Settings> {
    const { path, query } = viewOf(scope, options);
    const call = { query: { ...query, values: "typed" }, wait: 0 };
    return (await this.#context.transport.request<{ settings: Settings }>("POST", [...path, "poll"], call)).settings;
  }

  /** Resolves with the first valid settings, and follows releases until it is closed. */
  async subscribe<T = Settings>(scope: string, options: SubscribeOptions<T> = {}): Promise<Subscription<T>> {
    const view = viewOf(scope, options);
    const file = this.#context.cache.file(`settings-${scope}`, view.key, options.cacheFile);
    const current = new Current(scope, options);
    const validator = options.validate && fingerprint(options.validate);
    const follower = new Follower(this.#context, view, current, file, validator);
    await follower.load();
    follower.follow();
    return new Subscription(current, follower);
  }

  /** Follows the feature flags of "APPLICATION/ENVIRONMENT" until they are closed. */
  async flags(scope: string, { labels, cacheFile }: FlagOptions = {}): Promise<Flags> {
    const view = viewOf(scope, { labels, names: ["flags"] });
    const file = this.#context.cache.file(`flags-${scope}`, view.key, cacheFile);
    const current = new Current(scope, { validate: flagsIn });
    const follower = new Follower(this.#context, view, current, file);
    try {
      await follower.load();
    } catch (error) {
      // Code often ships before its first flag, and then has no last known good file either.
      if (!(error instanceof ConcordError && [...unpublished, "unavailable"].includes(error.code))) throw error;
      this.#context.logger.warn(`Concord (${scope}): starting with all flags off: ${error.message}`);
      current.value = new Map();
    }
    follower.follow();
    return new Flags(current, follower);
  }

  /** Registers this process at a URL. If no server answers, it keeps trying in the background. */
  async register(service: string, url: string, options: RegisterOptions = {}): Promise<Registration> {
    return new Registration(this.#context, service, url, options).start();
  }

  /** Resolves with the instances that take calls, and follows them until it is closed. */
  async discover(service: string, options: DiscoverOptions = {}): Promise<Discovery> {
    return new Discovery(this.#context, service, options).start();
  }

  /** Closes all that this client has opened. Registrations drain first and together, while the rest works. */
  async close(): Promise<void> {
    const workers = [...this.#context.workers];
    await Promise.all(workers.filter((one) => one instanceof Registration).map((one) => one.close()));
    await Promise.all(workers.map((one) => one.close()));
  }
}
