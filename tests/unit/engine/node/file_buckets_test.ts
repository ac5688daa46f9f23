/** Tests that nodes name the differing files of a large site in small reports. */
import { assert, assertEquals } from "@std/assert";
import type { ComparedFiles } from "../../../../src/engine/node/mod.ts";
import {
  FileComparison,
  findFileDifferences,
} from "../../../../src/engine/node/readiness/file_comparison.ts";
import {
  asNodeName,
  asResourceId,
  type ClusterKey,
  type FileDigests,
  type Instant,
} from "../../../../src/model/mod.ts";

const KEY: ClusterKey = { id: "1", secret: new Uint8Array(32) };
const resource = asResourceId("nginx");

const pathsOf = (site: number): readonly string[] =>
  ["cert", "chain", "fullchain", "privkey"]
    .map((name) => `/etc/letsencrypt/live/site${site}.example.com/${name}.pem`);
const sites = (count: number): readonly string[] =>
  Array.from({ length: count }, (_, site) => pathsOf(site)).flat();

function filesOf(paths: readonly string[], changed: readonly string[] = []): ComparedFiles {
  const hashes = new Map(paths.map((path) => [path, "old"]));
  for (const path of changed) hashes.set(path, "new");
  return { resource, selection: "", hashes, received: {} };
}

/** Exchanges reports until they settle. Each node's differences are from all earlier nodes. */
function compare(all: readonly ComparedFiles[]) {
  const nodes = all.map(() => new FileComparison());
  const sent = all.map((): readonly FileDigests[] => []);
  const unlisted = all.map(() => false);
  for (const minute of [0, 0, 4, 4, 4, 4, 4, 4]) {
    nodes.forEach((node, at) => {
      const peers = sent.toSpliced(at, 1).flat();
      const result = node.update([all[at]!], peers, KEY, minute * 60_000 as Instant);
      sent[at] = result.files;
      unlisted[at] = result.unlisted.length > 0;
      assert(JSON.stringify(sent[at]).length < 9000);
    });
  }
  const named = sent.map((files, at) => [asNodeName(`n${at}`), files] as const);
  const found = named.map(([name, files], at) =>
    findFileDifferences(name, files, named.slice(0, at))
  );
  return { nodes, sent, unlisted, found, paths: found.map((one) => one.map(({ path }) => path)) };
}

Deno.test("a renewed certificate is named among 2,000, and among 50,000 files", () => {
  for (const count of [3, 33, 2000, 12_500]) {
    const paths = sites(count);
    const result = compare([filesOf(paths), filesOf(paths, pathsOf(2))]);
    assertEquals(result.paths, [[], [...pathsOf(2)]]);
  }
});

Deno.test("each of three nodes has its own difference named, also a missing file", () => {
  const paths = sites(2000);
  const [changed, missing] = [paths[100]!, paths[200]!];
  const { found } = compare([
    filesOf(paths),
    filesOf(paths, [changed]),
    filesOf(paths.filter((path) => path !== missing)),
  ]);
  assertEquals(
    found.map((one) => one.map(({ path, missingOn }) => [path, missingOn])),
    [[], [[changed, null]], [[missing, "n2"]]],
  );
});

Deno.test("of many differences some are named, and none falsely", () => {
  const paths = sites(2000);
  for (const step of [1, 7, 80]) {
    const changed = paths.filter((_, at) => at % step === 0);
    const [, found = []] = compare([filesOf(paths), filesOf(paths, changed)]).paths;
    assert(found.length > 1 && found.at(-1) === null);
    assert(found.slice(0, -1).every((path) => changed.includes(path!)));
  }
});

Deno.test("a node-local file among 2,000 sites is no difference, and hides no equal file", () => {
  const [paths, local] = [sites(2000), "/etc/tls/node.pem"];
  const common = new Set(paths);
  const own = { ...filesOf([...paths, local]), common };
  const result = compare([own, { ...filesOf(paths, [local]), common }]);
  assertEquals([result.paths, result.unlisted], [[[], []], [false, false]]);
  assertEquals(new Set(result.nodes[0]!.equalPaths(own, result.sent[1]!)), common);
  assertEquals(compare([own, { ...filesOf([], paths), common }]).unlisted, [true, true]);
});
