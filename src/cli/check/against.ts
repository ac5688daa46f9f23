/**
 * `hb check --against`: shows which changes a reload can apply safely, and which need other steps
 * first.
 */
import { canReloadDefinition } from "../../engine/executor/mod.ts";
import {
  type ConfigDifference,
  diffConfigs,
  FAILURE_SCENARIO_DESCRIPTIONS,
  summarizeGuarantee,
} from "../../config/mod.ts";
import { ok, refuse, type Result, type TextLines } from "../../base/mod.ts";
import {
  asResourceId,
  type ClusterConfig,
  findRenames,
  type NodeName,
  stripInstanceSuffix,
} from "../../model/mod.ts";
import type { NodeView } from "../../engine/node/mod.ts";
import { initialScheduleInput } from "../../engine/scheduler/mod.ts";
import {
  buildSimulationResultJson,
  plannerInputAfterConfigChange,
  simulateHbCluster,
} from "../../views/simulation/mod.ts";
import type { StatusDocument } from "../../views/status/mod.ts";
import { clusterStateFromStatus } from "../inspect/cluster_source.ts";
import type { ParsedArgs } from "../command.ts";
import {
  fetchActiveConfig,
  type ParsedConfigText,
  readAndParseConfigFile,
} from "../config_file.ts";
import { type CommandFailure, fetchDaemonStatus, printCommandFailure } from "../daemon_client.ts";
import { ExitCode } from "../exit_code.ts";
import type { CliIo } from "../io.ts";
import { describeUpgradeLosses } from "./upgrade.ts";

export const AGAINST_ACTIVE_CONFIG_OPTION_VALUE = "running";

/** The configuration that the checked file is compared with. */
interface Baseline {
  readonly name: string;
  readonly config: ClusterConfig;
  /**
   * The status of the cluster that runs this configuration. If null, all nodes are assumed to be
   * online.
   */
  readonly document: StatusDocument | null;
}

/**
 * Prints how `config` differs from the configuration that --against names. Returns `ExitCode.done`
 * if a reload can apply all changes safely.
 */
export async function checkConfigChangeSafety(
  config: ClusterConfig,
  against: string,
  given: ParsedArgs,
  io: CliIo,
  withoutQuorum = false,
  known?: ParsedConfigText,
): Promise<ExitCode> {
  const other = await readBaseline(against, given, io, known);
  if (!other.ok) return printCommandFailure(other.problem, io);
  return compareWith(other.value, config, io, withoutQuorum);
}

function compareWith(
  baseline: Baseline,
  config: ClusterConfig,
  io: CliIo,
  withoutQuorum: boolean,
): ExitCode {
  const { name, config: before, document } = baseline;
  const difference = diffConfigs(before, config);
  const notStopped = difference.removed.filter((node) => !isStopped(node, document));
  const needsOrder = orderLines(difference.problem, withoutQuorum ? [] : notStopped);
  const sections: readonly (readonly [string, readonly string[]])[] = [
    [
      "Pending change, which this file replaces unless all nodes load that change first:",
      document?.snapshot.config.next?.changes ?? [],
    ],
    ["Applied cluster-wide after all nodes have reloaded, without downtime:", [
      ...difference.added.map(addedLine),
      ...difference.removed.filter((node) => isStopped(node, document)).map((node) =>
        `${node} is removed: hb is already stopped on it`
      ),
      ...difference.together,
    ]],
    [
      "Applied without quorum:",
      (withoutQuorum ? notStopped : []).map((node) =>
        `${node} is removed: it must stay powered off and requires hb fence confirm ${node}`
      ),
    ],
    ["Applied on each node as soon as it reloads:", difference.atOnce],
    [
      document === null
        ? "Resource actions, assuming that all nodes are online and healthy:"
        : "Resource actions, based on the current cluster state:",
      resourceLines(baseline, config, difference, io.wallClock()),
    ],
    ["Weaker guarantees:", difference.weaker.flatMap(weakerLines)],
    ["NOT safe to apply with a reload alone:", needsOrder],
  ];
  const same = document !== null
    ? "All active settings keep their values; only comments or formatting can differ."
    : `No difference from ${name}.`;
  const filled = sections.filter(([, lines]) => lines.length > 0);
  io.print([
    filled.length === 0 ? same : `Compared with ${name}:`,
    ...filled.flatMap(([title, lines]) => [`  ${title}`, ...lines.map((line) => `    ${line}`)]),
  ]);
  return needsOrder.length === 0 ? ExitCode.done : ExitCode.otherOrder;
}

/** Like `checkConfigChangeSafety`, but this executable may be newer than the daemon. */
export async function checkReloadSafety(
  config: ClusterConfig,
  against: string,
  given: ParsedArgs,
  io: CliIo,
): Promise<ExitCode> {
  const other = await readBaseline(against, given, io, undefined);
  if (!other.ok) return printCommandFailure(other.problem, io);
  const { config: active, document } = other.value;
  const compared = compareWith(other.value, config, io, false);
  const losses = document === null ? [] : describeUpgradeLosses(document, active, config);
  losses.forEach((line) => io.print(line));
  return losses.length === 0 ? compared : ExitCode.otherOrder;
}

async function readBaseline(
  against: string,
  given: ParsedArgs,
  io: CliIo,
  known: ParsedConfigText | undefined,
): Promise<Result<Baseline, CommandFailure<TextLines>>> {
  if (against !== AGAINST_ACTIVE_CONFIG_OPTION_VALUE) {
    const config = await readAndParseConfigFile(against, io);
    return config.ok ? ok({ name: against, config: config.value, document: null }) : config;
  }
  const active = await fetchActiveConfig(given, io, known);
  if (!active.ok) return active;
  const document = await fetchDaemonStatus(given, io);
  if (!document.ok) return document;
  const config = active.value;
  if (config === null) {
    const why = "this version of hb cannot parse it; use --against FILE instead";
    return refuse({
      text: `Cannot compare with the active configuration: ${why}`,
      code: ExitCode.couldNot,
    });
  }
  return ok({ name: "the active configuration", config, document: document.value });
}

const addedLine = (node: NodeName): string =>
  `${node} is added: start hb on it at any time; it joins after the other nodes have reloaded`;

/**
 * Returns one message for each configuration change that is unsafe to apply by reloading the nodes
 * one at a time.
 */
function orderLines(problem: string | null, notStopped: readonly NodeName[]): readonly string[] {
  return [
    ...problem === null ? [] : [problem],
    ...notStopped.map((node) =>
      `${node} is removed: run systemctl stop hb on ${node} first, then reload the other nodes`
    ),
  ];
}

/**
 * Returns true if the node shut down cleanly, or if a fence device or an administrator confirmed
 * that it is off.
 */
export const isNodeKnownStopped = ({ because, state, stopEvidence }: NodeView): boolean =>
  because === "left" || (because !== "heard" && state === "offline" && stopEvidence === "fenced");

const isStopped = (node: NodeName, document: StatusDocument | null): boolean =>
  document?.snapshot.nodes.some((view) => view.name === node && isNodeKnownStopped(view)) ?? false;

/** Simulates the change, and returns one line for each resource that it affects. */
function resourceLines(
  { config: before, document }: Baseline,
  after: ClusterConfig,
  { redefined }: ConfigDifference,
  now: number,
): readonly string[] {
  const isRedefined = (resource: string) =>
    redefined.has(asResourceId(stripInstanceSuffix(resource)));
  const renamed = new Map(
    findRenames(before.resources, after.resources).filter(({ isEdited }) => !isEdited)
      .map(({ from, to }) => [from.id, to.id]),
  );
  const changed = plannerInputAfterConfigChange(
    initialScheduleInput(clusterStateFromStatus(before, document, now)),
    initialScheduleInput(clusterStateFromStatus(after, document, now)),
    (resource) => isRedefined(resource) ? changeOf(resource, before, after) : null,
    renamed,
  );
  const { resources } = buildSimulationResultJson(simulateHbCluster(changed));
  const renames = [...renamed].map(([from, to]) =>
    `${from}: rename to ${to}; restart only if the agent does not find it under the new name`
  );
  const changes = resources.flatMap(({ id, change, because, before, after }) => {
    if (change === null) return [];
    const from = before.nodes.join(" ");
    const to = after.nodes.join(" ");
    const where = from === to || to === "" ? from : from === "" ? to : `${from} -> ${to}`;
    const reload = change === "Restart" && isRedefined(id)
      ? ", or reload if the agent supports it"
      : "";
    const isEvident = because === null || change === "Start" || change === "Reload";
    const why = isEvident ? "" : ` (${because})`;
    return [`${id}: ${change.toLowerCase()} ${where}${reload}${why}`];
  });
  return [...renames, ...changes];
}

/**
 * Decides whether a resource must be reloaded or restarted after its definition changed. The
 * decision does not use the agent's meta-data.
 */
function changeOf(
  resource: string,
  before: ClusterConfig,
  after: ClusterConfig,
): "reload" | "restart" {
  const [old, wanted] = [before, after].map(({ resources }) =>
    resources.find(({ id }) => id === asResourceId(stripInstanceSuffix(resource)))
  );
  return old && wanted && canReloadDefinition(old, wanted, new Map()) ? "reload" : "restart";
}

function weakerLines({ before, after }: ConfigDifference["weaker"][number]): readonly string[] {
  const describe = (promise: typeof after) =>
    `${summarizeGuarantee(promise)}${promise.provided === null ? "" : `, if ${promise.provided}`}`;
  return [
    `${FAILURE_SCENARIO_DESCRIPTIONS[after.fault]}: ${describe(before)} -> ${describe(after)}`,
    `    because ${after.because}`,
  ];
}
