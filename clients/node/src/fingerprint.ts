import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";

/** Tells the builds of a service apart. A function does not know its file, so the program's files stand for it. */
export function fingerprint(validate: (settings: never) => unknown): string {
  return createHash("sha256").update(validate.toString()).update(program()).digest("hex").slice(0, 16);
}

/** The main script and the nearest package.json. It is empty without a readable script, as with `node --eval`. */
function program(): string {
  try {
    const argument = process.argv[1] ?? ""; // It may name a folder, or lack the extension.
    const script = createRequire(argument).resolve(argument);
    return readFileSync(script, "utf8") + manifestIn(dirname(script));
  } catch {
    return "";
  }
}

function manifestIn(folder: string): string {
  const path = join(folder, "package.json");
  if (existsSync(path)) return readFileSync(path, "utf8");
  return dirname(folder) === folder ? "" : manifestIn(dirname(folder));
}
