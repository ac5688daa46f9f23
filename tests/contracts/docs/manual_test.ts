/** Checks the manual's links and configuration examples. */
import { assert, assertEquals } from "@std/assert";
import { existsSync } from "node:fs";
import { formatConfigProblem, parseConfig } from "../../../src/config/mod.ts";
import { codeBlocks, filesIn, headingAnchors, linkTargets, readPage, ROOT } from "./markdown.ts";

const DOCS = filesIn("docs", /\.md$/);
const INDEX = "docs/README.md";
const PAGES = [
  "README.md",
  "CHANGELOG.md",
  "CONTRIBUTING.md",
  ...filesIn("src", /\.md$/),
  "tests/README.md",
  "tests/bench/README.md",
  "tests/system/services/README.md",
  "config/README.md",
  ...DOCS,
];

function isBroken(target: string, page: string): boolean {
  const url = new URL(target, new URL(page, ROOT));
  if (url.protocol !== "file:") return false;
  if (!existsSync(url)) return true;
  return url.hash !== "" && !headingAnchors(Deno.readTextFileSync(url)).includes(url.hash.slice(1));
}

Deno.test("every relative link in the manual points to an existing file and anchor", () => {
  const broken = PAGES.flatMap((page) =>
    linkTargets(readPage(page)).filter((target) => isBroken(target, page))
      .map((target) => `${page}: ${target}`)
  );
  assertEquals(broken, []);
});

Deno.test("docs/README.md links to every page in docs/", () => {
  const linked = linkTargets(readPage(INDEX)).map((target) => `docs/${target}`);
  assertEquals(DOCS.filter((page) => page !== INDEX && !linked.includes(page)), []);
});

Deno.test("complete TOML examples are valid configurations", () => {
  const examples = PAGES.flatMap((page) =>
    codeBlocks(readPage(page), "toml")
      .filter((text) => /^\[cluster\]/m.test(text) && /^\[\[node\]\]/m.test(text))
      .map((text) => parseConfig(text, page))
  );
  assert(examples.length > 0);
  const invalid = examples.filter(({ config }) => config === null);
  assertEquals(
    invalid.flatMap(({ problems }) => problems.map((one) => formatConfigProblem(one))),
    [],
  );
});
