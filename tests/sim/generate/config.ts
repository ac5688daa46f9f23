/**
 * Lists the kinds of simulation run, which the code calls "loads", and generates cluster
 * configurations for them.
 */
import { parseConfig } from "../../../src/config/mod.ts";
import type { Random } from "../../../src/base/mod.ts";
import type { ClusterConfig } from "../../../src/model/mod.ts";
import { acceptingTimeouts } from "../../support/cluster_config.ts";
import { generateMixtureToml } from "./mixture.ts";
import { clusterTable, type GeneratedClusterShape, LINK_TOML } from "./shape.ts";

/**
 * The kinds of simulation run that choose their faults as they go, instead of in advance. "groups"
 * configures only groups of plain resources. "mixture" adds clones, constraints, attributes and
 * options.
 */
export type UnscheduledLoad = "groups" | "mixture";
export type SimulatorLoad = UnscheduledLoad | ScheduledLoad;

/**
 * The simulator workloads whose faults are scheduled before the run:
 * - world: fencing, votes, arbiters and all host faults (`run_spec.ts`).
 * - cuts, late, busy, fencing, arbiter: small clusters with one kind of fault (`focused.ts`).
 * - deaf: one of two nodes receives nothing (`receive_loss.ts`).
 * - lasting: permanent link failures (`permanent_failures.ts`).
 * - replays, astray, wipes, reverts, twins, sleeps: faults that span daemon generations
 *   (`generation_faults.ts`).
 * - harsh, many: more packet loss and clock drift; up to 32 nodes (`stress.ts`).
 * - versions: one of several other loads, with two versions of hb (`cluster/versions.ts`).
 * - changes: configuration changes in a running cluster (`config_changes.ts`).
 * - orders: stops that fail while a dependent resource runs (`orders.ts`).
 * - administration: maintenance, quick restarts and adopted services (`administration.ts`).
 * - transactions: concurrent changes, manual edits and reinstalled nodes (`transactions.ts`).
 * - removals: another program removes virtual IPs (`faults/address_removals.ts`).
 * - frozen: services that fail only their health check (`faults/frozen_services.ts`).
 * - mtu: paths that drop large packets (`mtu.ts`).
 * - unready: failing readiness verifications (`unready.ts`).
 * - recoveries: short network partitions and cleanups (`recoveries.ts`).
 * - outages, restarts: incidents in a cluster like that of `hb setup` (`outages.ts`).
 * - disturbances: packet loss, short pauses and flaky checks (`disturbances.ts`).
 * - unexpiring: like `world`, but no failure expires (`by_load.ts`).
 * - overlaps: resources that may run on two nodes while they move (`by_load.ts`).
 */
export const SCHEDULED_LOADS = [
  "world",
  "cuts",
  "late",
  "busy",
  "fencing",
  "arbiter",
  "lasting",
  "replays",
  "astray",
  "wipes",
  "reverts",
  "twins",
  "sleeps",
  "harsh",
  "many",
  "versions",
  "changes",
  "overlaps",
  "recoveries",
  "deaf",
  "orders",
  "mtu",
  "removals",
  "frozen",
  "administration",
  "transactions",
  "unready",
  "outages",
  "restarts",
  "unexpiring",
  "disturbances",
] as const;
export const ALL_LOADS: readonly SimulatorLoad[] = ["groups", "mixture", ...SCHEDULED_LOADS];

export type ScheduledLoad = typeof SCHEDULED_LOADS[number];

export function generateConfig(
  random: Random,
  shape: GeneratedClusterShape,
  load: UnscheduledLoad,
): ClusterConfig {
  const names = Array.from({ length: shape.nodes }, (_, index) => `n${index + 1}`);
  const lines = load === "groups"
    ? generateGroupsToml(random, shape, names)
    : generateMixtureToml(random, shape, names);
  return parseConfigLines(lines);
}

/** hb refused a generated configuration, so the run cannot test anything. */
export class RefusedConfig extends Error {}

export function parseConfigLines(lines: readonly string[]): ClusterConfig {
  const { config, problems } = parseConfig(lines.join("\n"), "sim.toml");
  if (config === null) throw new RefusedConfig(problems.map((each) => each.message).join("\n"));
  return acceptingTimeouts(config);
}

export function generateGroupsToml(
  random: Random,
  shape: GeneratedClusterShape,
  names: readonly string[],
): readonly string[] {
  const groups = Array.from({ length: shape.units }, (_, index) => {
    const members = Array.from({ length: random.between(1, 3) }, (_, part) => `r${index}_${part}`);
    const prefer = random.chance(0.5) ? [random.pick(names)] : [];
    return { name: `g${index}`, members, prefer };
  });
  return [
    ...clusterTable(shape),
    ...names.map((name) => `[[node]]\nname = "${name}"`),
    LINK_TOML,
    `[defaults]\nmigration_threshold = ${random.pick(["1", "3", '"INFINITY"'])}`,
    `failure_timeout = "${shape.deadtime * 2}ms"\nmonitor = "${shape.keepalive * 2}ms"`,
    ...groups.map(({ name, members, prefer }) =>
      `[[group]]\nname = "${name}"\nprefer = ${JSON.stringify(prefer)}\nmembers = ${
        JSON.stringify(members)
      }`
    ),
    ...groups.flatMap(({ members }) =>
      members.map((id) => `[[resource]]\nname = "${id}"\nagent = "ocf:sim:${id}"`)
    ),
  ];
}
