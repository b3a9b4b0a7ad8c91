import { hostname } from "node:os";
import type { Settings } from "./cache.js";
import { flagsIn } from "./evaluation.js";
import { type FlagOptions, Flags } from "./flags.js";
import { type DiscoverOptions, Discovery, type RegisterOptions, Registration } from "./registry.js";
import { type SubscribeOptions, Subscription, viewOf, type ViewOptions } from "./subscription.js";
import { Transport, type TransportOptions } from "./transport.js";
import type { Context, Logger } from "./worker.js";

export interface ClientOptions extends TransportOptions {
  /** The name of this machine in the console. */
  host?: string;
  /** Gets what goes wrong in the background. Default: the console. */
  logger?: Logger;
}

/** A Concord cluster. It holds no connection itself. */
export class Client {
  readonly #context: Context;

  constructor({ host = hostname(), logger = console, ...transport }: ClientOptions = {}) {
    this.#context = { transport: new Transport(transport), host, logger };
  }

  /** Reads all settings of "APPLICATION/ENVIRONMENT" once, nested and with their types. */
  async get(scope: string, options: ViewOptions = {}): Promise<Settings> {
    const { path, query } = viewOf(scope, options);
    const call = { query: { ...query, values: "typed" }, wait: 0 };
    return (await this.#context.transport.request<{ settings: Settings }>("POST", [...path, "poll"], call)).settings;
  }

  /** Resolves with the first valid settings, and follows releases until it is closed. */
  async subscribe<T = Settings>(scope: string, options: SubscribeOptions<T> = {}): Promise<Subscription<T>> {
    return new Subscription(this.#context, scope, options).start();
  }

  /** Follows the feature flags of "APPLICATION/ENVIRONMENT" until they are closed. */
  async flags(scope: string, options: FlagOptions = {}): Promise<Flags> {
    const view = { ...options, names: ["flags"], validate: flagsIn };
    return new Flags(this.#context, scope, view, { answersQuestions: false }).start();
  }

  /** Registers this process at a URL. If no server answers, it keeps trying in the background. */
  async register(service: string, url: string, options: RegisterOptions = {}): Promise<Registration> {
    return new Registration(this.#context, service, url, options).start();
  }

  /** Resolves with the healthy instances of a service, and follows them until it is closed. */
  async discover(service: string, options: DiscoverOptions = {}): Promise<Discovery> {
    return new Discovery(this.#context, service, options).start();
  }
}
