/**
 * The failover timeline of `hb check`. Each step has a worst-case duration, computed from the
 * configured timeouts, and its last measured duration, taken from this node's event log.
 */
import { actionTimeoutOf, type AgentTraitsMap } from "../../engine/executor/mod.ts";
import { guaranteesOf } from "../../config/mod.ts";
import {
  type ClusterConfig,
  type FenceDeviceConfig,
  isFencingEnabled,
  isWitness,
  maxWatchdogResetDelay,
  type Millis,
  needsStopProof,
  type NodeName,
  type ResourceId,
  type Unit,
  unitsOf,
  WATCHDOG_MARGIN,
} from "../../model/mod.ts";
import { narrateIncidents, type RecordedEvent } from "../../views/status/mod.ts";
import { formatDurationAsMsOrSeconds } from "../format.ts";

/** The failover timeline shows at most this many resources, groups or clones. */
const MAX_UNITS = 8;

interface Step {
  readonly name: string;
  /** The worst-case duration, or null if it is unbounded. */
  readonly most: Millis | null;
  /** The last measured duration, or null if this node has no measurement. */
  readonly last: Millis | null;
  readonly remark: string;
}

/**
 * Formats the worst-case and last measured duration of each failover step. Returns no lines if the
 * cluster has no automatic failover. `agents` supplies the agents' recommended timeouts.
 */
export function formatFailoverTimeline(
  config: ClusterConfig,
  agents: AgentTraitsMap,
  events: readonly RecordedEvent[],
  self: NodeName,
): readonly string[] {
  const crash = guaranteesOf(config).find(({ fault }) => fault === "crash");
  if (config.heartbeat !== null || crash?.atLeastOne !== true) return [];
  const units = unitsOf(config).filter(({ clone }) => clone === null || clone.meta.promotable);
  if (units.length === 0) return [];
  const measured = measure(events);
  const common = commonSteps(config, measured);
  const gaps = new Map(
    narrateIncidents(events, self).flatMap(({ gaps }) => gaps)
      .filter(({ cause }) => cause === "peerDead")
      .map(({ unit, length }) => [unit, length]),
  );
  const more = units.length - MAX_UNITS;
  return [
    "Worst-case failover time after a node crash, based on the configured timeouts:",
    ...common.map(lineOf),
    ...units.slice(0, MAX_UNITS).flatMap((unit) => {
      const starts = startsOf(unit, agents, measured.starts);
      const whole = [...common, ...starts].map(({ most }) => most);
      const last = gaps.get(unit.name);
      const most = whole.includes(null)
        ? null
        : whole.reduce<Millis>((sum, one) => sum + (one ?? 0), 0);
      const took = last === undefined
        ? ""
        : `; last measured: ${formatDurationAsMsOrSeconds(last)}`;
      const within = most === null
        ? "after these steps complete"
        : `within ${formatDurationAsMsOrSeconds(most)}`;
      return [...starts.map(lineOf), `      total: ${unit.name} recovers ${within}${took}`];
    }),
    ...more > 0 ? [`  (${more} more resources, groups or clones not shown)`] : [],
  ];
}

function lineOf({ name, most, last, remark }: Step): string {
  const bound = most === null ? "no limit" : `${formatDurationAsMsOrSeconds(most)} at most`;
  const took = last === null ? "" : `, last measured: ${formatDurationAsMsOrSeconds(last)}`;
  return `  ${name.padEnd(WIDTH)}${bound}${took}${remark === "" ? "" : ` (${remark})`}`;
}

const WIDTH = 28;

function commonSteps(config: ClusterConfig, measured: Measured): readonly Step[] {
  const { arbiter, deadtime, keepalive } = config;
  const fence = isFencingEnabled(config.fencing) ? [fenceStep(config, measured.fence)] : [];
  // Another node gets the arbiter's vote within 1.5 times the arbiter's `ttl`. First, etcd expires
  // the dead node's etcd lease after half of `ttl`. The other node then waits for a full `ttl`.
  const vote = arbiter === null ? 0 : arbiter.ttl * 1.5;
  return [
    {
      name: "failure detection",
      most: Math.max(deadtime + keepalive, vote),
      last: measured.silence,
      remark: vote > deadtime + keepalive ? "expiry of the arbiter lease" : "deadtime + keepalive",
    },
    {
      name: "scheduling",
      most: deadtime,
      last: measured.decision,
      remark: "the DC waits for joining nodes",
    },
    ...fence,
    ...resetSteps(config),
  ];
}

function resetSteps(config: ClusterConfig): readonly Step[] {
  const { fencing, watchdog } = config;
  if (watchdog === null || isFencingEnabled(fencing) || !needsStopProof(config)) return [];
  const most = maxWatchdogResetDelay(watchdog.timeout) * WATCHDOG_MARGIN;
  return [{ name: "watchdog reset", most, last: null, remark: "for resources that must run once" }];
}

function fenceStep(config: ClusterConfig, last: Millis | null): Step {
  const most = fencingTime(
    config,
    ({ timeout, retries, verify }) => timeout * (retries + 1) * (verify ? 2 : 1),
  );
  const remark = most === null
    ? "until an administrator runs hb fence confirm"
    : "first fencing level";
  return { name: "fencing", most, last, remark };
}

/**
 * The delays and calls of the first fencing level, for the slowest node that is not a witness. Null
 * if that level waits for an administrator.
 */
function fencingTime(
  config: ClusterConfig,
  callTime: (device: FenceDeviceConfig) => Millis,
): Millis | null {
  const { fencing: { devices, priorityDelay }, watchdog } = config;
  let most: Millis = 0;
  for (const { name } of config.nodes.filter((node) => !isWitness(config, node.name))) {
    const able = devices.filter(({ targets }) => Object.hasOwn(targets, name));
    const level = Math.min(...able.map((device) => device.level));
    let sum = priorityDelay;
    for (const device of able.filter((one) => one.level === level)) {
      const { agent, delay, randomDelay } = device;
      if (agent.kind === "manual") return null;
      sum += (delay[name] ?? 0) + randomDelay;
      sum += agent.kind === "watchdog"
        ? maxWatchdogResetDelay(watchdog?.timeout ?? 0)
        : callTime(device);
    }
    most = Math.max(most, sum);
  }
  return most;
}

const startsOf = (
  { clone, members }: Unit,
  agents: AgentTraitsMap,
  measured: Measured["starts"],
): readonly Step[] => {
  const action = clone === null ? "start" : "promote";
  return members.map((resource) => ({
    name: `${action} of ${resource.id}`,
    most: actionTimeoutOf(resource, action, agents),
    last: measured.get(`${action} ${resource.id}`) ?? null,
    remark: "",
  }));
};

interface Measured {
  readonly silence: Millis | null;
  /** The time from declaring the node dead to dispatching the first action. */
  readonly decision: Millis | null;
  readonly fence: Millis | null;
  /**
   * The duration of the most recent successful run of each operation. The key is the action
   * followed by the resource ID.
   */
  readonly starts: ReadonlyMap<`${string} ${ResourceId}`, Millis>;
}

/** Extracts the most recent duration of each failover step from the event log. */
function measure(events: readonly RecordedEvent[]): Measured {
  const starts = new Map<`${string} ${ResourceId}`, Millis>();
  let fence: Millis | null = null;
  for (const { event } of events) {
    if (event.kind === "operation" && event.good) {
      starts.set(`${event.action} ${event.resource}`, event.took);
    }
    if (event.kind === "fenceEnded" && event.good && event.action !== "on") fence = event.took;
  }
  const at = events.findLastIndex(({ event }) =>
    event.kind === "peerDead" && event.silent !== null
  );
  const dead = events[at];
  const next = at < 0 ? undefined : events.slice(at).find(({ event }) => event.kind === "action");
  const decision = next === undefined || dead === undefined ? null : next.wall - dead.wall;
  return {
    silence: dead?.event.kind === "peerDead" ? dead.event.silent : null,
    // `decision` is the time from declaring a node dead to the next action. Ignore a value of 5 s
    // or more, because such a late action is probably unrelated to the failover.
    decision: decision !== null && decision < 5000 ? decision : null,
    fence,
    starts,
  };
}
