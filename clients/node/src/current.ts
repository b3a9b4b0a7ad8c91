import { RejectedError } from "./errors.js";

export type Settings = Record<string, unknown>;

export interface Snapshot {
  version: string;
  release: number;
  revision: number;
  settings: Settings;
  /** Their keys. It is missing if the server or the file does not tell. */
  secrets?: readonly string[];
}

export interface Hooks<T> {
  /**
   * Makes the value, as `schema.parse` of zod does. An error rejects the release. It must have no side effects, because
   * it also gets settings that are not published: the server asks before a release, and refuses what would be rejected.
   */
  validate?: (settings: Settings) => T | Promise<T>;
  /** Gets each later value before it becomes current, and is awaited. An error rejects the release too. */
  onChange?: (value: T) => unknown;
}

/** The newest settings that the service has accepted, and what its validator made of them. */
export class Current<T> {
  value!: T;
  snapshot?: Snapshot;

  constructor(
    private readonly name: string,
    private readonly hooks: Hooks<T>,
  ) {}

  get release(): number {
    return this.snapshot?.release ?? 0;
  }

  async validate(settings: Settings): Promise<T> {
    const { validate } = this.hooks;
    return validate ? validate(settings) : (settings as T);
  }

  async apply(snapshot: Snapshot): Promise<void> {
    const { onChange } = this.hooks;
    try {
      const value = await this.validate(structuredClone(snapshot.settings));
      if (this.snapshot) await onChange?.(value);
      this.value = value;
      this.snapshot = snapshot;
    } catch (cause) {
      // The message is logged, and the cause may quote a secret.
      throw new RejectedError(`Release ${snapshot.release} of ${this.name} was rejected.`, cause);
    }
  }
}
