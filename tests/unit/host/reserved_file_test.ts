/** Tests the swap of a file and its spare, starting from each state that a crash can leave. */
import { assertEquals } from "@std/assert";
import { writeReservedFile } from "../../../src/host/file/reserved_file.ts";

const CRASHES: Readonly<Record<string, (path: string) => void>> = {
  "a complete write": () => {},
  "a torn write": (path) => Deno.writeTextFileSync(`${path}.new`, "torn".repeat(100)),
  "a crash before the swap": (path) => Deno.linkSync(path, `${path}.swap`),
  "a crash during the swap": (path) => Deno.renameSync(`${path}.new`, `${path}.swap`),
};

async function withFile(
  test: (path: string, write: (text: string) => Promise<void>) => Promise<void>,
): Promise<void> {
  const directory = await Deno.makeTempDir();
  const write = (text: string) => writeReservedFile(directory, "file", text, 64);
  try {
    await write("the first text");
    await test(`${directory}/file`, write);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

const read = (path: string): string => Deno.readTextFileSync(path).trimEnd();

for (const [name, crash] of Object.entries(CRASHES)) {
  Deno.test(`after ${name}, a write swaps the two files and leaves no old text`, () =>
    withFile(async (path, write) => {
      const inodes = () => [path, `${path}.new`].map((one) => Deno.statSync(one).ino);
      const before = inodes();
      crash(path);
      await write("second");
      assertEquals([read(path), read(`${path}.new`)], ["second", "second"]);
      assertEquals(inodes(), before.toReversed());
      await write("third");
      assertEquals(read(path), "third");
    }));
}

Deno.test("a backup that is a hard link is never overwritten", () =>
  withFile(async (path, write) => {
    await Deno.link(path, `${path}.backup`);
    for (const text of ["second", "third"]) await write(text);
    assertEquals([read(path), read(`${path}.backup`)], ["third", "the first text"]);
  }));
