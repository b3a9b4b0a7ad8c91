import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { parseDuration } from "concord-client";
import { duration } from "concord-client/zod";
import { z } from "zod";

const table = JSON.parse(readFileSync(new URL("../../scenarios/durations.json", import.meta.url), "utf8"));

/** The generator of Park and Miller, because Math.random takes no seed. */
function seeded(seed) {
  return (end) => (seed = (seed * 48271) % 2147483647) % end;
}

test("the table of all clients", () => {
  for (const [text, milliseconds] of Object.entries(table.valid)) assert.equal(parseDuration(text), milliseconds, text);
  for (const value of [...table.invalid, 30, 1.5, false, null, undefined, ["1s"], "1s\n"]) {
    assert.throws(() => parseDuration(value), RangeError, String(value));
  }
});

test("all forms of a duration agree", () => {
  const below = seeded(1);
  const pad = (number, width = 2) => String(number).padStart(width, "0");
  for (let i = 0; i < 500; i++) {
    const [d, h, m, s, ms] = [10000, 24, 60, 60, 1000].map(below);
    const expected = (((d * 24 + h) * 60 + m) * 60 + s) * 1000 + ms;
    const seconds = `${pad(s)}.${pad(ms, 3)}`;
    const clock = `${d}.${pad(h)}:${pad(m)}:${seconds}`;
    for (const text of [`${s}s${d}d${ms}ms${h}h${m}m`, `P${d}DT${h}H${m}M${seconds}S`, clock]) {
      assert.deepEqual([parseDuration(text), parseDuration(`-${text}`)], [expected, -expected], text);
    }
  }
});

test("any text is refused or survives a round trip", () => {
  const [below, characters] = [seeded(2), "0159.:-dhmsPTDS "];
  const randomText = () => Array.from({ length: below(7) }, () => characters[below(characters.length)]).join("");
  const parsed = Array.from({ length: 5000 }, () => duration.safeParse(randomText())).filter((one) => one.success);

  assert.ok(parsed.length > 50);
  for (const { data } of parsed) assert.equal(parseDuration(`${data}ms`), data);
});

test("the type for zod takes defaults and constraints, but no bare number", () => {
  const Timing = z.object({ wait: duration.pipe(z.number().max(3_600_000)), pause: duration.default(1000) });

  assert.deepEqual(Timing.parse({ wait: "1m30s" }), { wait: 90_000, pause: 1000 });
  assert.deepEqual(Timing.parse({ wait: 0, pause: "1.1s" }), { wait: 0, pause: 1100 });
  for (const wait of [30, "30", "2h", undefined]) {
    assert.deepEqual(Timing.safeParse({ wait }).error.issues[0].path, ["wait"]);
  }
});

test("the exported schema accepts the same texts", () => {
  const Timing = z.object({ wait: duration.pipe(z.number().max(3_600_000)), pause: duration.default(1000) });
  const { properties, required } = z.toJSONSchema(Timing, { io: "input" });

  assert.deepEqual(required, ["wait"]);
  for (const { pattern } of [properties.wait, properties.pause]) {
    for (const text of Object.keys(table.valid)) assert.match(text, new RegExp(pattern));
    for (const text of ["30", "1 s", "P", "1s,"]) assert.doesNotMatch(text, new RegExp(pattern));
  }
});
