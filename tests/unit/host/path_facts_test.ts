/** Tests resolving a path through its directories and symbolic links. */
import { assertEquals } from "@std/assert";
import { readPathComponentPermissions } from "../../../src/host/facts/path.ts";

Deno.test("path resolution lists every directory and symbolic link, including those in link targets", async () => {
  const root = await Deno.realPath(await Deno.makeTempDir());
  try {
    for (const path of ["a/b", "c", "d"]) await Deno.mkdir(`${root}/${path}`, { recursive: true });
    await Deno.writeTextFile(`${root}/c/file`, "");
    await Deno.chmod(`${root}/c/file`, 0o640);
    await Deno.chmod(`${root}/d`, 0o777);
    await Deno.symlink("../d/onwards", `${root}/a/link`);
    await Deno.symlink(`${root}/c`, `${root}/d/onwards`);
    const way = readPathComponentPermissions(`${root}/a/./b/../link/file`);
    const names = way.map(({ path }) => path).filter((path) => path.startsWith(`${root}/`))
      .map((path) => path.slice(root.length + 1));
    assertEquals([...new Set(names)], ["a", "a/b", "a/link", "d", "d/onwards", "c", "c/file"]);
    assertEquals(way[0]?.path, "/");
    const modes = new Map(way.map(({ path, mode }) => [path.slice(root.length + 1), mode]));
    assertEquals(["a/link", "d", "c/file"].map((name) => modes.get(name)), [0, 0o777, 0o640]);
    assertEquals(way.at(-1)?.uid, Deno.uid());
  } finally {
    await Deno.remove(root, { recursive: true });
  }
});

Deno.test("path resolution returns nothing for a missing file or a symbolic link loop", async () => {
  const root = await Deno.makeTempDir();
  try {
    await Deno.symlink(`${root}/circle`, `${root}/circle`);
    assertEquals(readPathComponentPermissions(`${root}/circle`), []);
    assertEquals(readPathComponentPermissions(`${root}/none/file`), []);
  } finally {
    await Deno.remove(root, { recursive: true });
  }
});
