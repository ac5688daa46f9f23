/** Protects the writes that only this node's Redis has, before a demotion or a resynchronization. */
import type { ClusterStatusSnapshot } from "../../engine/node/mod.ts";
import { setTimeout } from "../../host/system/timers.ts";
import {
  type AgentAction,
  type DatabaseFacts,
  findOutdatedReplica,
  isRedis,
  positionIn,
  type ResourceConfig,
  type ResourceId,
} from "../../model/mod.ts";
import { databaseInstancesOf } from "../../views/status/mod.ts";
import type { DatabaseWatch } from "./database_watch.ts";
import { keepRedisFiles, readRedisConfig } from "./redis_files.ts";

/** The pauses add up to 6 s: the lag of a current replica, and the interval of its probe. */
const PAUSES = 30;
const sleep = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 200));

export class LostWrites {
  /** The position of the files that were kept last. */
  readonly #kept = new Map<ResourceId, number | undefined>();

  constructor(
    private readonly snapshot: () => ClusterStatusSnapshot,
    private readonly warn: (text: string) => void,
  ) {}

  /** Lets the current replicas catch up, because the agent promotes one without waiting. */
  async drain(id: ResourceId, primary: DatabaseFacts, pause = sleep): Promise<void> {
    for (let left = PAUSES; primary.isPrimary; left--) {
      const snapshot = this.snapshot();
      const node = databaseInstancesOf(snapshot).find(({ unit, resource, here, facts }) =>
        resource.id === id && facts.isPrimary === false &&
        positionIn(primary, facts) < (primary.position ?? 0) &&
        !findOutdatedReplica(snapshot, unit.name, here.node)
      )?.here.node;
      if (node === undefined || !snapshot.quorum.held) return;
      if (left === 0) return this.warn(`Replica behind: ${id} on ${node} may lack the last writes`);
      await pause();
    }
  }

  /** The agent resynchronizes in a start or a notification. Returns why it must not run, if so. */
  async keep(
    action: AgentAction,
    { id, agent, params }: ResourceConfig,
    watch: DatabaseWatch,
  ): Promise<string | null> {
    if (!isRedis(agent) || (action !== "start" && action !== "notify")) return null;
    const { history, isPrimary, isLinked, ...files } = await watch.refresh();
    const saved = files.logged ?? files.saved;
    if (isPrimary || isLinked) this.#kept.delete(id);
    const snapshot = this.snapshot();
    const { unit, primary } = databaseInstancesOf(snapshot)
      .find(({ resource, here }) => resource.id === id && here.node === snapshot.node) ?? {};
    const hasDiverged = unit !== undefined &&
      findOutdatedReplica(snapshot, unit.name, snapshot.node)?.cause === "diverged";
    const isAhead = history !== primary?.history &&
      (saved ?? 0) > (primary?.fork?.position ?? Infinity);
    const isKept = this.#kept.has(id) && this.#kept.get(id) === saved;
    const hasOwnWrites = isAhead || (hasDiverged && !isLinked);
    const isNew = unit !== undefined && !isLinked && snapshot.unjoinedClones?.includes(unit.name);
    if (isPrimary || isKept || !(hasOwnWrites || isNew)) return null;
    const config = await readRedisConfig(params);
    const kept = config.ok ? await keepRedisFiles(params, config.value) : config;
    const why = hasOwnWrites
      ? `${id} may have saved writes on this node that its primary lacks`
      : `the first synchronization of ${id} may overwrite this node's data`;
    // All nodes are new at once, so that alone must not block a start.
    if (!kept.ok && hasOwnWrites) {
      return `${why}, and hb cannot keep its files; move them away: ${kept.problem}`;
    }
    if (kept.ok) this.#kept.set(id, saved);
    if (!kept.ok) this.warn(`No data files kept: ${why}, but hb cannot link them: ${kept.problem}`);
    else if (kept.value !== "") {
      this.warn(
        `Data files kept: ${why}. They are in ${kept.value}; delete it when you no longer need it`,
      );
    } else if (config.ok && config.value.hasIncludes) {
      this.warn(`No data files kept: ${why}, but hb found no files, and it follows no include`);
    } else if (hasOwnWrites) this.warn(`No data files kept: ${why}, but hb found no files`);
    return null;
  }
}
