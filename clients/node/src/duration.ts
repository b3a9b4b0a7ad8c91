// Durations in settings. All of Concord's clients read the same forms.

const nanoseconds = { ns: 1, us: 1e3, ms: 1e6, s: 1e9, m: 60e9, h: 3600e9, d: 86400e9 };

/** About 292 years, which is what Go can hold. */
const nanosecondsMax = 2 ** 63;

const part = /(\d+(?:\.\d*)?|\.\d+)(ns|us|ms|s|m|h|d)/g;
const parts = new RegExp(`^(?:${part.source})+$`);
// The groups of these two are days, hours, minutes and seconds.
const iso8601 = /^P(?=.)(?:(\d+)D)?(?:T(?=.)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$/;
const clock = /^(?:(\d+)\.)?(\d\d?):([0-5]\d):([0-5]\d(?:\.\d+)?)$/;

/** All forms, for a JSON Schema. Its format `duration` would allow only ISO 8601. */
export const pattern = `^-?(?:0|${[parts, iso8601, clock].map((form) => form.source.slice(1, -1)).join("|")})$`;

type Unit = keyof typeof nanoseconds;

/**
 * Reads 1m30s, PT1M30S or 00:01:30 as milliseconds.
 * All else throws a `RangeError`, also a number other than 0: it has no unit.
 */
export function parseDuration(value: unknown): number {
  const text = typeof value === "string" || typeof value === "number" ? String(value) : "";
  const unsigned = text.replace(/^-/, "");
  // Rounding keeps 1.1s from becoming 1100.0000000000002.
  const total = partsOf(unsigned).reduce((sum, [count, unit]) => sum + Math.round(count * nanoseconds[unit]) / 1e6, 0);
  if (total * 1e6 >= nanosecondsMax) throw new RangeError("a duration must be at most 292 years");
  return text === unsigned ? total : 0 - total;
}

function partsOf(text: string): [number, Unit][] {
  if (text === "0") return [];
  if (parts.test(text)) return [...text.matchAll(part)].map(([, count, unit]) => [Number(count), unit as Unit]);
  const match = iso8601.exec(text) ?? clock.exec(text);
  if (!match) throw new RangeError("expected a duration with a unit, such as 500ms, 1m30s or 2d");
  return (["d", "h", "m", "s"] as const).map((unit, index) => [Number(match[index + 1] ?? 0), unit]);
}
