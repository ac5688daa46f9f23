import { assert, assertEquals } from "@std/assert";
import {
  readText,
  readTextFileWithLossyDecoding,
  readTextOrBzip2,
  readTextSync,
} from "../../../src/host/file/text_file.ts";

const MIB = 1024 * 1024;

Deno.test("reading a missing, special, oversized or non-UTF-8 file returns the reason without blocking", async () => {
  const directory = await Deno.makeTempDir();
  const problem = async (path: string) => {
    const [text, now] = [await readText(path, 4), readTextSync(path, 4)];
    assert(!text.ok && !now.ok);
    assertEquals(text.problem, now.problem);
    return text.problem;
  };
  try {
    assertEquals(await problem(`${directory}/none`), "there is no such file");
    assertEquals(await problem(directory), "it is a directory");
    const fifo = `${directory}/fifo`;
    assert((await new Deno.Command("mkfifo", { args: [fifo] }).output()).success);
    assertEquals(await problem(fifo), "it is a FIFO, not a regular file");
    assertEquals(await problem("/dev/zero"), "it is a device, not a regular file");
    await Deno.writeFile(`${directory}/latin1`, new Uint8Array([0x66, 0xfc, 0x72]));
    assertEquals(await problem(`${directory}/latin1`), "it is not UTF-8 text");
    await Deno.writeFile(`${directory}/large`, new Uint8Array(4 * MIB + 1));
    assertEquals(await problem(`${directory}/large`), "it is larger than 4 MiB");
    await Deno.writeTextFile(`${directory}/good`, "für");
    assertEquals(await readText(`${directory}/good`), { ok: true, value: "für" });
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});

Deno.test("a file of /proc, which has no size, is read to its end", async () => {
  const text = await readText("/proc/self/maps");
  assert(text.ok && text.value.length > 100);
});

Deno.test("a bzip2 file is decompressed, unless it is corrupt or exceeds the size limit", async () => {
  const file = await Deno.makeTempFile();
  const read = async (packed: string) => {
    await Deno.writeFile(file, Uint8Array.from(atob(packed), (byte) => byte.charCodeAt(0)));
    return await readTextOrBzip2(file, 2);
  };
  const word = "QlpoOTFBWSZTWc/eNuoAAAABjAEAEAAABAgAIAAhmmgzTQy8XckU4UJDP3jbqA==";
  const zeros = "QlpoOTFBWSZTWYo4IyIAEBXEAMAAAIAACCAAMMwFKaakgGwUgHi7kinChIRRwRkQ";
  try {
    assertEquals(await read(word), { ok: true, value: "für" });
    assertEquals(await read(btoa("plain")), { ok: true, value: "plain" });
    for (
      const [packed, problem] of [
        [zeros, "its decompressed size exceeds 2 MiB"],
        [word.slice(0, 40), "its bzip2 data is corrupt"],
      ] as const
    ) assertEquals(await read(packed), { ok: false, problem });
  } finally {
    await Deno.remove(file);
  }
});

Deno.test("readTextFileWithLossyDecoding replaces invalid UTF-8 without losing line breaks, drops a byte order mark, and keeps a NUL", async () => {
  const file = await Deno.makeTempFile();
  const read = async (...bytes: number[]) => {
    await Deno.writeFile(file, new Uint8Array(bytes));
    const text = await readTextFileWithLossyDecoding(file);
    return text.ok ? text.value : text.problem;
  };
  try {
    // Two GBK characters (four bytes) in a comment, followed by another line.
    assertEquals(
      await read(0x61, 0x23, 0xbc, 0xaf, 0xc8, 0xba, 0x0a, 0x62),
      "a#\ufffd\ufffd\u023a\nb",
    );
    assertEquals(await read(0x61, 0, 0x62), "a\0b");
    assertEquals(await read(0xef, 0xbb, 0xbf, 0x61), "a");
    assertEquals(await read(0xc3, 0xbc), "ü");
  } finally {
    await Deno.remove(file);
  }
});
