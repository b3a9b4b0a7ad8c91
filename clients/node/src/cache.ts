// The files from which a service starts while no server answers.
import { createHash, randomUUID } from "node:crypto";
import { mkdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { homedir } from "node:os";
import { dirname, isAbsolute, join, resolve } from "node:path";
import { env } from "node:process";
import { describe } from "./errors.js";

export interface CacheOptions {
  /**
   * Where settings, flags and instances are saved for a start without servers, or "off".
   * Default: CONCORD_CACHE_DIR, or a directory below ~/.local/share/concord.
   */
  cacheDir?: string;
  /** Whether settings with secrets are saved too, unencrypted. Default: CONCORD_CACHE_SECRETS. */
  cacheSecrets?: boolean;
}

const format = 1;

/** The cache directory of a client. Its failures are only logged, because a service works without it. */
export class Cache {
  readonly savesSecrets: boolean;
  readonly #isOff: boolean;
  readonly #directory?: string;
  readonly #warned = new Set<string>();

  constructor(
    { cacheDir, cacheSecrets }: CacheOptions,
    endpoints: readonly string[],
    readonly warn: (message: string) => void,
  ) {
    const chosen = cacheDir || env.CONCORD_CACHE_DIR;
    this.#isOff = chosen === "off";
    this.#directory = chosen ? resolve(chosen) : defaultDirectory(endpoints);
    this.savesSecrets = cacheSecrets ?? env.CONCORD_CACHE_SECRETS?.toLowerCase() === "true";
  }

  /** `view` identifies the content, and `prefix` is for people. A `path` overrides the directory. */
  file(prefix: string, view: string, path?: string): CacheFile | undefined {
    if (path) return new CacheFile(this, resolve(path), view);
    if (this.#isOff) return undefined;
    if (!this.#directory) return void this.warnOnce("", "there is no home directory");
    const readable = prefix.replace(/[^\w.-]/g, "-").slice(0, 100);
    return new CacheFile(this, join(this.#directory, `${readable}-${hash(view)}.json`), view);
  }

  warnOnce(directory: string, problem: string): void {
    if (this.#warned.has(directory)) return;
    this.#warned.add(directory);
    this.warn(`cannot use the cache (${problem}). Set CONCORD_CACHE_DIR to a writable directory, or to off.`);
  }
}

/** Only its owner can read it. It is replaced atomically, so processes can share it. */
export class CacheFile {
  #saved?: string;
  #isWithheld = false;

  constructor(
    private readonly cache: Cache,
    private readonly path: string,
    private readonly view: string,
  ) {}

  /** @param parse Throws if the content is damaged. */
  async load<Stored, T>(parse: (stored: Stored) => T): Promise<T | undefined> {
    const text = await readFile(this.path, "utf8").catch((error: NodeJS.ErrnoException) => {
      if (error.code !== "ENOENT") this.cache.warnOnce(dirname(this.path), error.message);
    });
    if (text === undefined) return undefined;
    try {
      const stored = JSON.parse(text) as Stored & { format: unknown; view: unknown };
      if (stored.format === format && stored.view === this.view) return parse(stored);
      this.cache.warn(`ignoring ${this.path}: it is of another view or format`);
    } catch (error) {
      // The message of a syntax error quotes the file.
      this.cache.warn(`ignoring ${this.path}: it is damaged (${(error as Error).name})`);
    }
    return undefined;
  }

  async save(content: object, { hasSecrets = false } = {}): Promise<void> {
    try {
      if (hasSecrets && !this.cache.savesSecrets) return await this.#withhold();
      const text = JSON.stringify({ format, view: this.view, ...content });
      if (text === this.#saved) return;
      await this.#replace(text);
      this.#saved = text;
      this.#isWithheld = false;
    } catch (error) {
      this.cache.warnOnce(dirname(this.path), describe(error));
    }
  }

  /** An older file would start the service with outdated settings. */
  async #withhold(): Promise<void> {
    if (!this.#isWithheld) {
      this.cache.warn(
        `${this.path} is not saved, because the settings may have secrets. So this service cannot start while no ` +
          "server answers. To save secrets unencrypted, pass cacheSecrets: true or set CONCORD_CACHE_SECRETS=true.",
      );
    }
    this.#saved = undefined;
    this.#isWithheld = true;
    await rm(this.path, { force: true });
  }

  async #replace(text: string): Promise<void> {
    await mkdir(dirname(this.path), { recursive: true, mode: 0o700 });
    const temporary = `${this.path}.${randomUUID()}`;
    try {
      await writeFile(temporary, text, { flag: "wx", mode: 0o600, flush: true });
      await rename(temporary, this.path);
    } finally {
      await rm(temporary, { force: true });
    }
  }
}

/** Each cluster has its own, so that a service never starts with the settings of another. */
function defaultDirectory(endpoints: readonly string[]): string | undefined {
  const data = [env.XDG_DATA_HOME ?? "", join(home(), ".local/share")].find((path) => isAbsolute(path));
  return data && join(data, "concord/clients", hash(endpoints.toSorted().join(",")));
}

/** It is empty for a user that the system does not know, as in many containers. */
function home(): string {
  try {
    return homedir();
  } catch {
    return "";
  }
}

function hash(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, 16);
}
