import { setTimeout } from "node:timers/promises";
import type { Cache } from "./cache.js";
import { describe } from "./errors.js";
import type { Renewals } from "./renewals.js";
import type { Transport } from "./transport.js";

/** A frozen server is noticed after this many seconds, plus the timeout. */
export const pollSeconds = 10;

export interface Logger {
  warn(message: string): void;
}

/** What everything that one client makes has in common. */
export interface Context {
  transport: Transport;
  cache: Cache;
  host: string;
  zone?: string;
  region?: string;
  logger: Logger;
  /** Those that run. */
  workers: Set<Worker>;
  /** Those of the instances that it has registered. */
  renewals: Set<Renewals>;
}

/** Repeats a step until it is closed, with a backoff after failures. It keeps the process alive meanwhile. */
export abstract class Worker {
  readonly #closing = new AbortController();
  protected readonly signal: AbortSignal = this.#closing.signal;

  protected constructor(
    protected readonly context: Context,
    protected readonly name: string,
  ) {}

  /** Ends the background work. */
  close(): Promise<void> {
    this.context.workers.delete(this);
    this.#closing.abort();
    return Promise.resolve();
  }

  protected abstract step(): Promise<void>;

  protected warn(message: string): void {
    this.context.logger.warn(`Concord (${this.name}): ${message}`);
  }

  protected sleep(ms: number): Promise<void> {
    return setTimeout(ms, undefined, { signal: this.signal });
  }

  /** Waits for `work`, but at most for this time. It leaves no timer that would keep the process alive. */
  protected async within<T>(ms: number, work: Promise<T>): Promise<T | undefined> {
    this.signal.throwIfAborted();
    const timer = new AbortController();
    this.signal.addEventListener("abort", () => timer.abort(), { signal: timer.signal });
    try {
      return await Promise.race([work, setTimeout(Math.max(ms, 0), undefined, { signal: timer.signal })]);
    } finally {
      timer.abort();
    }
  }

  /** The wait after a failure. */
  protected pause(ms: number): Promise<void> {
    return this.sleep(ms);
  }

  protected async run(): Promise<void> {
    this.context.workers.add(this);
    let backoffMs = 0;
    while (!this.signal.aborted) {
      try {
        await this.pause((backoffMs * (1 + Math.random())) / 2);
        await this.step();
        backoffMs = 0;
      } catch (error) {
        if (!backoffMs && !this.signal.aborted) this.warn(`retrying in the background: ${describe(error)}`);
        backoffMs = Math.min(2 * backoffMs || 200, 5000);
      }
    }
  }
}
