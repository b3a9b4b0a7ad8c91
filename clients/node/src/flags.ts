import { ConcordError, describe } from "./errors.js";
import type { Flag, Variant } from "./evaluation.js";
import { type SubscribeOptions, Subscription } from "./subscription.js";

export type FlagOptions = Pick<SubscribeOptions<unknown>, "cacheFile" | "labels">;

/** Feature flags, evaluated in this process. */
export class Flags extends Subscription<ReadonlyMap<string, Flag>> {
  /** An unknown flag is off. One that cannot be evaluated throws a `ConcordError`. */
  isEnabled(name: string, user = "", groups: readonly string[] = []): boolean {
    return this.#evaluate(name, user, groups)?.isOn ?? false;
  }

  /** The user's variant, if the flag allocates one. */
  variant(name: string, user = "", groups: readonly string[] = []): Variant | undefined {
    return this.#evaluate(name, user, groups)?.variant;
  }

  #evaluate(name: string, user: string | number | null, groups: readonly string[]) {
    try {
      // Callers without types pass numbers as ids, or a single group.
      return this.value.get(name.toLowerCase())?.evaluate(String(user ?? ""), [groups].flat().map(String));
    } catch (cause) {
      throw new ConcordError(`The flag ${name} cannot be evaluated: ${describe(cause)}`, "invalid_flag", { cause });
    }
  }
}
