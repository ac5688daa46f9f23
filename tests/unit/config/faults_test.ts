/**
 * Golden tests of the messages for mistakes in cluster.toml. Each case in `faults/*.txt` is a patch
 * to the valid `faults/base.toml`, followed by the expected problems. To update them, run `deno
 * test -A tests/unit/config/faults_test.ts -- --rewrite` and review the diff.
 */
import { assertEquals } from "@std/assert";
import { formatConfigProblem, parseConfig } from "../../../src/config/mod.ts";

interface Fault {
  readonly title: string;
  /**
   * A patch to base.toml: `-` removes a line and `+` adds one. A hunk without `-` lines is appended
   * to the file.
   */
  readonly change: readonly string[];
  readonly expected: readonly string[];
}

const folder = new URL("faults/", import.meta.url);
const base = Deno.readTextFileSync(new URL("base.toml", folder));

Deno.test("faults/base.toml has no errors or warnings", () => {
  assertEquals(problemsOf(base), []);
});

for (const { name } of Deno.readDirSync(folder)) {
  if (!name.endsWith(".txt")) continue;
  const file = new URL(name, folder);
  const [header = "", ...cases] = Deno.readTextFileSync(file).split(/^(?=== )/m);
  if (Deno.args.includes("--rewrite")) rewrite(file, header, cases.map(readCase));
  for (const fault of cases.map(readCase)) {
    Deno.test(`${name}: ${fault.title}`, () => {
      assertEquals(problemsOf(applyPatch(fault.change)), fault.expected);
    });
  }
}

function readCase(text: string): Fault {
  const [title = "", ...lines] = text.trimEnd().split("\n");
  const isChange = (line: string) => /^([-+]|@@$)/.test(line);
  return {
    title: title.replace("== ", ""),
    change: lines.filter(isChange),
    expected: lines.filter((line) => !isChange(line)),
  };
}

/** Applies a patch to base.toml. A line `@@` separates its hunks. */
function applyPatch(change: readonly string[]): string {
  const hunks = change.join("\n").split("\n@@\n");
  return hunks.reduce((text, hunk) => replace(text, hunk.split("\n")), base);
}

function replace(text: string, hunk: readonly string[]): string {
  const lines = (sign: string) =>
    hunk.filter((line) => line.startsWith(sign)).map((line) => `${line.slice(1)}\n`).join("");
  const [gone, come] = [lines("-"), lines("+")];
  if (gone === "") return text + come;
  if (gone === "all of it\n") return come;
  const start = `\n${text}`.indexOf(`\n${gone}`);
  if (start < 0) throw new Error(`base.toml has no line ${gone}`);
  return text.slice(0, start) + come + text.slice(start + gone.length);
}

/** Returns the formatted problems, without a file name, to keep the golden files short. */
function problemsOf(text: string): readonly string[] {
  return parseConfig(text, "").problems.map((problem) => formatConfigProblem(problem).slice(1));
}

function rewrite(file: URL, header: string, cases: readonly Fault[]): void {
  const written = cases.map(({ title, change }) =>
    [`== ${title}`, ...change, ...problemsOf(applyPatch(change)), "", ""].join("\n")
  );
  Deno.writeTextFileSync(file, (header + written.join("")).trimEnd() + "\n");
}
