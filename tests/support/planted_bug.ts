/** Plants exceptions in the code under test. */
import { assert } from "@std/assert";

export function planted(): never {
  throw new TypeError("planted");
}

/** Makes a method throw until the result is disposed. */
export function plantBug<Owner extends object>(owner: Owner, method: keyof Owner): Disposable {
  const original = owner[method];
  assert(typeof original === "function", `${String(method)} is not a method`);
  Reflect.set(owner, method, planted);
  return { [Symbol.dispose]: () => void Reflect.set(owner, method, original) };
}
