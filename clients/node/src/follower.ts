import { randomUUID } from "node:crypto";
import type { CacheFile } from "./cache.js";
import { changedKeys } from "./changes.js";
import type { Current, Settings, Snapshot } from "./current.js";
import { describe, RejectedError, UnavailableError } from "./errors.js";
import { type Change, PatchBase } from "./patch.js";
import type { Query } from "./transport.js";
import type { View } from "./view.js";
import { type Context, pollSeconds, Worker } from "./worker.js";

interface Answer extends Omit<Snapshot, "settings"> {
  id: string;
  staged?: boolean;
  retry?: number;
  settings?: Settings;
  patch?: Change[];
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
  /** It is missing if the service cannot tell. */
  accepted?: boolean;
  reason?: string;
}

/** The server keeps no more. */
const reasonMax = 2000;

/** The server waits no longer for an answer. */
const questionMs = 2000;

/** An outage must not delay the end of a service. */
const goodbyeMs = 500;

/** It is the same for a release and for a question, because the server compares them. */
function reasonOf(cause: unknown): string {
  return describe(cause).slice(0, reasonMax).toWellFormed();
}

function snapshotIn({ version, release, revision, settings, secrets }: Snapshot): Snapshot {
  if (!(settings && version && [release, revision].every(Number.isInteger))) throw new TypeError("A field is missing.");
  return { version, release, revision, settings, secrets };
}

/** Polls for releases, gives them to `current`, and reports to the servers what became of them. */
export class Follower<T> extends Worker {
  readonly #path: string[];
  readonly #query: Query;
  readonly #base = new PatchBase();
  #first?: Snapshot;
  #changed: string[] = [];
  #rejected?: { version: string; release: number; reason: string };
  /** For the next poll only. */
  #reply?: Reply;
  #isValidatingQuestion = false;

  /** @param validator The server asks questions of one instance for each such text, and of none without it. */
  constructor(
    context: Context,
    view: View,
    private readonly current: Current<T>,
    private readonly file?: CacheFile,
    private readonly validator?: string,
  ) {
    super(context, view.scope);
    const instance = `${context.host}-${process.pid}-${randomUUID().slice(0, 8)}`;
    this.#path = [...view.path, "poll"];
    this.#query = { ...view.query, values: "typed", instance, host: context.host, pid: process.pid };
    this.#query.workload = context.host;
  }

  /** Gets the first settings from a server, or else from the file. */
  async load(): Promise<void> {
    const cached = await this.file?.load(snapshotIn);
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
      // Without the version, the server sends the settings again, and with them the list of their secrets.
      if (!this.#rejected && cached.secrets) this.#query.from = `${cached.revision}-${cached.version}`;
      this.warn(`starting with the last known good release ${cached.release}: ${error.message}`);
    }
  }

  follow(): void {
    void this.run();
  }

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
      this.warn(`${error.message} Keeping release ${this.current.release}; 'concord config instances' shows why.`);
    }
  }

  /** Each poll has the whole report, because it may reach another member. */
  async #poll(wait: number): Promise<Answer> {
    const { snapshot } = this.current;
    const applied = snapshot && { version: snapshot.version, release: snapshot.release };
    const changed = this.#changed.length > 0 ? this.#changed : undefined;
    const body = { applied, rejected: this.#rejected, changed, answer: this.#reply };
    const holding = wait ? [...this.context.renewals].find((one) => !one.isHeld)?.hold() : undefined;
    const query = { ...this.#query, base: this.#base.version, validator: this.validator, ...holding?.query };
    const call = { query, body, wait, signal: this.signal, onSpace: holding?.onSpace };
    this.#reply = undefined;
    const answer = await this.context.transport.request<Answer>("POST", this.#path, call).finally(holding?.release);
    this.#base.complete(answer);
    return answer;
  }

  async #take(answer: Answer): Promise<void> {
    const { id, version, release, revision, staged, retry, settings, secrets, problems, question } = answer;
    this.#query.from = id;
    if (question) this.#reply = await this.#replyTo(question);
    let applied = this.current.snapshot;
    if (applied?.version === version) {
      applied = this.current.snapshot = { ...applied, release, revision, secrets: secrets ?? applied.secrets };
    } else if (!settings) {
      return;
    } else {
      problems?.forEach((problem) => this.warn(problem));
      applied = { version, release, revision, settings, secrets };
      await this.#apply(applied).catch((error: RejectedError) => {
        this.#rejected = { version, release, reason: reasonOf(error.cause) };
        // After a later retry, the answer has the settings again.
        this.#query.retry = retry ?? 0;
        throw error;
      });
    }
    this.#rejected = undefined;
    this.#query.retry = undefined;
    // A staged release may still be taken back.
    if (!staged) await this.file?.save(applied, { hasSecrets: applied.secrets?.length !== 0 });
  }

  /** A validator that hangs must not keep releases from the service. No second question starts beside it. */
  async #replyTo(question: Question): Promise<Reply> {
    const cannotTell = { id: question.id };
    if (this.#isValidatingQuestion) return cannotTell;
    return (await this.within(questionMs, this.#validate(question))) ?? cannotTell;
  }

  async #validate({ id, settings }: Question): Promise<Reply> {
    this.#isValidatingQuestion = true;
    try {
      await this.current.validate(settings);
      return { id, accepted: true };
    } catch (cause) {
      return { id, accepted: false, reason: reasonOf(cause) };
    } finally {
      this.#isValidatingQuestion = false;
    }
  }

  async #apply(snapshot: Snapshot): Promise<void> {
    await this.current.apply(snapshot);
    // The schema may say that some of them are read only at start.
    this.#first ??= snapshot;
    this.#changed = changedKeys(this.#first.settings, snapshot.settings);
  }
}
