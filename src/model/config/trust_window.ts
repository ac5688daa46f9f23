/** The time after which a replica must assume that its unreachable primary has continued alone. */
import { getOrInsertComputed } from "../../base/mod.ts";
import type { NodeName } from "../names.ts";
import type { Millis } from "../time.ts";
import type { ClusterConfig } from "./cluster.ts";

/** An administrator who is watching can confirm a fencing in this time. */
const MINIMUM: Millis = 60_000;

const WINDOWS = new WeakMap<ClusterConfig, Millis>();

/** It outlasts a fencing that succeeds at the first call of its last level. */
export const trustWindowOf = (config: ClusterConfig): Millis =>
  getOrInsertComputed(WINDOWS, config, () =>
    Math.ceil(
      config.deadtime + (config.arbiter?.ttl ?? 0) +
        Math.max(MINIMUM, ...config.nodes.map(({ name }) => fencingTimeOf(name, config))),
    ));

function fencingTimeOf(node: NodeName, { fencing }: ClusterConfig): Millis {
  const devices = fencing.devices.filter(({ agent, targets }) =>
    agent.kind !== "manual" && Object.hasOwn(targets, node)
  );
  const last = Math.max(...devices.map(({ level }) => level));
  return devices.reduce(
    (sum, { delay, randomDelay, timeout, retries, level }) =>
      sum + (delay[node] ?? 0) + randomDelay + timeout * (level === last ? 1 : retries + 1),
    fencing.priorityDelay,
  );
}
