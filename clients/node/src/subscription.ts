import type { Hooks } from "./current.js";
import type { ViewOptions } from "./view.js";

export interface SubscribeOptions<T> extends ViewOptions, Hooks<T> {
  /** A file to use instead of the one in the cache directory. */
  cacheFile?: string;
}

interface Source<T> {
  readonly value: T;
  readonly release: number;
}

/** The current settings of a service. */
export class Subscription<T> {
  readonly #current: Source<T>;
  readonly #follower?: { close(): Promise<void> };

  /** @internal */
  constructor(current: Source<T>, follower?: { close(): Promise<void> }) {
    this.#current = current;
    this.#follower = follower;
  }

  /** What the validator made of the newest valid settings. */
  get value(): T {
    return this.#current.value;
  }

  /** The release that `value` comes from. */
  get release(): number {
    return this.#current.release;
  }

  /** Ends the subscription, and tells the servers, which would otherwise list the instance as lost. */
  async close(): Promise<void> {
    await this.#follower?.close();
  }
}
