interface Store<Key, Value> {
  get(key: Key): Value | undefined;
  set(key: Key, value: Value): unknown;
}

/**
 * Returns the value for the key. If the key is missing, computes and stores the value first. This
 * replaces `Map.prototype.getOrInsertComputed` (ECMAScript 2026), which the runtime bundled in
 * dist/hb does not have.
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
