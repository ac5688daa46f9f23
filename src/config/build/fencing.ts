/**
 * Builds the configuration from the parsed [fencing], [[fence]] and [watchdog] tables, and fills in
 * defaults.
 */
import {
  asFenceDeviceName,
  asNodeName,
  type FenceAgentRef,
  type FenceDeviceConfig,
  type FencingConfig,
  isFencingEnabled,
  type Millis,
  type NodeName,
  usesScsiReservations,
  type WatchdogConfig,
} from "../../model/mod.ts";
import { tomlTableToConfigFields, type WithoutInvalidValues } from "./accepted.ts";
import {
  FENCE_DEVICE_SCHEMA,
  FENCING_SCHEMA,
  type ParsedFenceDeviceTable,
  type ParsedFencingTable,
  type ParsedWatchdogTable,
  WATCHDOG_SCHEMA,
} from "../schema/fence_schema.ts";
import type { HeartbeatTimingSettings } from "./times.ts";

type Nodes = readonly { readonly name: NodeName; readonly witness: boolean }[];

/**
 * Builds the fencing configuration from the [fencing] and [[fence]] tables.
 *
 * @param nodes all nodes of the cluster. They are the default for a fence device's `nodes` and
 * `from` keys.
 */
export function buildFencingConfig(
  draft: WithoutInvalidValues<ParsedFencingTable>,
  devices: readonly WithoutInvalidValues<ParsedFenceDeviceTable>[],
  nodes: Nodes,
  usual: Pick<FencingConfig, "priorityDelay">,
): FencingConfig {
  const { timeout, allowVmWatchdog, allowManual, ...settings } = tomlTableToConfigFields(
    FENCING_SCHEMA,
    draft,
  );
  return {
    ...settings,
    ...allowVmWatchdog && { allowVmWatchdog },
    ...allowManual && { allowManual },
    priorityDelay: draft.priority_delay ?? (devices.length > 0 ? usual.priorityDelay : 0),
    devices: devices.map((each) => buildDevice(each, nodes, timeout)),
  };
}

function buildDevice(
  draft: WithoutInvalidValues<ParsedFenceDeviceTable>,
  all: Nodes,
  timeout: Millis,
): FenceDeviceConfig {
  const unfencing = draft.unfencing ?? usesScsiReservations(draft.agent);
  // By default, a device with unfencing does not apply to witnesses. Such a device controls access
  // to shared storage, to which a witness usually has no connection.
  const nodes = all.filter(({ witness }) => !(unfencing && witness)).map(({ name }) => name);
  const { command, ...device } = tomlTableToConfigFields(FENCE_DEVICE_SCHEMA, draft);
  const targets = fencePlugsByTargetNode(draft, nodes);
  return {
    ...device,
    name: asFenceDeviceName(draft.name),
    agent: draft.agent.kind === "command"
      ? { ...draft.agent, command: command ?? [] }
      : draft.agent,
    targets,
    unfencing,
    timeout: draft.timeout ?? timeout,
    from: draft.from?.map(asNodeName) ?? nodes,
    delay: delaysOf(draft, Object.keys(targets)),
    // By default, hb confirms a fencing by querying the node's power state, if the agent supports
    // that. fence_scsi and fence_mpath need no such query, because they check the SCSI reservation
    // keys themselves.
    verify: draft.verify ?? (canVerify(draft.agent) && !usesScsiReservations(draft.agent)),
    monitor: draft.monitor ?? defaultMonitorInterval(draft.agent),
  };
}

/**
 * Maps each node that the device can fence to its plug name on the device. By default, the device
 * targets every node under the node's own name.
 */
export function fencePlugsByTargetNode(
  { nodes: written }: Pick<ParsedFenceDeviceTable, "nodes">,
  nodes: readonly string[],
): FenceDeviceConfig["targets"] {
  if (written?.kind === "plugs") return written.plugs as Readonly<Record<string, string>>;
  const names = written?.names ?? nodes;
  return Object.fromEntries(names.flatMap((name) => name === undefined ? [] : [[name, name]]));
}

/** Returns the fencing delay of each target node, and omits nodes without a delay. */
function delaysOf(
  { delay }: ParsedFenceDeviceTable,
  targets: readonly string[],
): FenceDeviceConfig["delay"] {
  const each = typeof delay === "object"
    ? Object.entries(delay)
    : targets.map((node) => [node, delay] as const);
  return Object.fromEntries(each.flatMap(([node, millis]) => millis ? [[node, millis]] : []));
}

/** Only the agents of the fence-agents package can always report a node's power state. */
const canVerify = ({ kind }: FenceAgentRef): boolean => kind === "fence";

/**
 * Returns a fence device's default monitor interval. It is 0 (no monitor) for a custom command.
 * Such a command might ignore its action argument, and would then fence a node each time it is
 * monitored.
 */
const defaultMonitorInterval = ({ kind }: FenceAgentRef): Millis =>
  kind === "fence" || kind === "stonith" ? 60_000 : 0;

export const buildWatchdogConfig = (
  draft: WithoutInvalidValues<ParsedWatchdogTable> | null,
  deadtime: Millis,
): WatchdogConfig | null =>
  draft && {
    ...tomlTableToConfigFields(WATCHDOG_SCHEMA, draft),
    timeout: draft.timeout ?? defaultWatchdogTimeout(deadtime),
  };

/**
 * Returns the default watchdog timeout: ¾ of deadtime in whole seconds, so that a hung host is
 * reset before its peers take over.
 */
const defaultWatchdogTimeout = (deadtime: Millis): Millis =>
  Math.max(1, Math.floor(deadtime * 0.75 / 1000)) * 1000;

interface Voters {
  readonly nodes: readonly { readonly votes: number }[];
  readonly hasArbiter: boolean;
}

/**
 * Returns true if a partition can cause a fence race: there are two nodes with one vote each, and
 * no arbiter.
 */
const isFenceRacePossible = ({ nodes, hasArbiter }: Voters): boolean =>
  !hasArbiter && nodes.length === 2 && nodes.every(({ votes }) => votes === 1);

/**
 * Returns the default of `wait_for_all`: true for two nodes with fencing, like corosync's two_node.
 * Without it, a fenced node could reboot, receive no heartbeats, and fence the surviving node. With
 * an arbiter or more nodes, this cannot happen, because an isolated node has no quorum.
 */
export const defaultWaitForAll = (fencing: FencingConfig, voters: Voters): boolean =>
  isFencingEnabled(fencing) && isFenceRacePossible(voters);

/** Two nodes detect the same link failure at most this many keepalive intervals apart. */
const MAX_DETECTION_SKEW_KEEPALIVES = 2;
/**
 * The default fencing delay (`priority_delay`) is at least this fraction of deadtime. A larger
 * fraction would noticeably slow every failover.
 */
const DELAY_FRACTION_OF_DEADTIME = 0.2;

/**
 * Returns the default of `priority_delay`. If two nodes could fence each other simultaneously, the
 * node with the lower priority waits this long before it fences, and so loses the race. With
 * Pacemaker's default of 0, both nodes could be powered off.
 */
export const defaultPriorityFencingDelay = (
  voters: Voters,
  { keepalive, deadtime }: WithoutInvalidValues<HeartbeatTimingSettings>,
): Millis =>
  isFenceRacePossible(voters)
    ? Math.ceil(
      Math.max(MAX_DETECTION_SKEW_KEEPALIVES * keepalive, DELAY_FRACTION_OF_DEADTIME * deadtime),
    )
    : 0;
