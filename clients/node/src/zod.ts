// Types for zod schemas. Only this module needs zod.
import { z } from "zod";
import { parseDuration, pattern } from "./duration.js";
import { describe } from "./errors.js";

/** What `z.toJSONSchema` exports with `io: "input"`. */
const written = z.unknown().meta({ type: "string", pattern });

/** A duration that is written as 1m30s, PT1M30S or 00:01:30. Its value is in milliseconds. */
export const duration: z.ZodType<number> = written.transform((value, context) => {
  try {
    return parseDuration(value);
  } catch (error) {
    context.addIssue({ code: "custom", message: describe(error) });
    return z.NEVER;
  }
});
