/** A call has failed. */
export class ConcordError extends Error {
  override name = "ConcordError";

  /** @param code A stable word, such as "permission_denied". */
  constructor(
    message: string,
    readonly code: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

/** No endpoint could answer, or a service has no instance. The same call may succeed later. */
export class UnavailableError extends ConcordError {
  override name = "UnavailableError";

  constructor(message: string, code = "unavailable") {
    super(message, code);
  }
}

/** The first settings are not valid, and there are no last known good ones. `cause` is the validator's error. */
export class RejectedError extends ConcordError {
  override name = "RejectedError";

  constructor(message: string, cause: unknown) {
    super(message, "rejected", { cause });
  }
}

/** One line for people. The message of a zod error is a JSON document, and that of a failed connection is empty. */
export function describe(error: unknown): string {
  if (error instanceof AggregateError) return error.errors.map(describe).join(", ");
  if (!(error instanceof Error)) return String(error);
  if (!("issues" in error && Array.isArray(error.issues))) return error.message;
  const issues = error.issues as { path?: unknown[]; message: string }[];
  return issues.map(({ path, message }) => (path?.length ? `${path.join(":")}: ${message}` : message)).join("; ");
}
