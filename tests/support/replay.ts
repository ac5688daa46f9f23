/**
 * Runs golden-file tests. Each text file in a folder is one case: a comment that describes it, the
 * input, a line `----`, and the expected output. `deno test -A tests/… -- --rewrite` updates the
 * expected output.
 */
import { assertEquals } from "@std/assert";

const SEPARATOR = "----\n";

/** Reads the cases in `folder`, which is relative to tests/. `lines` is the input without comments. */
export function readGoldenCases(folder: string) {
  const place = new URL(`../${folder}/`, import.meta.url);
  return [...Deno.readDirSync(place)].map(({ name }) => name).toSorted().map((file) => {
    const path = new URL(file, place);
    const [given = "", expected = ""] = Deno.readTextFileSync(path).split(SEPARATOR);
    const lines = given.split("\n").map((line) => line.trim())
      .filter((line) => line !== "" && !line.startsWith("#"));
    return { file, path, given, lines, expected };
  });
}

/** Registers one test for each file in `folder`, which is relative to tests/. */
export function replayGoldenCases(
  folder: string,
  render: (given: readonly string[]) => string,
): void {
  for (const { file, path, given, lines, expected } of readGoldenCases(folder)) {
    Deno.test(`${file.replace(".txt", "").replaceAll("_", " ")} (${folder}/${file})`, () => {
      const actual = render(lines);
      if (Deno.args.includes("--rewrite")) {
        return Deno.writeTextFileSync(path, given + SEPARATOR + actual);
      }
      assertEquals(actual, expected, `${file} differs; see --rewrite`);
    });
  }
}
