import { randomUUID } from "node:crypto";
import { mkdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { describe } from "./errors.js";

export type Settings = Record<string, unknown>;

export interface Snapshot {
  version: string;
  release: number;
  revision: number;
  settings: Settings;
}

const format = 1;

/** The last known good settings. Only its owner can read the file, because they include secrets. */
export class CacheFile {
  #saved?: Snapshot;

  constructor(
    private readonly path: string,
    private readonly view: string,
    private readonly warn: (message: string) => void,
  ) {}

  async load(): Promise<Snapshot | undefined> {
    try {
      const stored = JSON.parse(await readFile(this.path, "utf8")) as Snapshot & { format: unknown; view: unknown };
      const isWhole = stored.settings && stored.version && [stored.release, stored.revision].every(Number.isInteger);
      if (stored.format === format && stored.view === this.view && isWhole) return stored;
      this.warn(`ignoring ${this.path}: it is of another view or format`);
    } catch (error) {
      // The message of a syntax error quotes the file.
      const { code, name } = error as NodeJS.ErrnoException;
      if (code !== "ENOENT") this.warn(`ignoring ${this.path}: it cannot be read (${code ?? name})`);
    }
    return undefined;
  }

  /** A failure is logged, because the service works without the file. */
  async save(snapshot: Snapshot): Promise<void> {
    if (snapshot.version === this.#saved?.version && snapshot.revision === this.#saved.revision) return;
    try {
      await this.#replace(JSON.stringify({ format, view: this.view, ...snapshot }));
      this.#saved = snapshot;
    } catch (error) {
      this.warn(`cannot write ${this.path}: ${describe(error)}`);
    }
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
