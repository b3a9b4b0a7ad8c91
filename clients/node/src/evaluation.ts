// Evaluates flags as Microsoft.FeatureManagement does in .NET, where keys ignore case and all values are texts.
import { createHash } from "node:crypto";
import type { Settings } from "./current.js";

export interface Variant {
  name: string;
  value: unknown;
}

const fields = ["id", "enabled", "description", "display_name", "conditions", "variants", "allocation", "telemetry"];

/** A part of a flag. A missing one is empty. */
class Part {
  static readonly #missing = new Part(null);
  readonly text: string;
  readonly fields: Map<string, Part>;
  readonly items: Part[];
  readonly #texts: Set<string>;

  constructor(readonly raw: unknown) {
    const pairs = typeof raw === "object" ? Object.entries(raw ?? {}) : [];
    this.text = typeof raw === "object" ? "" : typeof raw === "string" ? raw : JSON.stringify(raw);
    this.fields = new Map(pairs.map(([key, value]) => [key.toLowerCase(), new Part(value)]));
    this.items = [...this.fields.values()];
    this.#texts = new Set(this.items.map((item) => item.text));
  }

  at(key: string): Part {
    return this.fields.get(key) ?? Part.#missing;
  }

  hasAny(texts: readonly string[]): boolean {
    return texts.some((text) => this.#texts.has(text));
  }

  word(key: string, usual: string, ...others: string[]): string {
    const word = this.at(key).text.trim().toLowerCase() || usual;
    if (word === usual || others.includes(word)) return word;
    throw new RangeError(`'${key}' must be ${[usual, ...others].join(" or ")}.`);
  }

  percent(key: string): number {
    const percent = Number(this.at(key).text);
    if (percent >= 0 && percent <= 100) return percent;
    throw new RangeError(`'${key}' must be between 0 and 100.`);
  }
}

export class Flag {
  constructor(
    readonly name: string,
    private readonly root: Part,
  ) {}

  evaluate(user: string, groups: readonly string[]): { isOn: boolean; variant?: Variant } {
    const isSwitchedOn = this.root.word("enabled", "false", "true") === "true";
    const isOn = isSwitchedOn && this.#meetsConditions(user, groups);
    const name = isOn ? this.#allocate(user, groups) : this.root.at("allocation").at("default_when_disabled").text;
    const variant = this.root.at("variants").items.find((one) => name && one.at("name").text === name);
    if (!variant) return { isOn };
    const override = variant.word("status_override", "none", "enabled", "disabled");
    return {
      isOn: isSwitchedOn && override !== "none" ? override === "enabled" : isOn,
      variant: { name, value: structuredClone(variant.at("configuration_value").raw) },
    };
  }

  #meetsConditions(user: string, groups: readonly string[]): boolean {
    const conditions = this.root.at("conditions");
    const needsAll = conditions.word("requirement_type", "any", "all") === "all";
    const filters = conditions.at("client_filters").items;
    const named = filters.filter((one) => one.at("name").text);
    if (named.length === 0) return filters.length === 0;
    const passes = (filter: Part) => this.#passes(filter, user, groups);
    return needsAll ? named.every(passes) : named.some(passes);
  }

  #passes(filter: Part, user: string, groups: readonly string[]): boolean {
    const [name, parameters] = [filter.at("name").text, filter.at("parameters")];
    if (/^(always)?on$/i.test(name)) return true;
    if (/^(microsoft\.)?targeting$/i.test(name)) return this.#targets(parameters.at("audience"), user, groups);
    if (/^(microsoft\.)?percentage$/i.test(name)) return Math.random() * 100 < Number(parameters.at("value").text);
    if (/^(microsoft\.)?timewindow$/i.test(name)) return isOpen(parameters);
    throw new RangeError(`this client has no filter '${name}'.`);
  }

  #targets(audience: Part, user: string, groups: readonly string[]): boolean {
    const exclusion = audience.at("exclusion");
    if (exclusion.at("users").hasAny([user]) || exclusion.at("groups").hasAny(groups)) return false;
    const isInShare = (group: string) => {
      const share = audience.at("groups").items.find((one) => one.at("name").text === group);
      return share && isWithin(0, share.percent("rolloutpercentage"), user, this.name, group);
    };
    return (
      audience.at("users").hasAny([user]) ||
      groups.some(isInShare) ||
      isWithin(0, audience.percent("defaultrolloutpercentage"), user, this.name)
    );
  }

  #allocate(user: string, groups: readonly string[]): string {
    const rules = this.root.at("allocation");
    const seed = rules.at("seed").raw === null ? `allocation\n${this.name}` : rules.at("seed").text;
    const match =
      rules.at("user").items.find((one) => one.at("users").hasAny([user])) ??
      rules.at("group").items.find((one) => one.at("groups").hasAny(groups)) ??
      rules.at("percentile").items.find((one) => isWithin(one.percent("from"), one.percent("to"), user, seed));
    return match?.at("variant").text || rules.at("default_when_enabled").text;
  }
}

/** The entries that the server takes for flags too, by their names in lower case. */
export function flagsIn(settings: Settings): Map<string, Flag> {
  const flags = new Map<string, Flag>();
  for (const [name, entry] of Object.entries(settings)) {
    const root = new Part(entry);
    if (root.at("id").text.toLowerCase() === name.toLowerCase()) {
      flags.set(name.toLowerCase(), new Flag(root.at("id").text, root));
    } else if (root.fields.has("enabled") && [...root.fields.keys()].every((key) => fields.includes(key))) {
      flags.set(name.toLowerCase(), new Flag(name, root));
    }
  }
  return flags;
}

function isWithin(low: number, high: number, ...lines: string[]): boolean {
  const percent = (createHash("sha256").update(lines.join("\n")).digest().readUInt32LE() / 0xffffffff) * 100;
  return low <= percent && (percent < high || high === 100);
}

function isOpen(window: Part): boolean {
  if (window.at("recurrence").items.length > 0) {
    throw new RangeError("this client has no recurring time windows. Ask the server through OFREP.");
  }
  const [start, end, now] = [window.at("start").text, window.at("end").text, Date.now()];
  return Boolean(start || end) && (!start || timestamp(start) <= now) && (!end || now < timestamp(end));
}

function timestamp(text: string): number {
  // A date alone is local time in .NET, and UTC in JavaScript.
  const time = Date.parse(text.replace(/^\d{4}-\d\d-\d\d$/, "$&T00:00"));
  if (Number.isNaN(time)) throw new RangeError(`'${text}' is not a time. Write it as 2027-03-01T06:00:00Z.`);
  return time;
}
