/** Enforces the source layout of `src/README.md`: imports, purity and unused code. */
import { assertEquals } from "@std/assert";
import fc from "fast-check";
import { SEED } from "../support/seed.ts";
import { mayImport, moduleOf, MODULES } from "./modules.ts";
import { type ImportedName, readSources, type SourceFile } from "./sources.ts";

/** Files that may use Deno's API, clocks and timers. */
const WITH_IO = /^src\/(host|daemon|cli\/demo)\/|^main\.ts$/;
/** Files whose code is pure and synchronous. */
const PURE =
  /^src\/(base|model|files\/paths|config|engine|views\/(crm_mon|simulation)|interop\/(cib|convert|heartbeat3))\//;
const AMBIENT = /\b(Date\.now|new Date\(\)|Math\.random|performance\.now|set(Timeout|Interval)\()/;

/**
 * Matches code that uses unseeded randomness or its own seed variable. Random UUIDs are allowed,
 * because they only serve as unique names.
 */
const UNSEEDED =
  /\bMath\.random\(|\bgetRandomValues\(|\bos\.urandom\(|\benv\.get\("\w*SEED"|"(npm:fast-check|fast-check\/)/;
/** Matches fast-check parameters that override the shared seed. */
const OWN_SEED =
  /\bconfigureGlobal\(|\bnumRuns\b[^{}]*\bseed\b|\bseed\b[^{}]*\bnumRuns\b|\{ seed: \d+ \}/;
const MAY_BE_UNSEEDED: readonly string[] = [
  "tests/support/seed.ts",
  // These programs choose new random seeds on purpose, and print the seeds that they use.
  "tests/sim/main.ts",
  "tests/system/blackbox/main.ts",
  // This file picks ports without the shared seed, because parallel tests need different ports.
  "tests/unit/daemon/free_port.ts",
];

const files = await readSources();
const typescript = files.filter(({ path }) => /\.tsx?$/.test(path));
const sources = typescript.filter(({ path }) => path.startsWith("src/"));

Deno.test("modules import only from lower modules, and only through mod.ts", () => {
  const wrong = sources.flatMap(({ path, imports }) => {
    const from = moduleOf(path);
    return imports.filter((target) => target.startsWith("src/")).flatMap((target) => {
      const to = moduleOf(target);
      if (to === from || to === "base/std") return [];
      // The module `daemon` may import any file of the module `host`, not only its mod.ts. The
      // header of src/host/mod.ts explains why.
      const isDirect = from === "daemon" && to === "host";
      const fine = mayImport(from, to) && (isDirect || target === `src/${to}/mod.ts`);
      return fine ? [] : [`${path} imports ${target}`];
    });
  });
  assertEquals(wrong, []);
});

Deno.test("the subdirectories of src/host and src/daemon have no import cycle", () => {
  assertEquals(cyclicImports(/^src\/((?:host|daemon)\/(?:checks\/)?\w+)\//), []);
});

Deno.test("the folders and top-level files of engine/node import in one direction", () => {
  assertEquals(cyclicImports(/^src\/engine\/node\/([\w.]+)/), []);
});

Deno.test("the election and the planner name no release", () => {
  const naming = sources.filter(({ path, text }) =>
    /^src\/engine\/(scheduler|node\/replicas)\//.test(path) && /\b0\.\d+\.0\b/.test(text)
  );
  assertEquals(paths(naming), []);
});

Deno.test("hb deploy borrows nothing from the set-up", () => {
  const borrowing = sources.filter(({ path, imports }) =>
    path.startsWith("src/cli/deploy/") && imports.some((to) => to.startsWith("src/cli/setup/"))
  );
  assertEquals(paths(borrowing), []);
});

Deno.test("only the class Node has all components of a node", () => {
  const users = sources.filter(({ imports }) => imports.includes("src/engine/node/node_parts.ts"));
  assertEquals(paths(users), ["src/engine/node/node.ts"]);
});

Deno.test("the engine takes the two-node rules from the safety policy", () => {
  const users = sources.filter(({ path, code }) =>
    path.startsWith("src/engine/") && /\bisTwoNodeCluster[()]/.test(code)
  );
  // It counts votes under several quorum configurations during a change.
  assertEquals(paths(users), ["src/engine/membership/majority.ts"]);
});

Deno.test("every module is listed in MODULES and has a mod.ts with a header comment", () => {
  const moduleNames = new Set(sources.map(({ path }) => moduleOf(path)));
  const wrong = [...moduleNames].flatMap((moduleName) => {
    if (MODULES[moduleName] === undefined) return [`src/${moduleName} is not in the table`];
    if (moduleName === "base/std") return [];
    const entryFile = sources.find(({ path }) => path === `src/${moduleName}/mod.ts`);
    if (entryFile === undefined) return [`src/${moduleName} has no mod.ts`];
    return entryFile.text.startsWith("/**") ? [] : [`src/${moduleName}/mod.ts has no header`];
  });
  assertEquals(wrong, []);
});

Deno.test("only the modules host and daemon, and the code of hb demo, use Deno's API", () => {
  const naming = sources.filter(({ path, code }) => !WITH_IO.test(path) && /\bDeno\./.test(code));
  assertEquals(paths(naming), []);
});

Deno.test("the daemon does not use Deno.Command, whose children inherit real-time priority", () => {
  const interactive = [
    "src/host/process/editor.ts",
    "src/host/process/root_shell.ts",
  ];
  const users = sources.filter(({ path, code }) =>
    moduleOf(path) !== "cli/demo/lab" && code.includes("Deno.Command")
  );
  assertEquals(paths(users), interactive);
});

Deno.test("only hangup.ts listens for SIGHUP, because another listener would miss it under nohup", () => {
  const naming = sources.filter(({ code }) => code.includes('"SIGHUP"'));
  assertEquals(paths(naming), ["src/host/system/hangup.ts"]);
});

Deno.test("tests that use process-wide state run in their own process", () => {
  const shared = /\bDeno\.(env\.(set|delete)|umask|chdir)\(|"\/proc\/self\/(fd|oom_score_adj)"/;
  const unprotected = typescript.filter(({ path, code, imports }) =>
    path.endsWith("_test.ts") && shared.test(code) &&
    !imports.includes("tests/support/own_process.ts")
  );
  assertEquals(paths(unprotected), []);
});

Deno.test("only the source files that escape untrusted text write to the terminal, the log or HTTP clients", () => {
  const borders: readonly (readonly [RegExp, RegExp])[] = [
    // The files of `hb demo` are allowed here because they only forward output that hb has already
    // escaped.
    [
      /\bconsole\.(log|info|warn|error|debug)\(|\bstd(out|err)\.(write|fd)|writeSync\(/,
      /^src\/(cli\/(production_io|demo\/(demo|screen|lab\/\w+))|daemon\/log\/log|host\/system\/libc|(host|daemon)\/\w+\/[a-z_]*file[a-z_]*)\.ts$/,
    ],
    [/\bsendToUnixSocket\(/, /^src\/(daemon\/log\/(systemd|syslog)|host\/net\/socket)\.ts$/],
    [/\bcontext\.(text|json|html|body)\(/, /^src\/views\/status\/http\/app\.ts$/],
  ];
  const wrong = sources.flatMap(({ path, code }) =>
    borders.flatMap(([way, allowed]) => way.test(code) && !allowed.test(path) ? [path] : [])
  );
  assertEquals(wrong, []);
});

Deno.test("pure modules use no system clock, timer, Math.random or async code", () => {
  const impure = sources.filter(({ path, code }) =>
    PURE.test(path) && (AMBIENT.test(code) || /\b(await|async)\b/.test(code))
  );
  assertEquals(paths(impure), []);
});

Deno.test("no file contains a marker for unfinished work", () => {
  const marks = new RegExp(
    ["TO" + "DO", "FIX" + "ME", "X" + "XX"].map((mark) => `\\b${mark}\\b`).join("|"),
  );
  assertEquals(paths(files.filter(({ text }) => marks.test(text))), []);
});

Deno.test("hb run initially imports only the modules that it needs to send its first heartbeat", () => {
  const early = [
    "base",
    "base/std",
    "model",
    "files/paths",
    "engine/wire",
    "cli",
    "host",
    "daemon",
  ];
  const now = reach(["main.ts", "src/cli/run.ts"], ({ eagerImports }) => eagerImports);
  const heavy = [...now].filter((path) =>
    path.startsWith("src/") && !early.includes(moduleOf(path))
  );
  assertEquals([heavy, now.has("src/daemon/core/early_heartbeat.ts")], [[], true]);
});

Deno.test("the daemon imports nothing that reads, lists, matches or hashes a server's files", () => {
  const scanning = /^src\/(daemon\/checks\/scan\/|files\/(?!paths\/)|host\/file\/glob\.ts$)/;
  const within = (start: string): readonly string[] =>
    [...reach([start])].filter((path) => scanning.test(path));
  assertEquals(within("src/daemon/core/run_daemon.ts"), []);
  assertEquals(
    new Set(within("src/daemon/checks/scan/scan.ts")),
    new Set(paths(files).filter((path) => scanning.test(path))),
  );
});

Deno.test("every source file is reached from main.ts", () => {
  const live = reach(["main.ts"]);
  const dead = sources.filter(({ path }) => !live.has(path) && moduleOf(path) !== "base/std");
  assertEquals(paths(dead), []);
});

// Type-only imports count too, because a reader must follow them.
Deno.test("the source has no import cycle", () => {
  assertEquals(importCycles(), []);
});

Deno.test("every export is imported by another source file or by a test", () => {
  const used = usedExports();
  const dead = sources.flatMap((file) => {
    const found = exportsOf(file).filter(({ name }) => !used.has(`${file.path} ${name}`));
    // Allow an exported type that no file imports, if its own file uses it. It may be part of the
    // signature of another export.
    return found.filter(({ name, isType }) =>
      !isType || file.code.split(new RegExp(`\\b${name}\\b`)).length < 3
    ).map(({ name }) => `${file.path}: ${name}`);
  });
  assertEquals(dead, []);
});

Deno.test("no file contains a path or registry of the development machine", () => {
  const own = new RegExp(
    ["/wo" + "rk/", "/ro" + "ot/\\.", "regis" + "try\\.", "jsr\\.i" + "o"].join("|"),
  );
  const offending = files.filter(({ path, text }) => path !== "deno.lock" && own.test(text));
  assertEquals(paths(offending), []);
});

Deno.test("the daemon, the CLI and host I/O cancel timers only through timers.ts", () => {
  const offending = typescript.filter(({ path, text, code }) =>
    /^src\/(daemon|host|cli(?!\/demo))\//.test(path) && path !== "src/host/system/timers.ts" &&
    [...code.matchAll(/\bclear(?:Timeout|Interval)\b/g)].some(([name]) =>
      !new RegExp(`import \\{[^}]*${name}[^}]*\\} from "[^"]*/timers\\.ts"`).test(text)
    )
  );
  assertEquals(paths(offending), []);
});

Deno.test("tests take their random values from the shared seed", () => {
  const unseeded = typescript.filter(({ path, code }) =>
    path.startsWith("tests/") && !MAY_BE_UNSEEDED.includes(path) &&
    (UNSEEDED.test(code) || OWN_SEED.test(code))
  );
  assertEquals(paths(unseeded), []);
});

Deno.test("only the system tests can be skipped", () => {
  const skipping = typescript.filter(({ path, code, imports }) =>
    /^tests\/(unit|contracts|sim)\//.test(path) &&
    (/\bignore[:] (?!\[)|\btest\.ignore\b/.test(code) ||
      imports.some((to) => /^tests\/system\/.*\.ts$/.test(to)))
  );
  assertEquals(paths(skipping), []);
});

Deno.test("importing fast-check configures it with the random seed that all tests share", () => {
  assertEquals(fc.readConfigureGlobal().seed, SEED);
});

const paths = (found: readonly SourceFile[]): readonly string[] => found.map(({ path }) => path);

/**
 * Returns the names that a file declares and exports, and the values that it re-exports by name.
 */
function exportsOf({ path, code, links }: SourceFile): readonly ImportedName[] {
  const declared = code.matchAll(
    /^export (?:async |abstract )*(function|const|class|type|interface) (\w+)/gm,
  );
  return moduleOf(path) === "base/std" ? [] : [
    ...[...declared].map(([, kind = "", name = ""]) => ({
      ...{ original: name, name },
      isType: kind === "type" || kind === "interface",
    })),
    ...links.filter(({ isReexport }) => isReexport)
      .flatMap(({ names }) => names?.filter(({ isType }) => !isType) ?? []),
  ];
}

/**
 * Returns the exports that some file imports, each as the string `FILE NAME`. Importing a
 * re-exported name also counts as a use of the original export.
 */
function usedExports(): ReadonlySet<string> {
  const linksOf = new Map(typescript.map(({ path, links }) => [path, links]));
  const used = new Set<string>();
  const use = (path: string, name: string): void => {
    if (used.has(`${path} ${name}`)) return;
    used.add(`${path} ${name}`);
    for (const { target, names, isReexport } of linksOf.get(path) ?? []) {
      const reexported = names === null ? name : names.find((each) => each.name === name)?.original;
      if (isReexport && reexported !== undefined) use(target, reexported);
    }
  };
  for (const { code, links } of typescript) {
    for (const { target, names, isReexport } of links) {
      if (isReexport) continue;
      const all = names?.map(({ original }) => original) ?? code.match(/\b\w+\b/g) ?? [];
      for (const name of new Set(all)) use(target, name);
    }
  }
  return used;
}

/** All files reached from `starts` by imports. */
function reach(
  starts: readonly string[],
  importsOf: (file: SourceFile) => readonly string[] = ({ imports }) => imports,
): ReadonlySet<string> {
  const byPath = new Map(typescript.map((file) => [file.path, file]));
  const live = new Set<string>();
  const queue = [...starts];
  for (let path = queue.pop(); path !== undefined; path = queue.pop()) {
    if (live.has(path)) continue;
    live.add(path);
    const file = byPath.get(path);
    if (file !== undefined) queue.push(...importsOf(file));
  }
  return live;
}

/** Returns each import cycle (strongly connected component) as a space-separated list of files. */
function importCycles(): readonly string[] {
  const reached = new Map(sources.map(({ path, imports }) => [path, reach(imports)]));
  const found = sources.map(({ path }) =>
    [...reached.get(path) ?? []].filter((other) => reached.get(other)?.has(path)).toSorted()
  );
  return [...new Set(found.filter(({ length }) => length > 0).map((files) => files.join(" ")))];
}

/** The imports between groups of files that form a cycle or lead to one. `group` captures the name. */
function cyclicImports(group: RegExp): readonly string[] {
  let links = sources
    .flatMap(({ path, imports }) =>
      imports.map((to) => [group.exec(path)?.[1], group.exec(to)?.[1]])
    )
    .filter(([from, to]) => from !== undefined && to !== undefined && from !== to);
  // Repeatedly remove the imports of groups that import nothing.
  for (let before = Infinity; links.length < before;) {
    before = links.length;
    links = links.filter(([, to]) => links.some(([from]) => from === to));
  }
  return [...new Set(links.map((link) => link.join(" imports ")))];
}
