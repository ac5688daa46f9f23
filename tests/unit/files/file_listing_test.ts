/** Lists and hashes long lists of files through a root shell, as the commands do. */
import { assert, assertEquals } from "@std/assert";
import { shellCommand } from "../../../src/base/mod.ts";
import { hashFiles, listSelectedFiles, MAX_FILES } from "../../../src/files/mod.ts";
import { runHostUtility } from "../../../src/host/process/run_tool.ts";
import type { RunUtility } from "../../../src/host/system/utility.ts";

/** Like ssh, this passes the whole command as one argument. */
const run: RunUtility = (argv, kept) =>
  runHostUtility(["sh", "-c", `sh -c ${shellCommand([shellCommand(argv)])}`], 60_000, kept);

async function directory(script: string): Promise<{ root: string } & AsyncDisposable> {
  const root = await Deno.realPath(await Deno.makeTempDir());
  assertEquals(await run(["sh", "-ec", `cd ${root}; ${script}`], 4096), { status: 0, output: "" });
  return { root, [Symbol.asyncDispose]: () => Deno.remove(root, { recursive: true }) };
}

Deno.test("a list of paths may be longer than a command line", async () => {
  const name = `it's a ${"long ".repeat(20)}name`;
  await using made = await directory(`for n in $(seq 3000); do echo $n >"${name}$n"; done`);
  const paths = Array.from({ length: 3000 }, (_, n) => `${made.root}/${name}${n + 1}`);
  const found = await hashFiles({ paths, exclude: [], mounts: ["/mnt/shared"] }, run);
  assert(found.ok);
  assertEquals([...found.value.hashes.keys()], paths);
  assertEquals(new Set(found.value.hashes.values()).size, 3000);
});

Deno.test("certbot's history does not count towards the limit, but any other directory does", async () => {
  await using made = await directory(
    `mkdir -p letsencrypt/archive/a; cd letsencrypt/archive/a; seq ${MAX_FILES} | xargs touch`,
  );
  const { root } = made;
  const selection = { paths: [root], exclude: [], mounts: [] };
  const listed = await listSelectedFiles(selection, run);
  assertEquals(listed.ok && listed.value.paths.length, MAX_FILES + 4);
  await Deno.rename(`${root}/letsencrypt/archive`, `${root}/letsencrypt/other`);
  assertEquals(await listSelectedFiles(selection, run), {
    ok: false,
    problem: `there are more than ${MAX_FILES} files and directories; ` +
      `the largest directory is ${root}/letsencrypt/other/a`,
  });
});
