/** Checks the guarantee that the files of each release open whole in every later release. */
import { assert, assertEquals } from "@std/assert";
import { dirname, join, relative } from "node:path";
import { existsSync, readdirSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { ALL_RELEASES, type Release } from "../release.ts";
import { READERS } from "./readers.ts";
import { isSince } from "./since.ts";

const GOLDEN = fileURLToPath(new URL("../../../golden/saved_files", import.meta.url));

/** Returns the text of each file, by the name under which the release saved it. */
function recordingOf(release: Release): ReadonlyMap<string, string> {
  const root = `${GOLDEN}/${release}`;
  assert(
    existsSync(root),
    `No saved files of ${release}. Record them as root, and commit them: ` +
      `deno run -A tests/system/upgrade/saved_files/record.ts ${release}`,
  );
  return new Map(
    readdirSync(root, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => join(parentPath, name))
      .map((path) => [relative(root, path).replace(/\.txt$/, ""), Deno.readTextFileSync(path)]),
  );
}

function copyToTemporaryDirectory(files: ReadonlyMap<string, string>): string {
  const directory = Deno.makeTempDirSync();
  for (const [name, text] of files) {
    Deno.mkdirSync(dirname(`${directory}/${name}`), { recursive: true });
    Deno.writeTextFileSync(`${directory}/${name}`, text);
  }
  return directory;
}

for (const release of ALL_RELEASES) {
  Deno.test(`the saved files of ${release} open whole`, async (test) => {
    const files = recordingOf(release);
    const readers = Object.entries(READERS).filter(([, [since]]) => isSince(release, since));
    assertEquals(
      [...files.keys()].sort(),
      readers.map(([name]) => name).sort(),
      "Each recorded file needs a reader, and each reader needs its file. Add a new file to " +
        "READERS in tests/system/upgrade/saved_files/readers.ts",
    );
    for (const [name, [, read]] of readers) {
      await test.step(name, async () => {
        const directory = copyToTemporaryDirectory(files);
        try {
          await read({
            directory,
            text: files.get(name)!,
            isSince: (first) => isSince(release, first),
          });
        } finally {
          Deno.removeSync(directory, { recursive: true });
        }
      });
    }
  });
}
