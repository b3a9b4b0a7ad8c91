// Settings and flags from plain values, for unit tests. They use no server, timer or file.
import { Current, type Hooks, type Settings } from "./current.js";
import { flagsIn, type Variant } from "./evaluation.js";
import { Flags } from "./flags.js";
import { Subscription } from "./subscription.js";

/** A `Subscription` whose settings the test publishes. Invalid ones fail with a `RejectedError`. */
export class FakeSubscription<T> extends Subscription<T> {
  readonly #current: Current<T>;

  private constructor(current: Current<T>) {
    super(current);
    this.#current = current;
  }

  static async of<T = Settings>(settings: Settings, hooks: Hooks<T> = {}): Promise<FakeSubscription<T>> {
    const fake = new FakeSubscription(new Current("the fake subscription", hooks));
    await fake.publish(settings);
    return fake;
  }

  /** Replaces all settings. If `validate` or `onChange` rejects them, the old value stays. */
  async publish(settings: Settings): Promise<void> {
    const release = this.release + 1;
    await this.#current.apply({ version: String(release), release, revision: release, settings: asSent(settings) });
  }
}

/** A boolean, the variant that all users get, or a flag's whole definition. */
export type FakeFlag = boolean | Variant | { enabled: boolean; [field: string]: unknown };

/** `Flags` that the test sets. */
export class FakeFlags extends Flags {
  readonly #current;

  constructor(flags: Readonly<Record<string, FakeFlag>> = {}) {
    const current = { value: flagsIn({}), release: 1 };
    super(current);
    this.#current = current;
    Object.entries(flags).forEach(([name, flag]) => this.set(name, flag));
  }

  /** Changes or adds one flag. */
  set(name: string, flag: FakeFlag): void {
    const changed = flagsIn(asSent({ [name]: { id: name, ...definitionOf(flag) } }));
    this.#current.value = new Map([...this.#current.value, ...changed]);
  }
}

/** A server sends JSON, so the code under test must not get other types. */
function asSent(settings: Settings): Settings {
  return JSON.parse(JSON.stringify(settings)) as Settings;
}

function definitionOf(flag: FakeFlag): Settings {
  if (typeof flag === "boolean") return { enabled: flag };
  if ("enabled" in flag) return flag;
  const variants = [{ name: flag.name, configuration_value: flag.value }];
  return { enabled: true, variants, allocation: { default_when_enabled: flag.name } };
}
