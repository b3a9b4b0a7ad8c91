import type { Settings } from "./current.js";

/** The server reads no more. */
const charactersMax = 65536;

/** The keys whose values differ, in the server's ':' form. */
export function changedKeys(before: Settings, after: Settings): string[] {
  const [old, now] = [new Map(flatten(before, "")), new Map(flatten(after, ""))];
  let characters = 0;
  return [...new Set([...old.keys(), ...now.keys()])]
    .filter((key) => old.get(key) !== now.get(key))
    .filter((key) => (characters += key.length + 1) <= charactersMax);
}

function flatten(node: unknown, prefix: string): [string, unknown][] {
  if (typeof node !== "object" || node === null) return [[prefix.slice(0, -1), node]];
  return Object.entries(node).flatMap(([name, child]) => flatten(child, `${prefix}${name}:`));
}
