/** Checks each `[[fence]]` device: its targets, the nodes that may use it, and its parameters. */
import { formatSpellingSuggestion } from "../../base/mod.ts";
import {
  type ClusterConfig,
  describeWrongNodeFencingRisk,
  type FenceAgentRef,
  findWrongNodeFencingRisks,
  formatMillis,
} from "../../model/mod.ts";
import { fencePlugsByTargetNode } from "../build/fencing.ts";
import {
  type ConfigValidationContext,
  type ConfigValidationRule,
  definedEntriesWithIndex,
} from "./checking.ts";
import { type ParsedFenceDeviceTable, RESERVED_FENCE_PARAMS } from "../schema/fence_schema.ts";
import { equivalentConfigKeyHint } from "../schema/foreign_names.ts";
import type { TomlPath } from "../toml/tree.ts";
import { checkUnfencing } from "./unfencing.ts";

export const checkFencing: ConfigValidationRule = (checking) => {
  for (const { index, value: device } of definedEntriesWithIndex(checking.draft.fence)) {
    const path = ["fence", index];
    checkTargets(checking, path, device);
    checkFrom(checking, path, device);
    checkDelays(checking, path, device);
    checkAgent(checking, path, device);
    checkParams(checking, path, device);
    checkUnfencing(checking, path, device);
  }
  checkCoverage(checking);
};

function checkTargets(
  checking: ConfigValidationContext,
  path: TomlPath,
  { nodes }: ParsedFenceDeviceTable,
): void {
  const here = [...path, "nodes"];
  if (!nodes) return;
  const names = nodes.kind === "names" ? nodes.names : Object.keys(nodes.plugs);
  if (names.length === 0) {
    checking.error(
      here,
      "Cannot use nodes: it is empty; list at least one node, or omit the key if the " +
        "device can fence all nodes",
    );
  }
  names.forEach((name, position) => {
    const key = nodes.kind === "names" ? position : name ?? "";
    refuseUnknownNode(checking, [...here, key], "fence", name);
  });
  checking.refuseRepeated(here, "fence node", names);
}

function checkFrom(
  checking: ConfigValidationContext,
  path: TomlPath,
  device: ParsedFenceDeviceTable,
): void {
  const { from, agent, name } = device;
  const here = [...path, "from"];
  if (!from) return;
  for (const { index, value: node } of definedEntriesWithIndex(from)) {
    refuseUnknownNode(checking, [...here, index], "fence from", node);
  }
  checking.refuseRepeated(here, "fence from node", from);
  if (runsNoAgent(agent) || from.includes(undefined)) return;
  const selfFencingOnly = targetNames(checking, device).find((node) =>
    from.every((by) => by === node)
  );
  if (selfFencingOnly === undefined) return;
  checking.error(
    here,
    `Cannot fence ${selfFencingOnly} with ${name ?? "this device"}: ` +
      (from.length === 0
        ? "no node may use the device"
        : `only ${selfFencingOnly} itself may use the device`) +
      '; add another node to "from", or omit that key',
  );
}

/** Returns true for manual and watchdog fencing, which run no agent. */
const runsNoAgent = (agent: ParsedFenceDeviceTable["agent"]): boolean =>
  agent?.kind === "manual" || agent?.kind === "watchdog";

/** Returns the nodes that the device can fence. The list is empty if its `nodes` key is invalid. */
const targetNames = (
  checking: ConfigValidationContext,
  device: ParsedFenceDeviceTable,
): readonly string[] =>
  device.nodes === undefined
    ? []
    : Object.keys(fencePlugsByTargetNode(device, checking.directory.nodes));

function refuseUnknownNode(
  checking: ConfigValidationContext,
  path: TomlPath,
  verb: string,
  name: string | undefined,
): void {
  const why = name === undefined ? null : checking.directory.explainUnknownNode(name);
  if (why !== null) checking.error(path, `Cannot ${verb} node "${name}": ${why}`);
}

function checkDelays(
  checking: ConfigValidationContext,
  path: TomlPath,
  device: ParsedFenceDeviceTable,
): void {
  const { delay } = device;
  if (typeof delay !== "object" || device.nodes === undefined) return;
  const targets = targetNames(checking, device);
  for (const node of Object.keys(delay).filter((each) => !targets.includes(each))) {
    checking.error(
      [...path, "delay", node],
      `Cannot delay fencing of "${node}": this device fences only ${targets.join(", ")}` +
        formatSpellingSuggestion(node, targets),
    );
  }
}

function checkAgent(
  checking: ConfigValidationContext,
  path: TomlPath,
  device: ParsedFenceDeviceTable,
): void {
  const { agent, command, verify, monitor } = device;
  if (agent === undefined) return;
  const isCommand = agent.kind === "command";
  if (isCommand && !command?.length && command !== undefined) {
    checking.error(
      [...path, command === null ? "agent" : "command"],
      'Cannot use agent = "command": command is missing; add command = ' +
        '["/usr/local/sbin/power"]',
    );
  }
  const [program] = command ?? [];
  if (isCommand && program?.includes("/") && !program.startsWith("/")) {
    checking.error(
      [...path, "command", 0],
      `Cannot use command "${program}": it must be an absolute path or a program name ` +
        "without a directory",
    );
  }
  if (!isCommand && command) {
    checking.error(
      [...path, "command"],
      'Cannot use command: this key requires agent = "command"; remove it or change the agent',
    );
  }
  if (verify && agent.kind !== "fence" && !isCommand) {
    checking.error(
      [...path, "verify"],
      `Cannot use verify = true: ${
        AGENT_KIND_LABELS[agent.kind]
      } cannot report a node's power state; ` +
        "remove verify",
    );
  }
  if (monitor && runsNoAgent(agent)) {
    checking.error(
      [...path, "monitor"],
      `Cannot use monitor = "${formatMillis(monitor)}": ${
        AGENT_KIND_LABELS[agent.kind]
      } cannot be ` +
        "monitored; remove monitor",
    );
  }
  const reason = agent.kind === "watchdog" ? explainWatchdog(checking) : null;
  if (reason !== null) {
    checking.error([...path, "agent"], `Cannot use agent = "watchdog": ${reason}`);
  }
}

/**
 * Returns the reason why watchdog fencing cannot work with this configuration, or null if it can.
 * It works only if a partitioned node stops feeding its watchdog.
 */
function explainWatchdog(
  { draft: { watchdog, node, arbiter, cluster } }: ConfigValidationContext,
): string | null {
  if (watchdog === null) return "no watchdog is configured; add [watchdog]";
  if (arbiter === null && node?.length === 2 && node.every((each) => each?.votes === 1)) {
    return "in a two-node cluster, a partitioned node keeps running and feeds its watchdog; add " +
      "an [arbiter] or a third node with witness = true, or use another agent";
  }
  const policy = cluster?.no_quorum;
  return policy === "ignore" || policy === "freeze"
    ? `with no_quorum = "${policy}", a partitioned node keeps running and feeds its ` +
      'watchdog; set no_quorum = "stop", or use another agent'
    : null;
}

const AGENT_KIND_LABELS: Readonly<Record<FenceAgentRef["kind"], string>> = {
  fence: "a fence agent",
  stonith: "a cluster-glue plugin",
  command: "a command",
  manual: "manual fencing",
  watchdog: "watchdog fencing",
};

function checkParams(
  checking: ConfigValidationContext,
  path: TomlPath,
  { agent, params }: ParsedFenceDeviceTable,
): void {
  if (agent === undefined || params === undefined) return;
  for (const [name, value] of Object.entries(params)) {
    const here = [...path, "params", name];
    if (runsNoAgent(agent)) {
      checking.error(
        here,
        `Cannot use params.${name}: ${AGENT_KIND_LABELS[agent.kind]} has no parameters; remove it`,
      );
    } else if (name.startsWith("pcmk_")) {
      checking.error(
        here,
        `Cannot use params.${name}: it is a Pacemaker option, not an agent parameter` +
          (equivalentConfigKeyHint(name) ?? "; remove it"),
      );
    } else if (agent.kind === "fence" && RESERVED_FENCE_PARAMS.includes(name)) {
      checking.error(
        here,
        `Cannot use params.${name}: hb sets this parameter for each target; ` +
          (name === "action"
            ? "set action in [[fence]], outside params"
            : 'write nodes = { NODE = "…" }'),
      );
    } else if (agent.kind === "fence" && value !== undefined && /[\r\n]/.test(value)) {
      checking.error(
        here,
        `Cannot use params.${name}: the agent reads only one line; remove the line breaks`,
      );
    }
  }
}

/**
 * Warns of conflicting fence device settings, which could fence the wrong node. A conflict is only
 * a warning, so that an existing cluster.toml still loads. The commands that edit the file refuse
 * to create such a conflict.
 */
export function checkFenceConflicts(
  checking: ConfigValidationContext,
  { fencing }: ClusterConfig,
): void {
  for (const conflict of findWrongNodeFencingRisks(fencing)) {
    const index = fencing.devices.findIndex(({ name }) => name === conflict.device);
    checking.warning(
      ["fence", index, "nodes", conflict.target],
      `CRITICAL: ${describeWrongNodeFencingRisk(conflict)}`,
    );
  }
}

/**
 * Checks that every node except a witness has a fence device, because an unclean node's resources
 * fail over only after it is fenced.
 */
function checkCoverage(checking: ConfigValidationContext): void {
  const { fence, fencing, node } = checking.draft;
  const isKnown = fence?.every((each) => each !== undefined && each.nodes !== undefined);
  if (!fence?.length || !isKnown || !checking.directory.knowsAllNodes) return;
  if (fencing?.enabled !== true || node?.length === 1) return;
  const covered = new Set(fence.flatMap((each) => each ? targetNames(checking, each) : []));
  for (const { index, value: { name, witness } } of definedEntriesWithIndex(node)) {
    if (name === undefined || witness !== false || covered.has(name)) continue;
    checking.error(
      ["node", index, "name"],
      `Cannot fence ${name}: no [[fence]] device targets this node, so its resources could ` +
        'never fail over; add a device, if necessary with agent = "manual" (see hb fence ' +
        "confirm)",
    );
  }
}
