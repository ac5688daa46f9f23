/** Reads cluster.toml and the keys file. */
import {
  checkConfigAgainstHost,
  type ConfigParseResult,
  type ConfigProblem,
  formatConfigProblem,
  parseConfig,
  parseKeysFile,
  reasonToRefuseLiveConfigChange,
} from "../../config/mod.ts";
import { ok, refuse, type Result } from "../../base/mod.ts";
import {
  asNodeName,
  type ClusterConfig,
  type ClusterKeys,
  type NodeName,
} from "../../model/mod.ts";
import { readPreviousDaemonState } from "../state/state.ts";
import { type DaemonOptions, daemonPathsOf, mayHostStillRunResources } from "./paths.ts";
import { type FileFingerprint, fileFingerprintOf } from "../../host/file/stat.ts";
import { collectHostFacts, hostname } from "../../host/facts/host.ts";
import { readText } from "../../host/file/text_file.ts";

export interface LoadedConfigAndKeys {
  readonly config: ClusterConfig;
  /** The text of cluster.toml. */
  readonly text: string;
  readonly keys: ClusterKeys;
  /** This node's name. */
  readonly self: NodeName;
  /** Non-fatal problems, one per line, in the style of compiler diagnostics. */
  readonly warnings: readonly string[];
  /**
   * The file metadata of cluster.toml and the keys file, taken before they were read. It is used to
   * detect later changes to these files.
   */
  readonly marks: ConfigAndKeysFileFingerprints;
  /** True if cluster.toml is unusable, and `text` is the saved configuration instead. */
  readonly isFallback: boolean;
}

export interface ConfigAndKeysFileFingerprints {
  readonly config: FileFingerprint;
  readonly keys: FileFingerprint;
}

/**
 * Reads cluster.toml and the keys file. On failure, returns one line for each error.
 *
 * `when` determines how a problem with this host, such as a missing interface, is treated. At
 * startup it is only a warning, because a node with a failed network interface must still start. At
 * a reload it is an error, and the old configuration stays active.
 */
export async function readConfigAndKeys(
  path: string,
  node: string | undefined,
  when: "start" | "reload",
): Promise<Result<LoadedConfigAndKeys, readonly string[]>> {
  const mark = fileFingerprintOf(path);
  const text = await readText(path);
  if (!text.ok) return refuse([`Cannot read ${path}: ${text.problem}`]);
  return await clusterFilesOf(text.value, mark, path, node, when);
}

/**
 * Reads cluster.toml and the keys file when the daemon starts.
 *
 * If resources may still be running, the daemon must start in order to manage them. In that case it
 * falls back to the last accepted configuration if cluster.toml is unusable. The file is unusable
 * if it is invalid, or has a change that a running cluster cannot apply.
 */
export async function readConfigAndKeysAtStartup(
  options: DaemonOptions,
): Promise<Result<LoadedConfigAndKeys, readonly string[]>> {
  const { config: path, node } = options;
  const paths = daemonPathsOf(options);
  const files = await readConfigAndKeys(path, node, "start");
  if (!mayHostStillRunResources(paths)) return files;
  const { configText } = await readPreviousDaemonState(paths.state, paths.copies);
  if (configText === null || (files.ok && files.value.text === configText)) return files;
  const saved = await clusterFilesOf(configText, null, path, node, "start");
  if (!saved.ok) return files;
  const conflict = files.ok
    ? reasonToRefuseLiveConfigChange(saved.value.config, files.value.config)
    : null;
  if (files.ok && conflict === null) return files;
  const problems = files.ok ? [`${path}: ${conflict}`] : files.problem;
  const notice = `Configuration file refused: ${path} has errors, so hb starts from the saved ` +
    "configuration. Fix the errors above, run hb check, then: systemctl reload hb";
  const warnings = [...problems, notice, ...saved.value.warnings];
  return ok({ ...saved.value, warnings, isFallback: true });
}

/**
 * Parses `text` as cluster.toml, checks it against this host and reads the keys file.
 * @param mark the metadata of the file that `text` came from, for detecting later changes.
 * @param label the file name that error messages give for `text`.
 */
async function clusterFilesOf(
  text: string,
  mark: FileFingerprint,
  path: string,
  node: string | undefined,
  when: "start" | "reload" | "activation",
  label: string = path,
): Promise<Result<LoadedConfigAndKeys, readonly string[]>> {
  const parsed = parseConfig(text, path);
  if (parsed.config === null) return refuse(errorsOf(parsed.problems, label));
  const self = asNodeName(node ?? hostname());
  const found = checkConfigAgainstHost(
    parsed,
    self,
    collectHostFacts(parsed.config.keysFile),
    path,
    { omitsAdvice: true, toleratesBadTls: () => when !== "reload" },
  );
  const fatal = when === "start" ? fatalHostProblems(parsed, parsed.config, self, path) : found;
  const problems = [...parsed.problems, ...found];
  if (fatal.some(isError)) return refuse(errorsOf(problems, label));
  const keysMark = fileFingerprintOf(parsed.config.keysFile);
  const keys = await readKeys(parsed.config.keysFile);
  if (!keys.ok) return refuse([...errorsOf(problems, label), ...keys.problem]);
  const marks = { config: mark, keys: keysMark };
  const { config } = parsed;
  return ok({
    config,
    text,
    keys: keys.value,
    self,
    warnings: problems.map(formatConfigProblem),
    marks,
    isFallback: false,
  });
}

const isError = ({ severity }: ConfigProblem): boolean => severity === "error";

/** Formats only the errors, so that warnings do not obscure why the file was rejected. */
const errorsOf = (problems: readonly ConfigProblem[], file: string): readonly string[] =>
  problems.filter(isError).map((problem) => formatConfigProblem({ ...problem, file }));

/**
 * Checks `text` as a reload would check cluster.toml, and reads the keys file.
 * @param when "activation" if the cluster has already committed `text`.
 */
export async function loadConfigText(
  text: string,
  { config: path, node }: Pick<DaemonOptions, "config" | "node">,
  when: "reload" | "activation" = "reload",
): Promise<Result<LoadedConfigAndKeys, string>> {
  // The line numbers are those of `text`, so the errors must not name the installed file.
  const files = await clusterFilesOf(text, null, path, node, when, "new cluster.toml");
  return files.ok ? files : refuse(files.problem.join("; "));
}

/**
 * Returns the problems that prevent a start: this node is not in the configuration, or has no
 * usable keys.
 */
function fatalHostProblems(
  parsed: ConfigParseResult,
  config: ClusterConfig,
  self: NodeName,
  path: string,
): readonly ConfigProblem[] {
  const bare = {
    ...parsed,
    config: { ...config, links: [], resources: [], status: {}, arbiter: null },
  };
  return checkConfigAgainstHost(bare, self, collectHostFacts(config.keysFile), path, {
    omitsAdvice: true,
  });
}

async function readKeys(path: string): Promise<Result<ClusterKeys, readonly string[]>> {
  const text = await readText(path);
  if (!text.ok) return refuse([`Cannot read ${path}: ${text.problem}`]);
  const { keys, problems } = parseKeysFile(text.value, path);
  return keys === null ? refuse(problems.map(formatConfigProblem)) : ok(keys);
}
