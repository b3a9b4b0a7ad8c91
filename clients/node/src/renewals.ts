import type { Query } from "./transport.js";

/** What a poll needs to renew a registration. */
export interface Holding {
  query: Query;
  onSpace: () => void;
  release: () => void;
}

/**
 * The schedule of a registration. A waiting poll can have the server follow it, so that the instance needs no second
 * connection. The registration renews itself whenever the server's confirmation stays away.
 */
export class Renewals {
  #generation = 0;
  #intervalMs = 0;
  #due = 0;
  /** How late a confirmation may be. */
  #patienceMs = 0;
  #isHeld = false;

  /** @param name SERVICE/ID */
  constructor(private readonly name: string) {}

  get isHeld(): boolean {
    return this.#isHeld;
  }

  /** The time until the registration must renew itself. */
  get leftMs(): number {
    return this.#due + this.#patienceMs - performance.now();
  }

  /** Notes a renewal by the registration itself. */
  granted(generation: number, intervalMs: number): void {
    this.#generation = generation;
    this.#intervalMs = intervalMs;
    this.#due = performance.now() + intervalMs;
    this.#patienceMs = 0;
  }

  hold(): Holding {
    const generation = this.#generation;
    const dueInMs = Math.floor(Math.max(this.#due - performance.now(), 0));
    let scheduled = performance.now() + dueInMs;
    this.#isHeld = true;
    this.#patienceMs = this.#intervalMs / 2;
    return {
      query: { renew: this.name, generation, renewIn: `${dueInMs}ms` },
      onSpace: () => {
        // A confirmation that is read late says nothing about the present.
        scheduled = Math.min(scheduled, performance.now()) + this.#intervalMs;
        if (generation === this.#generation) this.#due = Math.max(this.#due, scheduled);
      },
      release: () => (this.#isHeld = false),
    };
  }
}
