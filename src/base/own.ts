/** Safe property lookup for keys that come from untrusted input. */

/**
 * Returns the record's own property of this name, or undefined. A plain `record[name]` would also
 * find inherited properties such as `toString`, `constructor` and `__proto__`.
 */
export const getOwnProperty = <Value>(
  record: Readonly<Partial<Record<string, Value>>>,
  name: string,
): Value | undefined => Object.hasOwn(record, name) ? record[name] : undefined;

/**
 * True if every JavaScript object inherits a property of this name, which makes the name unsafe as
 * a key. `__proto__` is tested separately: some versions of Deno hide it, although assigning to it
 * still has an effect.
 */
export const isObjectPrototypeProperty = (name: string): boolean =>
  name === "__proto__" || name in {};
