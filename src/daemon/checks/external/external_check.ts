/**
 * Detects a service that works on its active node but that other nodes cannot reach. Standby nodes
 * run the service's health check through its virtual IP.
 *
 * A failure on a standby node proves little. The service may be moving, or it may be down, which
 * the active node detects itself. So a standby node only reports its count of consecutive failures.
 * The active node then runs the check locally, and warns if the check keeps passing while that
 * count rises. This rule uses no clock, so a slow node cannot cause a false alarm.
 */
import {
  type HealthCheck,
  healthCheckDisplayName,
  type HealthCheckEndpoint,
  type HealthCheckResult,
  type NodeName,
  type ServiceUnreachableFromStandby,
  type StandbyHealthCheckFailure,
  truncateWithEllipsis,
} from "../../../model/mod.ts";
import type { NodeView } from "../../../engine/node/mod.ts";
import type { ServiceToHealthCheckViaVip } from "./targets.ts";

export interface ServiceReachabilityCheckIo {
  run(check: HealthCheck): Promise<HealthCheckResult>;
  advise(endpoint: HealthCheckEndpoint): Promise<string>;
}

/**
 * The number of new failed health checks that a standby node must report before the active node
 * warns that the service is unreachable. One failure is not enough: that check may have begun
 * before the service passed its check on the active node.
 */
const MIN_FAILURES = 2;
const MAX_DETAIL = 200;
const MAX_ADVICE = 500;

export class ServiceReachabilityCheck {
  failure: StandbyHealthCheckFailure | null = null;
  unreachable: ServiceUnreachableFromStandby | null = null;
  /**
   * Each standby node's count of failed checks at the time when the local check began to pass. Only
   * failures beyond this count lead to a warning. Null while the local check does not pass.
   */
  #baseline: ReadonlyMap<NodeName, number> | null = null;

  constructor(
    readonly target: ServiceToHealthCheckViaVip,
    private readonly self: NodeName,
    private readonly host: ServiceReachabilityCheckIo,
  ) {}

  /**
   * Runs one round of the check. A standby node tests the service through its virtual IP. The
   * active node repeats the test locally if a standby node reports failures.
   * @param serving the node that runs both the service and the virtual IP, or null.
   */
  async update(serving: NodeName | null, nodes: readonly NodeView[]): Promise<void> {
    const active = nodes.find(({ name, maintenance }) => name === serving && !maintenance);
    if (this.failure?.active !== active?.name) this.failure = null;
    if (active?.name === this.self) return await this.#confirm(nodes);
    this.#withdraw();
    if (active !== undefined) await this.#observe(active);
  }

  async #observe({ name: active, externalChecks }: NodeView): Promise<void> {
    const { resource, check } = this.target;
    const { verdict, cause, detail } = await this.host.run(check);
    const isConfirmed = this.failure !== null &&
      externalChecks?.unreachable.some((one) => one.resource === resource);
    if (verdict === "passed") this.failure = null;
    else if (!isConfirmed && (verdict === "failed" || cause === "setup")) {
      const attempts = (this.failure?.attempts ?? 0) + 1;
      this.failure = {
        resource,
        active,
        detail: truncateWithEllipsis(detail, MAX_DETAIL),
        attempts,
      };
    }
  }

  async #confirm(nodes: readonly NodeView[]): Promise<void> {
    const { resource, check, endpoint } = this.target;
    const failures = nodes.flatMap(({ name: from, externalChecks }) =>
      (externalChecks?.failures ?? [])
        .filter((one) => one.resource === resource && one.active === this.self)
        .map((one) => ({ ...one, from }))
    );
    if (failures.length === 0) return this.#withdraw();
    const { verdict } = await this.host.run(check);
    if (verdict === "unknown") return;
    if (verdict === "failed") return this.#withdraw();
    const before = this.#baseline;
    // Record each standby node's failure count, so that only later failures count towards a
    // warning. Record nothing the first time that the local check passes, because these counts were
    // read before that check ran. The next update records them.
    this.#baseline = new Map(
      before &&
        failures.map((
          { from, attempts },
        ) => [from, Math.min(attempts, before.get(from) ?? attempts)]),
    );
    const confirmed = failures.find(({ from, attempts }) =>
      this.unreachable !== null ||
      attempts - (before?.get(from) ?? attempts) >= Math.max(MIN_FAILURES, check.fall)
    );
    if (confirmed === undefined) return;
    this.unreachable = {
      resource,
      check: truncateWithEllipsis(healthCheckDisplayName(check), MAX_DETAIL),
      from: confirmed.from,
      detail: confirmed.detail,
      advice: truncateWithEllipsis(await this.host.advise(endpoint), MAX_ADVICE),
    };
  }

  #withdraw(): void {
    this.unreachable = null;
    this.#baseline = null;
  }
}
