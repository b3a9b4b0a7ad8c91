import type { Settings } from "./current.js";

/** Replaces one value of the settings. */
export interface Change {
  path: string[];
  value: unknown;
}

/** The settings that a server has sent last, even if they were rejected. */
export class PatchBase {
  version?: string;
  #settings?: Settings;

  /** Gives settings to an answer that has a patch. After an error, the next poll asks for no patch. */
  complete(answer: { version: string; settings?: Settings; patch?: Change[] }): void {
    if (answer.patch) {
      this.version = undefined;
      answer.settings = answer.patch.reduce<unknown>(replaced, this.#settings) as Settings;
    }
    if (answer.settings) [this.version, this.#settings] = [answer.version, answer.settings];
  }
}

/** It changes nothing, because earlier snapshots share the settings. */
function replaced(old: unknown, { path: [name, ...path], value }: Change): unknown {
  if (name === undefined) return value;
  const group = old as Settings;
  if (!Object.hasOwn(group, name)) throw new TypeError("The patch does not fit the settings.");
  return { ...group, [name]: replaced(group[name], { path, value }) };
}
