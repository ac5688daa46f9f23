/** Reads objects by names that come from outside. */

/**
 * The record's own value of this name; undefined: it has none. A bare `record[name]` would also find what
 * every object of JavaScript inherits: `toString`, `constructor`, `__proto__`.
 */
export const own = <Value>(
  record: Readonly<Partial<Record<string, Value>>>,
  name: string,
): Value | undefined => Object.hasOwn(record, name) ? record[name] : undefined;

/**
 * Whether every object of JavaScript inherits a value of this name, so that the name cannot be a key. In some
 * versions of Deno objects have no `__proto__`, but setting it still has an effect.
 */
export const isPrototypeKey = (name: string): boolean => name === "__proto__" || name in {};
