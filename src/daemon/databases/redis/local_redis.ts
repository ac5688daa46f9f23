/** Guards the operations of a replicated `ocf:heartbeat:redis` instance. */
import {
  OCF,
  type RawAgentRunResult,
  type ResourceAgentOperation,
} from "../../../engine/executor/mod.ts";
import type { AgentAction, Millis, ResourceId } from "../../../model/mod.ts";
import { databaseInstancesOf } from "../../../views/status/mod.ts";
import type { RunAgent } from "../../agent/run_agent.ts";
import { DatabaseWatch } from "../database_watch.ts";
import type { LocalDatabase, LocalHost } from "../local_database.ts";
import type { Probe } from "../probe.ts";
import { awaitReplicas } from "./await_replicas.ts";
import { LostWrites } from "./lost_writes.ts";
import { keepRedisFiles } from "./redis_files.ts";
import { RedisProbe } from "./redis_probe.ts";

/** An agent that cannot log in retries its demotion forever. The stop that follows needs no login. */
const FAILING_DEMOTION: Millis = 3000;

export class LocalRedis implements LocalDatabase {
  readonly watch: DatabaseWatch;
  readonly #lostWrites: LostWrites;

  constructor(
    private readonly id: ResourceId,
    private readonly host: LocalHost,
    private readonly probe: Probe & Pick<RedisProbe, "hasIgnoredDump"> = new RedisProbe(host),
  ) {
    this.watch = new DatabaseWatch(probe, host);
    this.#lostWrites = new LostWrites(id, () => keepRedisFiles(host.params()), host.warn);
  }

  async around(
    { action, isLocal }: ResourceAgentOperation,
    run: RunAgent,
  ): Promise<RawAgentRunResult> {
    const { watch } = this;
    const output = await this.#objectionTo(action);
    if (output !== null) return { kind: "exited", status: OCF.error, output, notes: [] };
    // A node that has lost its lease must stop without delay.
    if (action === "demote" && !isLocal && watch.facts.isPrimary) {
      await awaitReplicas(this.id, await watch.refresh(), this.host);
    }
    const signal = action === "demote" && this.host.isAgentFailing()
      ? AbortSignal.timeout(FAILING_DEMOTION)
      : undefined;
    const outcome = await watch.during(action, () => run({ signal }));
    const hasFailed = outcome.kind === "exited" && outcome.status === OCF.error;
    // The DC must have the new position before it plans the next step.
    if (action !== "monitor" || hasFailed) await watch.refresh();
    return outcome;
  }

  /** Returns why the agent must not run, or null. It resynchronizes in these three actions. */
  async #objectionTo(action: AgentAction): Promise<string | null> {
    if (action === "start" || action === "notify") return await this.#keepFiles();
    // The stop after a failed demotion saves the memory, and the next start keeps those files.
    return action === "demote" && this.#hasOtherPrimary() && !this.#isCache()
      ? `ocf-exit-reason:${this.id} has run as a second primary, so hb restarts it to keep its data`
      : null;
  }

  async #keepFiles(): Promise<string | null> {
    const own = await this.watch.refresh();
    const primary = this.host.instance()?.primary;
    const { hasIgnoredDump } = this.probe;
    return await this.#lostWrites.keep({ own, primary, isCache: this.#isCache(), hasIgnoredDump });
  }

  #hasOtherPrimary(): boolean {
    const snapshot = this.host.snapshot();
    return databaseInstancesOf(snapshot).some(({ resource, here }) =>
      resource.id === this.id && here.node !== snapshot.node && here.promoted
    );
  }

  #isCache(): boolean {
    const unit = this.host.instance()?.unit.name;
    return this.host.config().clones.some(({ name, meta }) =>
      name === unit && meta.promoteOutdated
    );
  }
}
