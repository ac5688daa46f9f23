/**
 * A standby node runs health checks against the virtual IPs on other nodes. This module stores the
 * results for the node's report. They never affect where resources run.
 */
import type {
  Event,
  NodeName,
  ServiceUnreachableFromStandby,
  StandbyHealthCheckReport,
} from "../../../model/mod.ts";

export class StandbyHealthCheckResultStore {
  #report: StandbyHealthCheckReport | undefined;

  constructor(private readonly node: NodeName) {}

  /**
   * The results of the health checks that this node, as a standby, sends to virtual IPs on other
   * nodes. Undefined if no check fails.
   */
  get report(): StandbyHealthCheckReport | undefined {
    return this.#report;
  }

  /**
   * Stores new results of the health checks that this node runs against other nodes' virtual IPs.
   * Returns an event for each service that has become unreachable or has recovered.
   */
  update(report: StandbyHealthCheckReport): readonly Event[] {
    const { node } = this;
    const [before, after] = [this.#report?.unreachable ?? [], report.unreachable];
    this.#report = report.failures.length + after.length > 0 ? report : undefined;
    return [
      ...without(before, after)
        .map(({ resource }): Event => ({ kind: "externalCheckCleared", node, resource })),
      ...without(after, before)
        .map((service): Event => ({ kind: "externalCheckFailed", node, ...service })),
    ];
  }
}

type Services = readonly ServiceUnreachableFromStandby[];

const without = (services: Services, others: Services): Services =>
  services.filter(({ resource }) => others.every((other) => other.resource !== resource));
