/** Faults in a service's backend, start-up or installation. */
import { resourceIdWithoutInstanceNumber } from "../../../src/engine/executor/mod.ts";
import type { Millis, NodeName, ResourceId } from "../../../src/model/mod.ts";

export type ServiceFault =
  & {
    readonly nodes: readonly NodeName[];
    readonly resource: ResourceId;
    readonly for: Millis;
  }
  & (
    /** The service runs, but its health check fails. A restart does not help. */
    | { readonly kind: "backendDown" }
    /** The checked page times out, but the server still responds. */
    | { readonly kind: "backendSlow" }
    /** The process lives, but refuses connections, as HAProxy does in a reload that it rejects. */
    | { readonly kind: "portClosed" }
    /** On the node that has `address`, the service is full. It still serves its clients. */
    | { readonly kind: "rush"; readonly address: ResourceId }
    /** Each attempt of the health check gets an error with the probability `rate`. */
    | { readonly kind: "backendFlaky"; readonly rate: number }
    /** One attempt of the health check gets no response. */
    | { readonly kind: "checkGlitch" }
    /** After each start, the service fails its health check for `takes` milliseconds. */
    | { readonly kind: "slowStart"; readonly takes: Millis }
    /** The agent's start exits with `status`. */
    | { readonly kind: "startsFail"; readonly status: number }
    /** The agent is not installed until the fault ends. */
    | { readonly kind: "agentMissing" }
  );

/** The service faults that are active on one host. */
export class ServiceFaults {
  readonly #active = new Set<ServiceFault>();

  /** Activates the fault, and returns a function that ends it. */
  add(fault: ServiceFault): () => void {
    this.#active.add(fault);
    return () => this.#active.delete(fault);
  }

  /** Ends a fault that strikes only once. Returns true if it was active. */
  consume(kind: ServiceFault["kind"], id: ResourceId): boolean {
    const fault = this.find(kind, id);
    return fault !== undefined && this.#active.delete(fault);
  }

  clear(): void {
    this.#active.clear();
  }

  find<Kind extends ServiceFault["kind"]>(
    kind: Kind,
    id: ResourceId,
  ): (ServiceFault & { kind: Kind }) | undefined {
    if (this.#active.size === 0) return undefined;
    return this.#active.values().find((fault): fault is ServiceFault & { kind: Kind } =>
      fault.kind === kind && fault.resource === resourceIdWithoutInstanceNumber(id)
    );
  }
}

export function describeServiceFault(fault: ServiceFault): string {
  const where = `${fault.resource} on ${fault.nodes.join(" ")}`;
  switch (fault.kind) {
    case "backendDown":
      return `the backend of ${where} is down`;
    case "backendSlow":
      return `the backend of ${where} is slow`;
    case "portClosed":
      return `${where} closes its port`;
    case "rush":
      return `the clients of ${fault.address} fill ${where}`;
    case "backendFlaky":
      return `the backend of ${where} fails ${100 * fault.rate}% of the requests`;
    case "checkGlitch":
      return `one check of ${where} fails`;
    case "slowStart":
      return `${where} needs ${fault.takes} ms to start`;
    case "startsFail":
      return `starts of ${where} exit with status ${fault.status}`;
    case "agentMissing":
      return `the agent of ${where} is missing`;
  }
}
