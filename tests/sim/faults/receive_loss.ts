/**
 * Generates simulations in which one node of a two-node cluster receives no heartbeats, while hosts
 * reboot and daemons restart. The simulator calls this workload `deaf`.
 */
import { LEASE_FRACTION } from "../../../src/engine/membership/mod.ts";
import { Random } from "../../../src/base/mod.ts";
import { asNodeName, instantAfter, type NodeName, safetyPolicyOf } from "../../../src/model/mod.ts";
import type { SimulatedCluster } from "../cluster/cluster.ts";
import { generateGroupsToml, parseConfigLines } from "../generate/config.ts";
import type { Fault, ScheduledFault } from "./fault.ts";
import type { RunSpec } from "../generate/run_spec.ts";
import { Violation } from "../checks/violation.ts";

const DEADTIME = 1000;
const EPISODE = 25 * DEADTIME;
/**
 * The duration of a long fault. It covers a reboot, the startup wait for peers (`initdead`) and a
 * takeover.
 */
const LONG_FAULT = 15 * DEADTIME;
const NAMES = [asNodeName("n1"), asNodeName("n2")] as const;

const peerOf = (node: NodeName): NodeName => node === NAMES[0] ? NAMES[1] : NAMES[0];

export function generateReceiveLossRun(seed: number): RunSpec {
  const random = new Random(seed);
  const keepalive = random.pick([100, 200, 300]);
  const shape = { nodes: 2, units: 2, keepalive, deadtime: DEADTIME, failback: true };
  const hasPing = random.chance(0.7);
  const ping = `[[ping]]\naddress = "10.0.0.1"\ninterval = "${random.pick([200, 1000, 1200])}ms"`;
  const skew = random.pick([0, 0.02]);
  return {
    load: "deaf",
    seed,
    config: parseConfigLines([
      ...generateGroupsToml(random, shape, NAMES),
      ...hasPing ? [ping] : [],
    ]),
    networkConditions: { loss: 0, doubling: 0.02, slowest: random.pick([1, 25]) },
    agentProfile: { slowestStart: 20, slowestStop: 40, startFails: 0 },
    hardware: {
      rates: Object.fromEntries(NAMES.map((name) => [name, 1 + skew * (random.next() * 2 - 1)])),
      slowestWrite: 0,
      boot: DEADTIME,
      slowestDevice: 0,
      slowestArbiter: 0,
      arbiterRate: 1,
    },
    starts: {},
    faults: [0, 1].flatMap((index) =>
      drawEpisode(random, hasPing, EPISODE * index + DEADTIME * (5 + random.next()))
    ),
  };
}

function drawEpisode(random: Random, hasPing: boolean, at: number): readonly ScheduledFault[] {
  const node = random.pick(NAMES);
  const length = random.chance(0.3) ? random.between(DEADTIME / 2, DEADTIME * 2) : LONG_FAULT;
  const pingsFor = hasPing ? random.pick([0, random.between(1, length), length, length]) : 0;
  const deaf: ScheduledFault = { at, fault: { kind: "deaf", node, pingsFor, for: length } };
  if (length < LONG_FAULT || random.chance(0.3)) return [deaf];
  // Reboot a host only if the reboot cannot give quorum to the faulty node, which receives no
  // heartbeats.
  const mayReboot = pingsFor === length ? NAMES : pingsFor === 0 ? [peerOf(node)] : [];
  const fault = random.pick<Fault>([
    { kind: "kill", node: random.pick(NAMES), for: 50 },
    ...mayReboot.flatMap((node): Fault[] => [
      { kind: "crash", node, for: random.between(100, DEADTIME * 2) },
      { kind: "leave", node, for: DEADTIME * 2 },
    ]),
  ]);
  return [deaf, { at: at + random.between(0, DEADTIME * 4), fault }];
}

/**
 * Checks the healthy node while the other node receives no heartbeats. The healthy node must not
 * stop any resource, and must eventually run all resources.
 */
export function expectPeerToServe(
  cluster: SimulatedCluster,
  fault: Fault & { kind: "deaf" },
): void {
  if (!safetyPolicyOf(cluster.config).detectsIsolation || fault.pingsFor < LONG_FAULT) return;
  const peer = peerOf(fault.node);
  const daemon = cluster.daemons.get(peer);
  const before = [...cluster.host(peer).running];
  const check = (after: number, isWrong: () => boolean, what: string): void =>
    cluster.at(instantAfter(cluster.now, after), () => {
      if (isWrong()) throw new Violation(`${peer} ${what} while ${fault.node} is isolated`);
    });
  // Require the healthy node to keep its resources only if the isolated daemon survives until the
  // lease expires. If that daemon ends earlier, the healthy node may never learn of the isolation,
  // and may stop resources.
  const deaf = cluster.daemons.get(fault.node);
  let hasReported = false;
  cluster.at(instantAfter(cluster.now, DEADTIME * LEASE_FRACTION), () => {
    hasReported = cluster.daemons.get(fault.node) === deaf;
  });
  const hasStopped = (): boolean =>
    hasReported &&
    before.some((id) => !cluster.host(peer).running.has(id)) &&
    cluster.daemons.get(peer) === daemon && daemon?.node.snapshot(cluster.now).phase !== "leaving";
  for (let after = 0; after < LONG_FAULT; after += 10) {
    check(after, hasStopped, "stopped a resource");
  }
  const lacksAny = (): boolean => cluster.host(peer).running.size < cluster.config.resources.length;
  check(LONG_FAULT - 1, lacksAny, "does not run all resources");
}
