/** Reads the files that `record.ts` has recorded. */
import { assert } from "@std/assert";
import { dirname, join, relative } from "node:path";
import { existsSync, readdirSync } from "node:fs";
import { fileURLToPath } from "node:url";
import type { Release } from "../release.ts";
import type { Files } from "./files.ts";

const GOLDEN = fileURLToPath(new URL("../../../golden/saved_files", import.meta.url));

/** Returns the text of each file, by the name under which the release saved it. */
export function recordingOf(release: Release): Files {
  const root = `${GOLDEN}/${release}`;
  assert(
    existsSync(root),
    `No saved files of ${release}. Record them as root, and commit them: ` +
      "deno run -A tests/system/upgrade/saved_files/record.ts",
  );
  return new Map(
    readdirSync(root, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => join(parentPath, name))
      .map((path) => [relative(root, path).replace(/\.txt$/, ""), Deno.readTextFileSync(path)]),
  );
}

export function writeFiles(files: Files, directory: string): void {
  for (const [name, text] of files) {
    Deno.mkdirSync(dirname(`${directory}/${name}`), { recursive: true });
    Deno.writeTextFileSync(`${directory}/${name}`, text);
  }
}
