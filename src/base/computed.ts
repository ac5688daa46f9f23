interface Store<Key, Value> {
  get(key: Key): Value | undefined;
  set(key: Key, value: Value): unknown;
}

/**
 * Returns the key's value, and first computes and stores it if it is missing. This is
 * `Map.prototype.getOrInsertComputed` (ECMAScript 2026), which the runtime in dist/hb lacks.
 */
export function getOrInsertComputed<Key, Value>(
  map: Store<Key, Value>,
  key: Key,
  compute: (key: Key) => Value,
): Value {
  const known = map.get(key);
  if (known !== undefined) return known;
  const value = compute(key);
  map.set(key, value);
  return value;
}
