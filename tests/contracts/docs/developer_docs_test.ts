/**
 * Checks that the paths, modules, tasks, simulator workloads and packages named in the developer
 * documents exist.
 */
import { assert, assertEquals } from "@std/assert";
import { FALLBACK_DENO_VERSION } from "../../../tools/denort.ts";
import { ALL_LOADS } from "../../sim/generate/config.ts";
import { moduleOf } from "../modules.ts";
import { readSources } from "../sources.ts";

const DOCUMENTS: readonly string[] = [
  "CONTRIBUTING.md",
  "tests/README.md",
  "src/README.md",
  "src/extending.md",
  "src/engine/safety.md",
  "src/protocol-versions.md",
  "src/engine/reconfiguration/README.md",
  "src/dependencies.md",
];

/**
 * Matches a backquoted path in a document: a source file, a directory with a trailing slash, or a
 * path under a top-level directory.
 */
const PATH = /`([\w./]+(?:\.tsx?|\/)|(?:src|tests|tools|docs|\.ci)\/[a-z\d_./-]+)`/g;

const files = await readSources();
const { tasks, imports } = JSON.parse(textOf("deno.json"));

function textOf(path: string): string {
  const file = files.find((each) => each.path === path);
  assert(file !== undefined, `${path} does not exist`);
  return file.text;
}

const captures = (text: string, pattern: RegExp): string[] =>
  [...text.matchAll(pattern)].map(([, capture = ""]) => capture);

/**
 * Returns the paths that a document mentions but that do not exist. A path may be relative to
 * `src`, or to any directory that contains the document.
 */
function missingPaths(document: string, text: string): string[] {
  const bases = document.split("/").map((_, depth, parts) => parts.slice(0, depth));
  bases.push(["src"]);
  const exists = (name: string): boolean =>
    bases.map((base) => [...base, name.replace(/\/$/, "")].join("/"))
      .some((full) => files.some(({ path }) => path === full || path.startsWith(`${full}/`)));
  return captures(text, PATH).filter((name) => name !== "mod.ts" && !exists(name))
    .map((name) => `${document}: ${name}`);
}

Deno.test("the paths in the developer documents exist", () => {
  assertEquals(DOCUMENTS.flatMap((path) => missingPaths(path, textOf(path))), []);
});

Deno.test("the paths in the module headers exist", () => {
  const missing = files.filter(({ path }) => /^src\/.*\/mod\.ts$/.test(path))
    .flatMap(({ path, text }) => missingPaths(path, text.slice(0, text.indexOf("*/"))));
  assertEquals(missing, []);
});

Deno.test("src/README.md lists every module after the modules that it imports", () => {
  const listed = captures(textOf("src/README.md"), /^\| `([\w/]+)` +\|/gm);
  const rank = (path: string): number => listed.indexOf(moduleOf(path));
  const code = files.filter(({ path }) => !path.endsWith(".md"));
  const misplaced = code.filter(({ path, imports }) =>
    /^src\/\w+\//.test(path) && (rank(path) < 0 || imports.some((to) => rank(to) > rank(path)))
  );
  assertEquals(misplaced.map(({ path }) => path), []);
});

Deno.test("the deno tasks and simulator workloads named in the developer documents exist", () => {
  const text = DOCUMENTS.map(textOf).join("\n");
  assertEquals(captures(text, /deno task ([\w-]+)/g).filter((task) => !(task in tasks)), []);
  const loads = captures(captures(text, /\bloads?((?:,?\s+`\w+`)+)/g).join(), /(\w+)/g);
  assert(loads.length > 0);
  assertEquals(new Set(loads).difference(new Set(ALL_LOADS)), new Set());
});

Deno.test("dependencies.md names every imported package and the fallback Deno version", () => {
  const page = textOf("src/dependencies.md");
  const packages = captures(Object.keys(imports).join("\n"), /^((?:@[\w-]+\/)?[\w-]+)/gm);
  assertEquals(packages.filter((name) => !page.includes(`| \`${name}\``)), []);
  assert(page.includes(`Deno ${FALLBACK_DENO_VERSION}`));
});
