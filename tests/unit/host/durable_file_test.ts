import { assertEquals } from "@std/assert";
import { writeTogether } from "../../../src/host/file/durable_file.ts";

const FILES = [
  { name: "a", text: "new a", mode: 0o640 },
  { name: "b", text: "new b", mode: 0o600 },
];

/** Returns the text of every file in a directory by name, including hidden files. */
const contentOf = (room: string): Readonly<Record<string, string>> =>
  Object.fromEntries(
    [...Deno.readDirSync(room)].map(({ name }) => name).toSorted()
      .map((name) => [name, Deno.readTextFileSync(`${room}/${name}`)]),
  );

Deno.test("writeTogether creates the directory and writes all files with their modes", async () => {
  const room = Deno.makeTempDirSync();
  await writeTogether(`${room}/x/y`, FILES, false);
  assertEquals(contentOf(`${room}/x/y`), { a: "new a", b: "new b" });
  const modes = FILES.map(({ name }) => (Deno.statSync(`${room}/x/y/${name}`).mode ?? 0) & 0o777);
  assertEquals(modes, [0o640, 0o600]);
  Deno.removeSync(room, { recursive: true });
});

Deno.test("writeTogether writes no file if one exists, unless it may overwrite", async () => {
  const room = Deno.makeTempDirSync();
  Deno.writeTextFileSync(`${room}/b`, "old b");
  const failed = await writeTogether(room, FILES, false).catch(({ code }) => code);
  assertEquals(failed, "EEXIST");
  assertEquals(contentOf(room), { b: "old b" });

  await writeTogether(room, FILES, true);
  assertEquals(contentOf(room), { a: "new a", b: "new b" });
  Deno.removeSync(room, { recursive: true });
});
