/** Chooses `compare` and `compare_exclude` for a known service, and reports the files that differ. */
import { isWithin, ok, refuse, type Result, shellCommand } from "../../base/mod.ts";
import { pathsIn, readFileList } from "../../daemon/mod.ts";
import { type FileSelection, hashFiles } from "../../host/mod.ts";
import type { ResourceConfig } from "../../model/mod.ts";
import { isGenerated, mayBeGenerated } from "../deploy/generated.ts";
import { fileListOn } from "../deploy/survey.ts";
import { listensOn } from "../deploy/verdict.ts";
import { runAllOrAbort } from "../ssh/failure.ts";
import type { RootShellHost } from "../ssh/host.ts";
import { readAddresses } from "../ssh/addresses.ts";

/** The number of files that one warning names. */
const LISTED = 10;

interface Difference {
  readonly path: string;
  /** True if a node lacks the file. */
  readonly isMissing: boolean;
}

interface Configuration {
  readonly test: readonly string[];
  readonly paths: readonly string[];
  readonly perHost: readonly string[];
}

/** Lists the configuration and the files that it names. */
export async function chooseComparedPaths(
  hosts: readonly RootShellHost[],
  { test, paths: roots, perHost }: Configuration,
  warn: (text: string) => void,
): Promise<Record<"compare" | "compareExclude", readonly string[]>> {
  const resource = { preflight: test, compare: roots, compareExclude: perHost };
  const lists = await runAllOrAbort(
    hosts,
    (host) => readFileList(host, resource, () => Promise.resolve([])),
  );
  const generated = await findGenerated(hosts, lists.flatMap((list) => pathsIn(list, "named")));
  const outside = lists.flatMap(({ files }) => files)
    .filter(({ path, place, certificate = path }) =>
      place === "named" && !generated.has(certificate)
    )
    .map(({ path }) => path);
  const candidates = [...new Set([...roots, ...outside])].filter((path, _, all) =>
    !all.some((root) => root !== path && isWithin(path, root))
  );
  const paths = await existingOf(hosts, candidates);
  const found = paths.length === 0
    ? refuse(`no node has ${candidates.join(" or ")}`)
    : await findDifferences(hosts, { paths, exclude: perHost, mounts: [] });
  if (!found.ok) {
    warn(`no compare, because ${found.problem}`);
    return { compare: [], compareExclude: [] };
  }
  const local: string[] = [];
  for (const { path, isMissing } of found.value) {
    if (!isMissing && await isLocalEverywhere(hosts, path)) local.push(path);
  }
  if (local.length > 0) {
    warn(
      `local files: ${local.join(", ")}. They listen on each node's own address, so hb neither ` +
        "compares nor deploys them. Edit them on every node",
    );
  }
  const patterns = local.map((path) => path.replaceAll(/[\\*?[]/g, "\\$&"));
  return { compare: paths, compareExclude: [...perHost, ...patterns] };
}

/** The certificates that each host has generated for itself, or has yet to. They may differ. */
async function findGenerated(
  hosts: readonly RootShellHost[],
  paths: readonly string[],
): Promise<ReadonlySet<string>> {
  const generated = new Set(paths.filter(mayBeGenerated));
  for (const path of generated) {
    const texts = await runAllOrAbort(hosts, (host) => host.read(path));
    if (texts.some((text) => text !== null && !isGenerated(path, text))) generated.delete(path);
  }
  return generated;
}

/**
 * Omits the paths that no node has, such as another distribution's directory or HAProxy's optional
 * key. The status would warn of those permanently.
 */
async function existingOf(
  hosts: readonly RootShellHost[],
  paths: readonly string[],
): Promise<readonly string[]> {
  const script = `for compared in ${shellCommand(paths)}; do
  [ -e "$compared" ] || printf '%s\\0' "$compared"
done`;
  const absent = await runAllOrAbort(
    hosts,
    async (host) => (await host.run(script)).split("\0"),
  );
  return paths.filter((path) => !absent.every((some) => some.includes(path)));
}

/** Returns the last lines of a set-up: the files that differ, and the command that copies them. */
export async function adviseOnDifferences(
  hosts: readonly RootShellHost[],
  resources: readonly ResourceConfig[],
): Promise<readonly string[]> {
  const lines: string[] = [];
  for (const resource of resources) {
    const { id, compare: paths, compareExclude: exclude = [] } = resource;
    if (paths === undefined || hosts[0] === undefined) continue;
    const found = await findDifferences(hosts, { paths, exclude, mounts: [] });
    if (!found.ok) lines.push(`Warning: files not compared: ${found.problem}`);
    if (!found.ok || found.value.length === 0) continue;
    const { isUnused } = await fileListOn(hosts[0], resource);
    const differences = found.value.filter(({ path }) => !isUnused(path));
    if (differences.length > 0) {
      const removal = differences.some(({ isMissing }) => isMissing) ? " --delete" : "";
      lines.push(
        `Warning: ${describe(differences)}. ${id} may behave differently after a failover.`,
        "If a file must differ, add it to compare_exclude first (hb config edit).",
        `On the node with the correct files, run: hb deploy ${id} --force${removal}`,
      );
    }
  }
  return lines;
}

/** False if hb cannot read the files, or knows none. */
export async function haveEqualFiles(
  hosts: readonly RootShellHost[],
  candidates: readonly string[],
): Promise<boolean> {
  const paths = candidates.length === 0 ? [] : await existingOf(hosts, candidates);
  if (paths.length === 0) return false;
  const found = await findDifferences(hosts, { paths, exclude: [], mounts: [] });
  return found.ok && found.value.length === 0;
}

function describe(differences: readonly Difference[]): string {
  const paths = differences.slice(0, LISTED).map(({ path }) => path).join(", ");
  const more = differences.length - LISTED;
  return `files differ between the nodes: ${paths}${more > 0 ? ` and ${more} more` : ""}`;
}

async function findDifferences(
  hosts: readonly RootShellHost[],
  selection: FileSelection,
): Promise<Result<readonly Difference[], string>> {
  const listings: ReadonlyMap<string, string>[] = [];
  for (const { name, runUtility } of hosts) {
    const found = await hashFiles(selection, runUtility);
    if (!found.ok) {
      return refuse(`hb cannot read ${selection.paths.join(", ")} on ${name}: ${found.problem}`);
    }
    listings.push(found.value.hashes);
  }
  const paths = [...new Set(listings.flatMap((one) => [...one.keys()]))].sort();
  return ok(paths.flatMap((path) => {
    const hashes = new Set(listings.map((one) => one.get(path)));
    return hashes.size > 1 ? [{ path, isMissing: hashes.has(undefined) }] : [];
  }));
}

/**
 * True if each node's version of the file listens on that node's address, and on no other node's.
 * If only some versions do, the others may be the packaged file, which an exclusion would hide.
 */
async function isLocalEverywhere(hosts: readonly RootShellHost[], path: string): Promise<boolean> {
  const nodes = await runAllOrAbort(hosts, async (host) => ({
    text: await host.read(path) ?? "",
    addresses: (await readAddresses(host)).map(({ address }) => address),
  }));
  return nodes.every((node) =>
    nodes.every((other) => listensOn(node.text, other.addresses) === (other === node))
  );
}
