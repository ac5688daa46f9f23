/**
 * Benchmarks one failure scenario (an incident) with one cluster manager, on two newly booted
 * hosts.
 */
import { type LabHttpPoller, labNow, sleepMillis, until } from "../../../src/cli/demo/lab/mod.ts";
import { enableSsh } from "../../system/hosts/ssh_access.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import type { BootedLab } from "../../support/lab/booted_lab.ts";
import { GATEWAY } from "../../support/lab/nmcli.ts";
import { BENCHMARK_VIRTUAL_IP } from "../contenders.ts";
import { downtimeOf } from "./downtime.ts";
import type { Incident, RunningTwoNodeCluster } from "./incidents.ts";
import type { ClusterManager } from "./clusters.ts";
import { installWebSite } from "./site.ts";
import { seededRandom } from "../../support/seed.ts";

const random = seededRandom();

const SET_UP_LIMIT = 120_000;
/**
 * A new cluster counts as ready after the same node has served the client for this many
 * milliseconds.
 */
const SETTLED_AFTER = 3000;
/**
 * The service counts as recovered once it has responded for this many milliseconds. The wait lets
 * the benchmark also measure an outage that begins late or recurs.
 */
const RECOVERED_AFTER = 10_000;
/** The milliseconds allowed for the HTTP client to start before the fault is injected. */
export const CLIENT_START_TIME = 2000;
/**
 * The fault is delayed by a random time of up to this many milliseconds, so that it falls anywhere
 * between two heartbeats or health checks.
 */
const PHASES = 1000;

/** Builds the cluster and waits until it serves the client. */
export async function setUpTwoNodeCluster(
  lab: BootedLab,
  manager: ClusterManager,
  incident: Incident,
): Promise<RunningTwoNodeCluster> {
  await enableSsh(lab.hosts);
  await Promise.all(lab.hosts.map(async (host) => {
    await installWebSite(host);
    await host.shell(`ip route replace default via ${GATEWAY}`);
  }));
  await incident.prepare?.(lab);
  await manager.setUp(lab.hosts);
  const probe = lab.probe(BENCHMARK_VIRTUAL_IP);
  const began = labNow();
  await until(
    `${manager.title} serves the client`,
    SET_UP_LIMIT,
    () => {
      const since = labNow() - SETTLED_AFTER;
      return downtimeOf(probe.answers, began, labNow()).servedSince < since &&
        probe.answers.every(({ at, from }) => at < since || from === probe.last?.from);
    },
    () => lab.hosts[0]!.diagnostics(),
    200,
  );
  const [n1, n2] = lab.hosts as readonly [BootedHost, BootedHost];
  const [active, standby] = probe.last?.from === n1.name ? [n1, n2] : [n2, n1];
  await probe.end();
  return { manager, lab, active, standby };
}

/**
 * Runs `event`, such as a fault, and returns how long the HTTP client then gets no service.
 *
 * @returns null if the service has not recovered within `limit` milliseconds.
 */
export async function measureDowntime(
  { lab }: RunningTwoNodeCluster,
  event: () => Promise<unknown>,
  limit: number,
): Promise<number | null> {
  const probe = lab.probe(BENCHMARK_VIRTUAL_IP);
  try {
    await sleepMillis(CLIENT_START_TIME + random.next() * PHASES);
    const began = labNow();
    await event();
    return await awaitRecovery(probe, began, limit);
  } finally {
    await probe.end();
  }
}

async function awaitRecovery(
  probe: LabHttpPoller,
  began: number,
  limit: number,
): Promise<number | null> {
  const eventEnded = labNow();
  while (true) {
    const now = labNow();
    const { total, servedSince } = downtimeOf(probe.answers, began, now);
    if (servedSince - began > limit) return null;
    const isServed = probe.answers.some(({ at }) => at > now - 200);
    if (isServed && now - Math.max(servedSince, eventEnded) >= RECOVERED_AFTER) return total;
    await sleepMillis(200);
  }
}
