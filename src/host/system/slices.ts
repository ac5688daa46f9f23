/** Processes a list whose length another program decides, without delaying heartbeats. */
import { setTimeout } from "./timers.ts";

const SLICE_LENGTH = 500;

/** Like `flatMap`, with a pause after each slice. A short list needs no pause. */
export async function flatMapInSlices<Item, Value>(
  items: readonly Item[],
  map: (item: Item) => readonly Value[],
): Promise<readonly Value[]> {
  const values: Value[] = [];
  for (let at = 0; at < items.length; at += SLICE_LENGTH) {
    if (at > 0) await new Promise<void>((resume) => setTimeout(resume, 1));
    values.push(...items.slice(at, at + SLICE_LENGTH).flatMap((item) => map(item)));
  }
  return values;
}
