/** Guards the operations of a replicated `ocf:heartbeat:redis` instance. */
import {
  OCF,
  type RawAgentRunResult,
  type ResourceAgentOperation,
} from "../../../engine/executor/mod.ts";
import type { Millis, ResourceId } from "../../../model/mod.ts";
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
    // The agent resynchronizes in these two actions.
    const output = action === "start" || action === "notify" ? await this.#keepFiles() : null;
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

  async #keepFiles(): Promise<string | null> {
    const own = await this.watch.refresh();
    const { unit, primary } = this.host.instance() ?? {};
    const isCache = this.host.config().clones
      .some(({ name, meta }) => name === unit?.name && meta.promoteOutdated);
    const { hasIgnoredDump } = this.probe;
    return await this.#lostWrites.keep({ own, primary, isCache, hasIgnoredDump });
  }
}
