/** Checks the guarantee that the files of each release open whole in every later release. */
import { assertEquals } from "@std/assert";
import { ALL_RELEASES, type Release } from "../release.ts";
import { READERS } from "./readers.ts";
import { recordingOf, writeFiles } from "./recording.ts";

const isSince = (release: Release, first: Release): boolean =>
  ALL_RELEASES.indexOf(release) >= ALL_RELEASES.indexOf(first);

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
        const directory = Deno.makeTempDirSync();
        try {
          writeFiles(files, directory);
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
