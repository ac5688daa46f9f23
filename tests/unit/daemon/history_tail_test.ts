import { assertEquals } from "@std/assert";
import { readEventHistoryTail } from "../../../src/daemon/log/history_tail.ts";

async function withHistory(check: (path: string) => Promise<void>): Promise<void> {
  const directory = await Deno.makeTempDir();
  try {
    await check(`${directory}/history.jsonl`);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

const tailOf = async (path: string, bytes: number) => {
  const { lines, truncated } = await readEventHistoryTail(path, bytes);
  return [lines.filter((line) => line !== ""), truncated];
};

Deno.test("the end of an event history is read without loading the whole file", () =>
  withHistory(async (path) => {
    await Deno.writeTextFile(path, "");
    // A sparse file of this size takes no disk space, but does not fit into memory.
    await Deno.truncate(path, 2 ** 39);
    await Deno.writeTextFile(path, "\nfirst\nsecond\n", { append: true });
    assertEquals(await tailOf(path, 1000), [["first", "second"], true]);
  }));

Deno.test("the end of an event history has only whole lines, and continues in the rotated file", () =>
  withHistory(async (path) => {
    await Deno.writeTextFile(`${path}.old`, "one\ntwo\n");
    await Deno.writeTextFile(path, "six\nten\n");
    assertEquals(await tailOf(path, 3), [[], true]);
    assertEquals(await tailOf(path, 7), [["ten"], true]);
    assertEquals(await tailOf(path, 8), [["six", "ten"], true]);
    assertEquals(await tailOf(path, 12), [["two", "six", "ten"], true]);
    assertEquals(await tailOf(path, 16), [["one", "two", "six", "ten"], false]);
  }));
