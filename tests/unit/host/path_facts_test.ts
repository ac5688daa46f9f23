/** Tests resolving a path through its directories and symbolic links. */
import { assertEquals } from "@std/assert";
import { wayTo } from "../../../src/host/facts/path.ts";

Deno.test("path resolution lists every directory and symbolic link, including those in link targets", async () => {
  const room = await Deno.realPath(await Deno.makeTempDir());
  try {
    for (const path of ["a/b", "c", "d"]) await Deno.mkdir(`${room}/${path}`, { recursive: true });
    await Deno.writeTextFile(`${room}/c/file`, "");
    await Deno.chmod(`${room}/c/file`, 0o640);
    await Deno.chmod(`${room}/d`, 0o777);
    await Deno.symlink("../d/onwards", `${room}/a/link`);
    await Deno.symlink(`${room}/c`, `${room}/d/onwards`);
    const way = wayTo(`${room}/a/./b/../link/file`);
    const names = way.map(({ path }) => path).filter((path) => path.startsWith(`${room}/`))
      .map((path) => path.slice(room.length + 1));
    assertEquals([...new Set(names)], ["a", "a/b", "a/link", "d", "d/onwards", "c", "c/file"]);
    assertEquals(way[0]?.path, "/");
    const modes = new Map(way.map(({ path, mode }) => [path.slice(room.length + 1), mode]));
    assertEquals(["a/link", "d", "c/file"].map((name) => modes.get(name)), [0, 0o777, 0o640]);
    assertEquals(way.at(-1)?.uid, Deno.uid());
  } finally {
    await Deno.remove(room, { recursive: true });
  }
});

Deno.test("path resolution returns nothing for a missing file or a symbolic link loop", async () => {
  const room = await Deno.makeTempDir();
  try {
    await Deno.symlink(`${room}/circle`, `${room}/circle`);
    assertEquals(wayTo(`${room}/circle`), []);
    assertEquals(wayTo(`${room}/none/file`), []);
  } finally {
    await Deno.remove(room, { recursive: true });
  }
});
