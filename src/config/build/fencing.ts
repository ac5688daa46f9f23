/** Drafts of [fencing], [[fence]] and [watchdog] → their configuration, with all defaults. */
import {
  type FenceAgentRef,
  type FenceDeviceConfig,
  fenceDeviceName,
  fencesNodes,
  type FencingConfig,
  type Millis,
  type NodeName,
  nodeName,
  usesReservations,
  type WatchdogConfig,
} from "../../model/mod.ts";
import { type Accepted, inModel } from "./accepted.ts";
import {
  FENCE,
  type FenceDraft,
  FENCING,
  type FencingDraft,
  WATCHDOG,
  type WatchdogDraft,
} from "../schema/fence_schema.ts";
import type { Times } from "./times.ts";

type Nodes = readonly { readonly name: NodeName; readonly witness: boolean }[];

/** @param nodes all nodes of the cluster: the default of a device's `nodes` and `from`. */
export function buildFencing(
  draft: Accepted<FencingDraft>,
  devices: readonly Accepted<FenceDraft>[],
  nodes: Nodes,
  usual: Pick<FencingConfig, "priorityDelay">,
): FencingConfig {
  const { timeout, ...settings } = inModel(FENCING, draft);
  return {
    ...settings,
    priorityDelay: draft.priority_delay ?? (devices.length > 0 ? usual.priorityDelay : 0),
    devices: devices.map((each) => buildDevice(each, nodes, timeout)),
  };
}

function buildDevice(draft: Accepted<FenceDraft>, all: Nodes, timeout: Millis): FenceDeviceConfig {
  const unfencing = draft.unfencing ?? usesReservations(draft.agent);
  // A witness usually has no connection to the storage.
  const nodes = all.filter(({ witness }) => !(unfencing && witness)).map(({ name }) => name);
  const { command, ...device } = inModel(FENCE, draft);
  const targets = targetsOf(draft, nodes);
  return {
    ...device,
    name: fenceDeviceName(draft.name),
    agent: draft.agent.kind === "command"
      ? { ...draft.agent, command: command ?? [] }
      : draft.agent,
    targets,
    unfencing,
    timeout: draft.timeout ?? timeout,
    from: draft.from?.map(nodeName) ?? nodes,
    delay: delaysOf(draft, Object.keys(targets)),
    // fence_scsi and fence_mpath read the keys back themselves.
    verify: draft.verify ?? (canVerify(draft.agent) && !usesReservations(draft.agent)),
    monitor: draft.monitor ?? usualMonitor(draft.agent),
  };
}

/** The device's name for each node that it can fence. Default: every node by its own name. */
export function targetsOf(
  { nodes: written }: Pick<FenceDraft, "nodes">,
  nodes: readonly string[],
): FenceDeviceConfig["targets"] {
  if (written?.kind === "plugs") return written.plugs as Readonly<Record<string, string>>;
  const names = written?.names ?? nodes;
  return Object.fromEntries(names.flatMap((name) => name === undefined ? [] : [[name, name]]));
}

/** Nodes without a delay are left out. */
function delaysOf({ delay }: FenceDraft, targets: readonly string[]): FenceDeviceConfig["delay"] {
  const each = typeof delay === "object"
    ? Object.entries(delay)
    : targets.map((node) => [node, delay] as const);
  return Object.fromEntries(each.flatMap(([node, millis]) => millis ? [[node, millis]] : []));
}

/** Only agents of the fence-agents package can always say whether a node is on. */
const canVerify = ({ kind }: FenceAgentRef): boolean => kind === "fence";

/** Commands are not monitored: one that ignores its argument would fence a node each time. */
const usualMonitor = ({ kind }: FenceAgentRef): Millis =>
  kind === "fence" || kind === "stonith" ? 60_000 : 0;

export const buildWatchdog = (
  draft: Accepted<WatchdogDraft> | null,
  deadtime: Millis,
): WatchdogConfig | null =>
  draft && {
    ...inModel(WATCHDOG, draft),
    timeout: draft.timeout ?? usualWatchdogTimeout(deadtime),
  };

/** ¾ of deadtime in whole seconds: a host that hangs is reset before the others take over. */
const usualWatchdogTimeout = (deadtime: Millis): Millis =>
  Math.max(1, Math.floor(deadtime * 0.75 / 1000)) * 1000;

interface Voters {
  readonly nodes: readonly { readonly votes: number }[];
  readonly hasArbiter: boolean;
}

/** Two nodes with a vote each: when they lose each other, both may fence. */
const isRace = ({ nodes, hasArbiter }: Voters): boolean =>
  !hasArbiter && nodes.length === 2 && nodes.every(({ votes }) => votes === 1);

/**
 * Default: true where the loser of a fencing match would come up alone, hear nobody, and fence the
 * winner: two nodes with fencing (corosync's two_node implies it too). With an arbiter, or with more
 * nodes, the one that is alone has no quorum.
 */
export const usualWaitForAll = (fencing: FencingConfig, voters: Voters): boolean =>
  fencesNodes(fencing) && isRace(voters);

/** Two nodes notice a cut cable at most so many keepalives apart. */
const APART = 2;
/** The delay's share of deadtime: more would make each failover noticeably longer. */
const OF_DEADTIME = 0.2;

/**
 * Default: where two nodes may fence each other, the one with less to lose waits for long enough.
 * Pacemaker's is 0, and then both are gone.
 */
export const usualPriorityDelay = (
  voters: Voters,
  { keepalive, deadtime }: Accepted<Times>,
): Millis => isRace(voters) ? Math.ceil(Math.max(APART * keepalive, OF_DEADTIME * deadtime)) : 0;
