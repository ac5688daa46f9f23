/**
 * A bug in hb itself. Only the main loop catches it: the daemon logs it and ends, and the other nodes take
 * over after deadtime. Nothing that comes from outside may ever cause one.
 */
export class Bug extends Error {
  override name = "Bug";
}

/** States an invariant of the code. @throws {Bug} where it does not hold. */
export function assert(holds: unknown, what: string): asserts holds {
  if (!holds) throw new Bug(what);
}

/** An error and its place in the code, on one line. */
export function describeBug(error: unknown): string {
  if (!(error instanceof Error)) return plain(`a ${typeof error} was thrown: ${String(error)}`);
  const place = /^\s*at (.*)$/m.exec(error.stack ?? "")?.[1];
  return plain(`${error.name}: ${error.message}`) + (place === undefined ? "" : ` at ${place}`);
}

const LONGEST = 300;

/** The message may quote foreign text. */
const plain = (text: string): string => text.slice(0, LONGEST).replace(/[^\x20-\x7e]+/g, " ");
