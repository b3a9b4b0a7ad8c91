import { describe } from "./errors.js";
import { type Context, Worker } from "./worker.js";

const states = ["starting", "passing", "warning", "critical"] as const;

export type State = (typeof states)[number];

export interface Health {
  state: State | "draining";
  reason: string;
}

export interface HealthOptions {
  /**
   * Runs before the registration, and then repeatedly. It may be async. The instance is critical while it throws,
   * returns false, or takes too long.
   */
  health?: () => unknown;
  /** The pause between two runs of `health`. Default: 5000. */
  healthIntervalMs?: number;
  /** How long `health` may take. Default: 5000. */
  healthTimeoutMs?: number;
}

/** The server refuses more, and control characters. */
const noteMax = 512;

export function healthOf(state: State, note = ""): Health {
  if (!states.includes(state)) throw new TypeError(`'${state}' is not starting, passing, warning or critical.`);
  const line = note.replace(/\p{Cc}+/gu, " ").trim();
  return { state, reason: line.slice(0, noteMax).toWellFormed() };
}

/** Repeats a check, and reports each result. A slow check delays no renewal. */
export class HealthMonitor extends Worker {
  readonly #intervalMs: number;
  readonly #timeoutMs: number;
  #call?: Promise<Health>;

  constructor(
    context: Context,
    name: string,
    private readonly check: () => unknown,
    { healthIntervalMs = 5000, healthTimeoutMs = 5000 }: HealthOptions,
    private readonly report: (health: Health) => void,
  ) {
    super(context, name);
    if (!(healthIntervalMs > 0 && healthTimeoutMs > 0)) {
      throw new RangeError("healthIntervalMs and healthTimeoutMs must be more than 0.");
    }
    this.#intervalMs = healthIntervalMs;
    this.#timeoutMs = healthTimeoutMs;
  }

  start(): void {
    void this.run();
  }

  /** It ignores a late result, or a slow instance would pass every other check. */
  async measure(): Promise<Health> {
    let result: Health | undefined;
    // No second call starts beside one that hangs.
    if (!this.#call) {
      this.#call = this.#runCheck().finally(() => (this.#call = undefined));
      result = await this.within(this.#timeoutMs, this.#call);
    }
    return result ?? healthOf("critical", `The health check did not answer within ${this.#timeoutMs / 1000} s.`);
  }

  protected async step(): Promise<void> {
    await this.sleep(this.#intervalMs);
    this.report(await this.measure());
  }

  async #runCheck(): Promise<Health> {
    try {
      const hasFailed = (await this.check()) === false;
      return hasFailed ? healthOf("critical", "The health check returned false.") : healthOf("passing");
    } catch (error) {
      return healthOf("critical", describe(error));
    }
  }
}
