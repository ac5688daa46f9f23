/**
 * Thrown if hb violates one of its own invariants. Invalid external input must never cause this
 * error. Unless a `Guard` catches it, the daemon logs it and exits, and the other nodes take over
 * after `deadtime`.
 */
export class Bug extends Error {
  override name = "Bug";
}

/** Checks an invariant. @throws {Bug} if the condition is false. */
export function assert(condition: unknown, message: string): asserts condition {
  if (condition) return;
  const bug = new Bug(message);
  Error.captureStackTrace(bug, assert);
  throw bug;
}

/** Formats an error on one line, with its top stack frame in hb's own files. */
export function describeBug(error: unknown): string {
  if (!(error instanceof Error)) return sanitize(`a ${typeof error} was thrown: ${String(error)}`);
  const place = /^\s*at (.*\bfile:.*)$/m.exec(error.stack ?? "")?.[1];
  return sanitize(`${error.name}: ${error.message}`) + (place === undefined ? "" : ` at ${place}`);
}

const MAX_MESSAGE_LENGTH = 300;

/**
 * Truncates an error message and removes unprintable characters, because it may quote untrusted
 * text.
 */
const sanitize = (text: string): string =>
  text.slice(0, MAX_MESSAGE_LENGTH).replace(/[^\x20-\x7e]+/g, " ");
