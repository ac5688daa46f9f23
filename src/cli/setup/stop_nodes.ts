/**
 * Stops hb on several nodes without a failover between them.
 *
 * A daemon that stops hands its resources to any node that is not stopping yet, and SSH reaches the
 * hosts at different times. Standby or a ban would prevent the failover, but would be saved and
 * block the next start. The command therefore changes no setting, and only chooses the order:
 *
 * 1. Idle nodes stop first, as long as the other nodes keep quorum. A node is idle if it runs
 *    nothing that another node could take over.
 * 2. The other nodes stop at an agreed moment, because no order suits two active nodes. Idle nodes
 *    that were needed for quorum have a head start.
 * 3. Witnesses stop last, so that they vote while the resources stop.
 */
import type { ClusterStatusSnapshot } from "../../engine/node/mod.ts";
import type { Millis, NodeName } from "../../model/mod.ts";
import {
  nodesWithAnyResourceActive,
  possiblyActiveNodesOf,
  promotedNodesOf,
} from "../../views/status/mod.ts";
import type { CliIo } from "../io.ts";
import { runAllOrAbort } from "../ssh/failure.ts";
import type { RootShellHost } from "../ssh/host.ts";
import { hasNodeJoinedCluster } from "./verify.ts";
import { wouldKeepQuorum } from "./votes.ts";

const HEAD_START: Millis = 250;

/** Added to twice the measured SSH delay, so that every host has the command in time. */
const MARGIN: Millis = 500;

/**
 * @param stop must run the shell commands `wait` and then stop hb, in one script.
 * @param snapshot null if this host's daemon is down. All hosts then stop at the same moment.
 */
export async function stopNodes(
  hosts: readonly RootShellHost[],
  snapshot: ClusterStatusSnapshot | null,
  stop: (host: RootShellHost, wait: string) => Promise<unknown>,
  io: CliIo,
): Promise<void> {
  const witnesses = hosts.filter(({ name }) =>
    snapshot?.nodes.some((node) => node.name === name && node.witness)
  );
  const members = hosts.filter((host) => !witnesses.includes(host));
  const idle = members.filter(({ name }) => snapshot !== null && isIdle(name, snapshot));
  const first = snapshot === null ? [] : notNeededForQuorum(idle, snapshot);
  const others = members.filter((host) => !first.includes(host));
  const stops: Promise<unknown>[] = first.map((host) => stop(host, ""));
  // As in pcs, a failure on one host does not keep the others running.
  await Promise.allSettled(stops);
  const waits = await agreeOnMoment(others, (host) => idle.includes(host) ? 0 : HEAD_START, io);
  stops.push(...others.map((host) => stop(host, waits.get(host) ?? "")));
  await Promise.allSettled(stops);
  stops.push(...witnesses.map((host) => stop(host, "")));
  await runAllOrAbort(stops, (stopped) => stopped);
}

function isIdle(name: NodeName, snapshot: ClusterStatusSnapshot): boolean {
  const candidates = snapshot.nodes.filter(({ standing, witness }) =>
    standing === "online" && !witness
  );
  return snapshot.units.flatMap(({ resources }) => resources).every((resource) => {
    const unit = { resources: [resource] };
    if (!possiblyActiveNodesOf(unit, snapshot).includes(name)) return true;
    const active = nodesWithAnyResourceActive(unit, snapshot);
    return !promotedNodesOf(unit, snapshot).includes(name) &&
      candidates.every((node) => active.includes(node.name));
  });
}

function notNeededForQuorum(
  hosts: readonly RootShellHost[],
  snapshot: ClusterStatusSnapshot,
): readonly RootShellHost[] {
  let remaining = snapshot.nodes.filter(hasNodeJoinedCluster);
  return hosts.filter((host) => {
    const without = remaining.filter(({ name }) => name !== host.name);
    if (!wouldKeepQuorum(without, snapshot)) return false;
    remaining = without;
    return true;
  });
}

/**
 * Returns for each host the shell commands that wait for a common moment, plus the host's `delay`.
 * The moment is expressed in each host's uptime, so the clocks need not be synchronized.
 */
async function agreeOnMoment(
  hosts: readonly RootShellHost[],
  delay: (host: RootShellHost) => Millis,
  io: CliIo,
): Promise<ReadonlyMap<RootShellHost, string>> {
  if (hosts.length < 2) return new Map();
  const began = io.now();
  const boots = await Promise.all(hosts.map(async (host) => {
    // A login delays the start of a command, but hardly its output.
    const uptime = parseFloat((await host.shell.run("cat /proc/uptime")).stdout) * 1000;
    if (!Number.isNaN(uptime)) return [{ host, boot: io.now() - uptime }];
    io.printError(`Warning: cannot read the uptime of ${host.name}; resources may move meanwhile`);
    return [];
  }));
  const moment = io.now() + 2 * (io.now() - began) + MARGIN;
  return new Map(
    boots.flat().map(({ host, boot }) => [host, sleepUntilUptime(moment + delay(host) - boot)]),
  );
}

/** /proc/uptime has two decimals, so the script counts hundredths of a second. */
const sleepUntilUptime = (uptime: Millis): string =>
  `until=${Math.round(uptime / 10)}; read -r up _ </proc/uptime; ` +
  "left=$((until - ${up%.*}${up#*.})); " +
  '[ "$left" -le 0 ] || sleep "$((left / 100)).$((left / 10 % 10))$((left % 10))"; ';
