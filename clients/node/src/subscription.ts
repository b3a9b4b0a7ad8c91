import { randomUUID } from "node:crypto";
import { resolve } from "node:path";
import { CacheFile, type Settings, type Snapshot } from "./cache.js";
import { changedKeys } from "./changes.js";
import { describe, RejectedError, UnavailableError } from "./errors.js";
import { fingerprint } from "./fingerprint.js";
import type { Query } from "./transport.js";
import { type Context, pollSeconds, Worker } from "./worker.js";

export interface ViewOptions {
  /** The configurations to stack, if not "application". */
  names?: readonly string[];
  /** They select overlays and rollout steps. */
  labels?: Readonly<Record<string, string>>;
}

export interface SubscribeOptions<T> extends ViewOptions {
  /**
   * Makes the value, as `schema.parse` of zod does. An error rejects the release. It must have no side effects, because
   * it also gets settings that are not published: the server asks before a release, and refuses what would be rejected.
   */
  validate?: (settings: Settings) => T | Promise<T>;
  /** Gets each later value before it becomes current, and is awaited. An error rejects the release too. */
  onChange?: (value: T) => unknown;
  /** The last known good file, for a start without servers or with an invalid release. */
  cacheFile?: string;
}

interface Answer extends Omit<Snapshot, "settings"> {
  id: string;
  staged?: boolean;
  retry?: number;
  settings?: Settings;
  problems?: string[];
  question?: Question;
}

/** Would the service accept these settings? They are not published. */
interface Question {
  id: string;
  settings: Settings;
}

interface Reply {
  id: string;
  accepted: boolean;
  reason?: string;
}

/** The server keeps no more. */
const reasonMax = 2000;

/** An outage must not delay the end of a service. */
const goodbyeMs = 500;

/** It is the same for a release and for a question, because the server compares them. */
function reasonOf(cause: unknown): string {
  return describe(cause).slice(0, reasonMax).toWellFormed();
}

export function viewOf(scope: string, { names = [], labels = {} }: ViewOptions) {
  if (!/^[^/]+\/[^/]+$/.test(scope)) {
    throw new TypeError(`'${scope}' is not APPLICATION/ENVIRONMENT, such as 'orders/prod'.`);
  }
  const pairs = Object.entries(labels).map(([name, value]) => `${name}=${value}`);
  return {
    path: ["apps", ...scope.split("/"), "effective"],
    query: { name: names, label: pairs },
    key: `${scope}/${names.join("+")}@${pairs.toSorted().join(",")}`,
  };
}

/** The current settings of a service. */
export class Subscription<T> extends Worker {
  readonly #options: SubscribeOptions<T>;
  readonly #path: string[];
  readonly #query: Query;
  readonly #validator?: string;
  readonly #cache?: CacheFile;
  #value!: T;
  #applied?: Snapshot;
  #first?: Snapshot;
  #changed: string[] = [];
  #rejected?: { version: string; release: number; reason: string };
  /** For the next poll only. */
  #reply?: Reply;

  /** @internal */
  constructor(context: Context, scope: string, options: SubscribeOptions<T>, { answersQuestions = true } = {}) {
    super(context, scope);
    const view = viewOf(scope, options);
    const instance = `${context.host}-${process.pid}-${randomUUID().slice(0, 8)}`;
    this.#options = options;
    this.#path = [...view.path, "poll"];
    this.#query = { ...view.query, values: "typed", instance, host: context.host, pid: process.pid };
    this.#query.workload = context.host;
    if (answersQuestions && options.validate) this.#validator = fingerprint(options.validate);
    if (options.cacheFile) this.#cache = new CacheFile(resolve(options.cacheFile), view.key, (text) => this.warn(text));
  }

  /** What the validator made of the newest valid settings. */
  get value(): T {
    return this.#value;
  }

  /** The release that `value` comes from. */
  get release(): number {
    return this.#applied?.release ?? 0;
  }

  /** @internal */
  async start(): Promise<this> {
    const cached = await this.#cache?.load();
    // A member that is behind the file must not answer with older settings.
    this.#query.from = cached?.revision;
    try {
      await this.#take(await this.#poll(0));
    } catch (error) {
      if (!cached || !(error instanceof UnavailableError || error instanceof RejectedError)) {
        if (this.#rejected) await this.#poll(0).catch((failure: unknown) => this.warn(describe(failure)));
        throw error;
      }
      await this.#apply(cached);
      if (!this.#rejected) this.#query.from = `${cached.revision}-${cached.version}`;
      this.warn(`starting with the last known good release ${cached.release}: ${error.message}`);
    }
    void this.run();
    return this;
  }

  /** Ends the subscription, and tells the servers, which would otherwise list the instance as lost. */
  override async close(): Promise<void> {
    if (this.signal.aborted) return;
    await super.close();
    try {
      const call = { query: this.#query, timeoutMs: goodbyeMs };
      await this.context.transport.request("POST", this.#path.with(-1, "goodbye"), call);
    } catch (error) {
      this.warn(`cannot say goodbye: ${describe(error)}`);
    }
  }

  protected async step(): Promise<void> {
    try {
      await this.#take(await this.#poll(pollSeconds));
    } catch (error) {
      if (!(error instanceof RejectedError)) throw error;
      this.warn(`${error.message} Keeping release ${this.release}; 'concord config instances' shows why.`);
    }
  }

  /** Each poll has the whole report, because it may reach another member. */
  #poll(wait: number): Promise<Answer> {
    const applied = this.#applied && { version: this.#applied.version, release: this.#applied.release };
    const changed = this.#changed.length > 0 ? this.#changed : undefined;
    const body = { applied, rejected: this.#rejected, changed, answer: this.#reply };
    const query = { ...this.#query, validator: this.#validator };
    this.#reply = undefined;
    return this.context.transport.request("POST", this.#path, { query, body, wait, signal: this.signal });
  }

  async #take({ id, version, release, revision, staged, retry, settings, problems, question }: Answer): Promise<void> {
    this.#query.from = id;
    if (question) this.#reply = await this.#replyTo(question);
    if (this.#applied && this.#applied.version === version) {
      this.#applied = { ...this.#applied, release, revision };
    } else if (!settings) {
      return;
    } else {
      problems?.forEach((problem) => this.warn(problem));
      await this.#apply({ version, release, revision, settings }).catch((error: RejectedError) => {
        this.#rejected = { version, release, reason: reasonOf(error.cause) };
        // After a later retry, the answer has the settings again.
        this.#query.retry = retry ?? 0;
        throw error;
      });
    }
    this.#rejected = undefined;
    this.#query.retry = undefined;
    // A staged release may still be taken back.
    if (this.#applied && !staged) await this.#cache?.save(this.#applied);
  }

  async #replyTo({ id, settings }: Question): Promise<Reply> {
    const { validate } = this.#options;
    try {
      await validate?.(settings);
      return { id, accepted: true };
    } catch (cause) {
      return { id, accepted: false, reason: reasonOf(cause) };
    }
  }

  async #apply(snapshot: Snapshot): Promise<void> {
    const { validate = (settings) => settings as T, onChange } = this.#options;
    try {
      const value = await validate(structuredClone(snapshot.settings));
      if (this.#applied) await onChange?.(value);
      this.#value = value;
      this.#applied = snapshot;
      // The schema may say that some of them are read only at start.
      this.#first ??= snapshot;
      this.#changed = changedKeys(this.#first.settings, snapshot.settings);
    } catch (cause) {
      // The message is logged, and the cause may quote a secret.
      throw new RejectedError(`Release ${snapshot.release} of ${this.name} was rejected.`, cause);
    }
  }
}
