/** Replaces a property until the result is disposed. */
export function stubProperty(object: object, name: string, value: unknown): Disposable {
  const original = Reflect.get(object, name);
  Reflect.set(object, name, value);
  return { [Symbol.dispose]: () => void Reflect.set(object, name, original) };
}
