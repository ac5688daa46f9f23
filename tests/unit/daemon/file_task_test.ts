/**
 * Tests writing a new cluster.toml to a temporary copy (staging) and then installing it, in a real
 * directory.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { hashOfConfigText } from "../../../src/config/mod.ts";
import { runConfigFileTask } from "../../../src/daemon/core/file_task.ts";

const succeed = () => Promise.resolve(null);
const LOADER = { validate: succeed, reload: succeed, activate: succeed };
const STAGE = { action: "stage", text: "new", replaces: [hashOfConfigText("old")] } as const;
const INSTALL = { ...STAGE, action: "install", backup: ".old" } as const;

function test(name: string, run: (path: string, files: () => unknown) => Promise<void>): void {
  Deno.test(name, async () => {
    const directory = await Deno.makeTempDir();
    const read = ({ name }: Deno.DirEntry) => [name, Deno.readTextFileSync(`${directory}/${name}`)];
    try {
      await Deno.writeTextFile(`${directory}/f`, "old");
      await run(
        `${directory}/f`,
        () => Object.fromEntries([...Deno.readDirSync(directory)].map(read)),
      );
    } finally {
      await Deno.remove(directory, { recursive: true });
    }
  });
}

test(
  "if a configuration change is discarded, the temporary copy of the new cluster.toml is deleted",
  async (path, files) => {
    await runConfigFileTask(STAGE, path, LOADER);
    assertEquals(files(), { f: "old", "f.staged": "new" });
    await runConfigFileTask({ action: "discard" }, path, LOADER);
    assertEquals(files(), { f: "old" });
  },
);

test(
  "installing a new cluster.toml creates a backup, and preserves the file mode and a symbolic link",
  async (path, files) => {
    await Deno.chmod(path, 0o640);
    await Deno.symlink(path, `${path}-link`);
    assertEquals((await runConfigFileTask(INSTALL, `${path}-link`, LOADER)).problem, null);
    assertEquals(files(), { f: "new", "f-link": "new", "f.old": "old" });
    assertEquals((await Deno.stat(path)).mode! & 0o777, 0o640);
  },
);

test("if an administrator edits cluster.toml just before or while hb installs a new version, hb does not overwrite the edit", async (path) => {
  const validate = () => Deno.writeTextFile(path, "edited").then(() => null);
  for (const loader of [{ ...LOADER, validate }, LOADER]) {
    assertStringIncludes(
      (await runConfigFileTask(INSTALL, path, loader)).problem ?? "",
      "manual edit",
    );
    assertEquals(await Deno.readTextFile(path), "edited");
  }
});

test("a failed reload restores the previous cluster.toml", async (path) => {
  const loader = { ...LOADER, reload: () => Promise.resolve("refused") };
  assertEquals((await runConfigFileTask(INSTALL, path, loader)).problem, "refused");
  assertEquals(await Deno.readTextFile(path), "old");
});
