/**
 * Simulates readiness checks, in which a node verifies that it could start each resource. The
 * checks are disabled until a test calls `enable` or injects the `unready` fault, which makes one
 * check fail.
 */
import type { Millis, NodeName, ResourceConfig } from "../../../src/model/mod.ts";
import type { SimulatedCluster, SimulatedDaemon } from "./cluster.ts";

export class SimulatedReadiness {
  duration: Millis = 100;
  /** Null if the search for the disks' users ends only with the verification. */
  searchDuration: Millis | null = null;
  #isEnabled = false;
  readonly #broken = new Set<string>();

  constructor(private readonly cluster: SimulatedCluster) {}

  /**
   * Makes every node check whether it could start its resources, now and at each start of its
   * daemon.
   */
  enable(): void {
    this.#isEnabled = true;
    for (const [name, daemon] of this.cluster.daemons) {
      this.cluster.onHost(name, 0, () => this.start(name, daemon));
    }
  }

  /**
   * Makes the resource's preflight command fail on the node from now on. Returns a function that
   * ends the fault.
   */
  breakOn(node: NodeName, resource: string): () => void {
    this.#broken.add(`${node} ${resource}`);
    return () => this.#broken.delete(`${node} ${resource}`);
  }

  repairAll(): void {
    this.#broken.clear();
    if (this.#isEnabled) this.enable();
  }

  start(name: NodeName, daemon: SimulatedDaemon): void {
    if (this.#isEnabled) this.cluster.deliver(name, daemon, { kind: "readinessDue" });
  }

  search(name: NodeName, daemon: SimulatedDaemon): void {
    if (this.searchDuration === null) return;
    const end = () => this.cluster.deliver(name, daemon, { kind: "disksSearched" });
    this.cluster.onHost(name, this.searchDuration, end);
  }

  verify(name: NodeName, daemon: SimulatedDaemon, resources: readonly ResourceConfig[]): void {
    const { faults } = this.cluster.host(name);
    const findings = [
      ...resources.filter(({ id }) => this.#broken.has(`${name} ${id}`))
        .map(({ id }) => ({ kind: "preflight", resource: id, reason: "syntax error" } as const)),
      ...resources.filter(({ id }) => faults.find("agentMissing", id)).map(({ id }) =>
        ({ kind: "file", resource: id, path: `/agents/${id}`, reason: "no such file" }) as const
      ),
    ];
    this.cluster.onHost(
      name,
      this.duration,
      () => this.cluster.deliver(name, daemon, { kind: "readinessVerified", findings }),
    );
  }
}
