/** A reader opens a value *whole* if its result has every stored field. It may add defaults. */
import { assertEquals } from "@std/assert";

export function assertWhole(opened: unknown, stored: unknown): void {
  assertEquals(losses(opened, stored, ""), [], "The reader dropped or changed stored values");
}

function losses(opened: unknown, stored: unknown, path: string): readonly string[] {
  if (typeof stored !== "object" || stored === null || typeof opened !== "object" || !opened) {
    const [before, after] = [JSON.stringify(stored), JSON.stringify(opened)];
    return before === after ? [] : [`${path}: stored ${before}, opened ${after}`];
  }
  const fields = new Map(Object.entries(opened instanceof Set ? [...opened] : opened));
  return Object.entries(stored).flatMap(([key, value]) =>
    losses(fields.get(key), value, `${path}.${key}`)
  );
}
