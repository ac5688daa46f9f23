/** Returns one object for each combination of the values, for exhaustive table tests. */
export function combinations<T>(
  values: { readonly [K in keyof T]-?: readonly T[K][] },
): readonly T[] {
  return Object.entries<readonly unknown[]>(values).reduce(
    (all, [key, options]) =>
      all.flatMap((one) => options.map((value) => ({ ...one, [key]: value }))),
    [{} as T],
  );
}
