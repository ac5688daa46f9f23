/** Runs the resources' recurring health checks, and adds the evidence that needs several attempts. */
import { parseIp } from "../../../base/mod.ts";
import type { HealthCheckAttempt } from "../../../engine/executor/mod.ts";
import { bootNow } from "../../../host/system/clock.ts";
import {
  type HealthCheckEndpoint,
  healthCheckEndpoint,
  type HealthCheckResult,
  type ResourceId,
} from "../../../model/mod.ts";
import { AcceptQueue } from "./accept_queue.ts";
import { LifeWatch } from "./life_watch.ts";
import { isLocalAddress, runLocalHealthCheck } from "./local_check.ts";
import { RateLimit } from "./rate_limit.ts";

interface Watch {
  readonly endpoint: HealthCheckEndpoint;
  readonly life: LifeWatch;
  /** Null if the check may lead to another host. */
  readonly queue: AcceptQueue | null;
  readonly limit: RateLimit;
}

export class WatchedChecks {
  readonly #watches = new Map<ResourceId, Watch>();

  async run(
    id: ResourceId,
    attempt: HealthCheckAttempt,
    signal?: AbortSignal,
  ): Promise<HealthCheckResult> {
    const watch = this.#watchFor(id, attempt);
    if (watch === null) return await runLocalHealthCheck(attempt, signal);
    const paused = watch.limit.resultAt(bootNow());
    if (paused !== null) {
      const { verdict } = await runWatched(watch, asTcpCheck(attempt, watch.endpoint), signal);
      if (verdict === "passed") return paused;
    }
    return watch.limit.note(await runWatched(watch, attempt, signal), bootNow());
  }

  /** Closes any open attempt, for which a graceful stop would wait. */
  forget(id: ResourceId): void {
    this.#watches.get(id)?.life.reset();
    this.#watches.delete(id);
  }

  /** Only a check by TCP names a port whose connections hb can read. */
  #watchFor(id: ResourceId, { check, virtualIps }: HealthCheckAttempt): Watch | null {
    const [endpoint, known] = [healthCheckEndpoint(check), this.#watches.get(id)];
    const isSame = known !== undefined &&
      JSON.stringify(known.endpoint) === JSON.stringify(endpoint) &&
      known.life.virtualIps.symmetricDifference(virtualIps).size === 0;
    if (isSame) return known;
    this.forget(id);
    if (endpoint === null || endpoint.protocol === "udp") return null;
    const life = new LifeWatch(endpoint.port, virtualIps);
    const watch = { endpoint, life, queue: queueOf(endpoint, virtualIps), limit: new RateLimit() };
    this.#watches.set(id, watch);
    return watch;
  }
}

function queueOf(
  { host, port }: HealthCheckEndpoint,
  virtualIps: ReadonlySet<string>,
): AcceptQueue | null {
  if (host === "localhost") return new AcceptQueue(port, ["127.0.0.1", "::1"]);
  const isLocal = virtualIps.has(host) || (parseIp(host) !== null && isLocalAddress(host));
  return isLocal ? new AcceptQueue(port, [host]) : null;
}

/** The server does not see a TCP check, so a rate limit does not count it. */
const asTcpCheck = (
  { check: { timeout }, virtualIps }: HealthCheckAttempt,
  { host, port }: HealthCheckEndpoint,
): HealthCheckAttempt => ({
  check: { tcp: `${host.includes(":") ? `[${host}]` : host}:${port}`, timeout },
  virtualIps,
});

async function runWatched(
  { life, queue }: Watch,
  attempt: HealthCheckAttempt,
  signal: AbortSignal | undefined,
): Promise<HealthCheckResult> {
  const { tcp, timeout } = attempt.check;
  const result = await runLocalHealthCheck(attempt, signal, (open) => life.keep(open));
  if (result.verdict !== "passed" || tcp === undefined || queue === null) {
    return life.annotate(result);
  }
  const isStalled = queue.isStalled(timeout, bootNow());
  if (!isStalled.ok) {
    return life.annotate({
      ...result,
      detail: `${result.detail}; queue unknown: ${isStalled.problem}`,
    });
  }
  if (!isStalled.value) return life.annotate(result);
  // Without its process, a full server would look frozen at first.
  await life.search();
  const detail = "clients are waiting, and the server accepts none";
  return life.annotate({ verdict: "failed", cause: "timeout", detail, isQueueStalled: true });
}
