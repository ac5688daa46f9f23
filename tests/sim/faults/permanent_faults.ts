/**
 * Injects network faults that are never repaired, and determines which nodes must keep running
 * despite them.
 */
import { isTwoNodeCluster } from "../../../src/engine/membership/mod.ts";
import type { ClusterConfig, Millis, NodeName } from "../../../src/model/mod.ts";
import { guaranteesOfWaiting } from "../../../src/config/mod.ts";
import type { SimulatedCluster } from "../cluster/cluster.ts";
import { formatPaths, isBidirectional, type NetworkPath } from "./fault.ts";

export interface PermanentFaults {
  /** When the faults begin, relative to the start of the run. */
  readonly at: Millis;
  readonly ways: readonly NetworkPath[];
  /** The hosts that crash when the faults begin, and never return. */
  readonly dead: readonly NodeName[];
  /** Nodes that do not reach the arbiter. */
  readonly withoutArbiter: readonly NodeName[];
}

export function injectPermanentFaults(
  cluster: SimulatedCluster,
  { ways, dead, withoutArbiter }: PermanentFaults,
): void {
  for (const { from, to } of ways) cluster.network.break(from, to);
  for (const name of dead) cluster.crashPermanently(name);
  for (const name of withoutArbiter) cluster.external.arbiter.permanentlyUnreachableFrom.add(name);
}

/**
 * Returns the set of nodes that must keep the resources running despite the faults, or null if no
 * resource has to run.
 *
 * The set must be fully connected and have a majority. It must contain a node that is neither a
 * witness nor in `unfit` (for example, in standby). If several sets qualify, the one with the most
 * votes is returned.
 *
 * In a two-node cluster without an arbiter, the result is both nodes, or the node that receives no
 * heartbeats from its peer.
 */
export function quorateCoreOf(
  config: ClusterConfig,
  lasting: Omit<PermanentFaults, "at">,
  unfit: readonly NodeName[] = [],
): readonly NodeName[] | null {
  const alive = config.nodes.filter(({ name }) => !lasting.dead.includes(name));
  const broken = new Set(lasting.ways.map(({ from, to }) => `${from}>${to}`));
  const arbiter = config.arbiter === null ? 0 : 1;
  const all = config.nodes.reduce((sum, { votes }) => sum + votes, arbiter);
  let best: { readonly names: readonly NodeName[]; readonly votes: number } | null = null;
  for (let set = 1; set < 2 ** alive.length; set += 1) {
    const part = alive.filter((_, index) => (set >> index) % 2 === 1);
    const names = part.map(({ name }) => name);
    if (names.some((one) => names.some((other) => broken.has(`${one}>${other}`)))) continue;
    if (!part.some(({ name, witness }) => !witness && !unfit.includes(name))) continue;
    // `unfit` lists the nodes that cannot run resources. Such a node could still win the arbiter's
    // vote. The partition `names` can therefore count on that vote only if every unfit node is dead
    // or inside the partition.
    const isFree = unfit.every((name) => names.includes(name) || lasting.dead.includes(name));
    const reached = names.some((name) => !lasting.withoutArbiter.includes(name));
    const lent = isFree && reached ? arbiter : 0;
    const votes = part.reduce((sum, one) => sum + one.votes, lent);
    const isCore = votes * 2 > all ||
      (isTwoNodeCluster(config) && hasLostPeer(names[0], config, lasting, broken));
    if (isCore && votes > (best?.votes ?? 0)) best = { names, votes };
  }
  return best?.names ?? null;
}

/** Returns true if the node's only peer is dead or cannot send to it. */
function hasLostPeer(
  one: NodeName | undefined,
  { nodes }: ClusterConfig,
  { dead }: Omit<PermanentFaults, "at">,
  broken: ReadonlySet<string>,
): boolean {
  const other = nodes.find(({ name }) => name !== one)?.name ?? ("" as NodeName);
  return dead.includes(other) || broken.has(`${other}>${one}`);
}

/**
 * Returns the guarantees that hold under these faults. `atMostOne` means that a resource never runs
 * on two nodes. `atLeastOne` means that some node runs it.
 * @param boots true if hosts may also reboot.
 */
export function guaranteesUnder(
  config: ClusterConfig,
  { ways }: Pick<PermanentFaults, "ways">,
  boots = true,
): { readonly atMostOne: boolean; readonly atLeastOne: boolean } {
  const cut = isBidirectional(ways) ? "cut" : "oneWayCut";
  const kinds = ways.length === 0 ? ["crash"] : ["crash", cut, ...boots ? ["powerUp"] : []];
  const kept = guaranteesOfWaiting(config).filter(({ fault }) => kinds.includes(fault));
  return {
    atMostOne: kept.every(({ atMostOne }) => atMostOne),
    atLeastOne: kept.every(({ atLeastOne }) => atLeastOne),
  };
}

export function describePermanentFaults(
  { at, ways, dead, withoutArbiter }: PermanentFaults,
): string {
  const parts = [
    ...ways.length === 0 ? [] : [`link failure ${formatPaths(ways)}`],
    ...dead.length === 0 ? [] : [`${dead.join(" ")} down`],
    ...withoutArbiter.length === 0 ? [] : [`${withoutArbiter.join(" ")} without the arbiter`],
  ];
  return `permanent faults from ${Math.round(at)} ms: ${parts.join(", ")}`;
}
