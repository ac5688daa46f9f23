interface Store<Key, Value> {
  get(key: Key): Value | undefined;
  set(key: Key, value: Value): unknown;
}

/**
 * A map's value; if there is none it is computed and kept. It is `Map.prototype.getOrInsertComputed`
 * (ECMAScript 2026), which the runtime inside dist/hb does not have yet.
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
