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

/**
 * Wraps a pure function of a text, so that consecutive calls with the same text share one result,
 * which nobody may change. The garbage collector may drop it, because it can be large.
 */
export function rememberLast<Value>(compute: (text: string) => Value): (text: string) => Value {
  // A WeakRef keeps its target until the current task ends, so all results use one slot.
  let weak: WeakRef<{ last?: { readonly text: string; readonly value: Value } }> | undefined;
  return (text) => {
    let slot = weak?.deref();
    if (slot === undefined) weak = new WeakRef(slot = {});
    if (slot.last?.text !== text) slot.last = { text, value: compute(text) };
    return slot.last.value;
  };
}

/** Wraps a pure function of an immutable object, so that it runs once for each object. */
export function memoize<Key extends object, Value extends object>(
  compute: (key: Key) => Value,
): (key: Key) => Value {
  const known = new WeakMap<Key, Value>();
  return (key) => getOrInsertComputed(known, key, compute);
}
