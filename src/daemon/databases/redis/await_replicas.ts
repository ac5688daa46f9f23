/**
 * Lets the current replicas catch up before a demotion, because the agent promotes one without
 * waiting. A replica that does not catch up becomes outdated meanwhile, and is not promoted.
 */
import {
  findOutdatedReplica,
  RedisDatabase,
  type RedisReport,
  type ResourceId,
} from "../../../model/mod.ts";
import { databaseInstancesOf } from "../../../views/status/mod.ts";
import type { LocalHost } from "../local_database.ts";
import { sleep } from "../probe.ts";

/** The pauses add up to 8 s: the lag of a current replica, and the intervals of the probes. */
const PAUSES = 40;

export async function awaitReplicas(
  id: ResourceId,
  report: RedisReport,
  host: Pick<LocalHost, "snapshot" | "warn">,
  pause: () => Promise<void> = () => sleep(200),
): Promise<void> {
  const database = new RedisDatabase(id);
  for (let left = PAUSES; report.isPrimary; left--) {
    const snapshot = host.snapshot();
    const primary = { node: snapshot.node, isStarted: true, report };
    const behind = databaseInstancesOf(snapshot).filter(({ resource, here: { node }, facts }) =>
      resource.id === id && facts.isPrimary === false &&
      database.trailsServer(primary, { node, isStarted: true, report: facts })
    );
    if (behind.length === 0 || !snapshot.quorum.held) return;
    const isAwaited = behind.some(({ unit, here }) =>
      !findOutdatedReplica(snapshot, unit.name, here.node)
    );
    if (left === 0 || !isAwaited) {
      const nodes = behind.map(({ here }) => here.node).join(", ");
      return host.warn(`Replica behind: ${id} on ${nodes} may lack the last writes`);
    }
    await pause();
  }
}
