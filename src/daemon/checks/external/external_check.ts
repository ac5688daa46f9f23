/**
 * Detects a service that works on its active node but that other nodes cannot reach.
 *
 * 1. Each standby node runs the service's health check through the virtual IP, and reports its
 *    number of consecutive failures. Failures alone prove little, because the service may be moving
 *    or down. The active node detects the latter itself.
 * 2. The active node then runs the same check locally.
 * 3. It warns if its own check keeps passing while a standby node's number of failures rises. It
 *    ignores a standby node that has lost its own network.
 *
 * No step depends on a clock, so a slow node cannot cause a false alarm.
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
  virtualIpConnectivityOf,
} from "../../../model/mod.ts";
import type { NodeView } from "../../../engine/node/mod.ts";
import { reachesNoPingNode } from "../../../views/status/mod.ts";
import type { ServiceToHealthCheckViaVip } from "../../../config/mod.ts";

export interface ServiceReachabilityCheckIo {
  run(check: HealthCheck): Promise<HealthCheckResult>;
  advise(endpoint: HealthCheckEndpoint): Promise<string>;
  isLocal(address: string): boolean;
}

/**
 * A standby node must report this many new health check failures before the active node warns that
 * the service is unreachable. One is not enough, because a single check may have begun before the
 * service was healthy.
 */
const MIN_FAILURES = 2;
const MAX_DETAIL = 200;
const MAX_ADVICE = 500;

export class ServiceReachabilityCheck {
  failure: StandbyHealthCheckFailure | null = null;
  unreachable: ServiceUnreachableFromStandby | null = null;
  /**
   * Maps each standby node to the number of failed checks that it had reported when the same check
   * began to pass on this node. Only later failures cause a warning. Null while the check is not
   * passing on this node.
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
    if (active === undefined) return;
    // A standby node that has the address too, as on kube-ipvs0 or lo, would only test itself.
    if (this.host.isLocal(this.target.endpoint.host)) this.failure = null;
    else await this.#observe(active);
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
    const { resource, check, endpoint, vip } = this.target;
    const isCutOff = (node: NodeView): boolean =>
      reachesNoPingNode(node) || virtualIpConnectivityOf(vip, node.attributes.transient) === "none";
    // If this node seems cut off too, the ping nodes may have failed, and all checks still count.
    const isSuspect = nodes.some((node) => node.name === this.self && isCutOff(node));
    const failures = nodes.filter((node) => isSuspect || !isCutOff(node)).flatMap((
      { name: from, externalChecks },
    ) =>
      (externalChecks?.failures ?? [])
        .filter((one) => one.resource === resource && one.active === this.self)
        .map((one) => ({ ...one, from }))
    );
    if (failures.length === 0) return this.#withdraw();
    const { verdict } = await this.host.run(check);
    if (verdict === "unknown") return;
    if (verdict === "failed") return this.#withdraw();
    const before = this.#baseline;
    // Record each standby node's current number of failures as a baseline. Only later failures
    // count towards a warning. The first time that the local check passes, the baseline stays
    // empty, because the numbers were read before that check ran. The next update fills it.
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
