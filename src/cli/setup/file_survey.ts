/** Compares a service's files between the hosts of a set-up, with the daemon's list and limits. */
import { ok, refuse, type Result, shellCommand } from "../../base/mod.ts";
import {
  batchesOf,
  type FileList,
  type FileSelection,
  hashFiles,
  isGenerated,
  mayBeGenerated,
  pathsIn,
  readFileList,
} from "../../files/mod.ts";
import type { ResourceConfig } from "../../model/mod.ts";
import { runAllOrAbort } from "../ssh/failure.ts";
import { type RootShellHost, SSH_FAILED } from "../ssh/host.ts";

export const EXISTS = '[ -e "$compared" ]';

export interface Difference {
  readonly path: string;
  /** True if a node lacks the file. */
  readonly isMissing: boolean;
}

export interface FileSurvey {
  /** The paths outside `compare` that the configuration names, and that must be equal. */
  readonly named: readonly string[];
  /** It omits the leftovers that the server does not load. */
  readonly differences: readonly Difference[];
  /** The reason why some files are not compared, or null. */
  readonly gap: string | null;
}

type Resource = Pick<ResourceConfig, "preflight" | "compare" | "compareExclude">;
type StartCommand = (host: RootShellHost) => Promise<readonly string[]>;

/**
 * A limit leaves a gap, but a lost connection aborts.
 * @param mounts as in `FileSelection`.
 * @param adopted the named files that must be equal. Without it, all must.
 */
export async function surveyFiles(
  hosts: readonly RootShellHost[],
  resource: Resource,
  startCommand: StartCommand,
  mounts: readonly string[] = [],
  adopted?: ReadonlySet<string>,
): Promise<FileSurvey> {
  const { compare = [], compareExclude: exclude = [] } = resource;
  const results = await runAllOrAbort(hosts, (host) => listFiles(host, resource, startCommand));
  const lists = results.flatMap((one) => one.ok ? [one.value] : []);
  const named = (await findCommon(hosts, lists)).filter((path) => adopted?.has(path) ?? true);
  const found = [
    await findDifferences(hosts, { paths: compare, exclude, mounts }),
    await findDifferences(hosts, { paths: named, exclude, mounts }),
  ];
  // A named directory may contain a compared one.
  const byPath = new Map(
    found.flatMap((one) => one.ok ? one.value : []).map((one) => [one.path, one]),
  );
  return {
    named,
    differences: [...byPath.values()].filter(({ path }) => !lists[0]?.isUnused(path)),
    gap: [...found, ...results].flatMap((one) => one.ok ? [] : one.problem)[0] ?? null,
  };
}

class LimitError extends Error {}

function listFiles(
  host: RootShellHost,
  resource: Resource,
  startCommand: StartCommand,
): Promise<Result<FileList, string>> {
  const shell: Parameters<typeof readFileList>[0] = {
    run: (script) => host.run(script),
    succeeds: (script) => host.succeeds(script),
    read: (path) => host.read(path),
    fail: (problem) => {
      throw new LimitError(problem);
    },
  };
  return readFileList(shell, resource, () => startCommand(host)).then(ok, (error) => {
    if (error instanceof LimitError) return refuse(`on ${host.name}, ${error.message}`);
    throw error;
  });
}

/** Omits a certificate that each host has generated for itself, or has yet to, and its key. */
async function findCommon(
  hosts: readonly RootShellHost[],
  lists: readonly FileList[],
): Promise<readonly string[]> {
  const generated = new Set(lists.flatMap((list) => pathsIn(list, "named")).filter(mayBeGenerated));
  for (const path of generated) {
    const texts = await runAllOrAbort(hosts, (host) => host.read(path));
    if (texts.some((text) => text !== null && !isGenerated(path, text))) generated.delete(path);
  }
  const files = lists.flatMap(({ files }) => files).filter(({ path, place, certificate = path }) =>
    place === "named" && !generated.has(certificate)
  );
  return await selectOnAny(hosts, [...new Set(files.map(({ path }) => path))], EXISTS);
}

/** Returns the paths for which a shell test of `$compared` succeeds on at least one host. */
export async function selectOnAny(
  hosts: readonly RootShellHost[],
  paths: readonly string[],
  test: string,
): Promise<readonly string[]> {
  const rejected = await runAllOrAbort(hosts, async (host) => {
    let output = "";
    for (const batch of batchesOf(paths)) {
      output += await host.run(
        `for compared in ${shellCommand(batch)}; do ${test} || printf '%s\\0' "$compared"; done`,
      );
    }
    return new Set(output.split("\0"));
  });
  return paths.filter((path) => rejected.some((some) => !some.has(path)));
}

export async function findDifferences(
  hosts: readonly RootShellHost[],
  selection: FileSelection,
): Promise<Result<readonly Difference[], string>> {
  if (selection.paths.length === 0) return ok([]);
  const results = await runAllOrAbort(hosts, async (host) => {
    const found = await hashFiles(selection, async (argv) => {
      const result = await host.runUtility(argv);
      if (result.status === SSH_FAILED) host.fail(`the connection failed: ${result.output}`);
      return result;
    });
    return found.ok ? found : refuse(`on ${host.name}, ${found.problem}`);
  });
  const failure = results.find((one) => !one.ok);
  if (failure !== undefined) return failure;
  const listings = results.flatMap((one) => one.ok ? [one.value.hashes] : []);
  const paths = [...new Set(listings.flatMap((one) => [...one.keys()]))].sort();
  return ok(paths.flatMap((path) => {
    const hashes = new Set(listings.map((one) => one.get(path)));
    return hashes.size > 1 ? [{ path, isMissing: hashes.has(undefined) }] : [];
  }));
}
