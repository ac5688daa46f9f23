/**
 * Runs golden-file tests. Each text file in a folder is one case: a comment that describes it, the
 * input, a line `----`, and the expected output. `deno test -A tests/… -- --rewrite` updates the
 * expected output.
 */
import { assertEquals } from "@std/assert";

const SEPARATOR = "----\n";

/** Registers one test for each file in `folder`, which is relative to tests/. */
export function replayGoldenCases(
  folder: string,
  render: (given: readonly string[]) => string,
): void {
  const place = new URL(`../${folder}/`, import.meta.url);
  const files = [...Deno.readDirSync(place)].map(({ name }) => name).toSorted();
  for (const file of files) {
    const path = new URL(file, place);
    const [given = "", expected = ""] = Deno.readTextFileSync(path).split(SEPARATOR);
    Deno.test(`${file.replace(".txt", "").replaceAll("_", " ")} (${folder}/${file})`, () => {
      const lines = given.split("\n").map((line) => line.trim());
      const actual = render(lines.filter((line) => line !== "" && !line.startsWith("#")));
      if (Deno.args.includes("--rewrite")) {
        return Deno.writeTextFileSync(path, given + SEPARATOR + actual);
      }
      assertEquals(actual, expected, `${file} differs; see --rewrite`);
    });
  }
}
