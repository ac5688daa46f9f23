/**
 * A simulated cluster for testing the state that nodes save and replicate: runtime settings, and
 * how offline nodes went down.
 */
import type { ClusterConfig, NodeName } from "../../../../src/model/mod.ts";
import { asNodeName } from "../../../../src/model/mod.ts";
import type {
  AdminOrAgentRequest,
  ClusterStatusSnapshot,
  Effect,
} from "../../../../src/engine/node/mod.ts";
import { clusterConfig, type ClusterShape } from "../../../support/cluster_config.ts";
import { LossyRig } from "./lossy_rig.ts";

export const [n1, n2, n3] = [asNodeName("n1"), asNodeName("n2"), asNodeName("n3")];
export const FULL = "No space left on device";
export const FENCING = [
  '[fencing]\naction = "off"',
  '[[fence]]\nname = "power"\nagent = "command"\ncommand = ["/usr/local/bin/power"]',
];

/** Builds a configuration with one group, `db`, which prefers n1. */
export const configOf = (shape: ClusterShape): ClusterConfig =>
  clusterConfig({ groups: ["db: postgres prefer n1"], ...shape });

export class RecordRig extends LossyRig {
  static of(shape: ClusterShape): RecordRig {
    const rig = new RecordRig(configOf(shape));
    rig.startAll(...rig.names);
    return rig;
  }

  /** Runs the cluster for longer than `initdead`. */
  settle(): void {
    this.run(10_000);
  }

  startAll(...names: readonly NodeName[]): void {
    for (const name of names) this.start(name);
    this.settle();
  }

  shutDown(...names: readonly NodeName[]): void {
    for (const name of names) {
      this.sendInput(name, { kind: "leave" });
      this.run(3000);
    }
  }

  /** Powers off all these hosts simultaneously, and starts them again. */
  powerCycle(...names: readonly NodeName[]): void {
    for (const name of names) this.crash(name);
    this.startAll(...names);
  }

  /** Submits a command as the control socket does, and returns the reply. */
  command(name: NodeName, request: AdminOrAgentRequest): Effect & { kind: "reply" } {
    const id = this.steps.length;
    const reply = () => this.effects(name, "reply").find((effect) => effect.id === id);
    this.sendInput(name, { kind: "request", id, request, confirm: true, wall: this.now });
    for (let waited = 0; waited < 10_000 && reply() === undefined; waited += 50) this.run(50);
    return reply()!;
  }

  snapshot(name: NodeName): ClusterStatusSnapshot {
    return this.daemons.get(name)!.node.snapshot(this.host(name).clock.at(this.now));
  }

  /** The targets of all fence calls so far. */
  get fenced(): readonly (NodeName | null)[] {
    return this.names.flatMap((name) => this.effects(name, "runFence"))
      .flatMap(({ operation }) => operation.action === "off" ? [operation.target] : []);
  }

  get active(): readonly NodeName[] {
    return this.activeNodesOf("postgres");
  }
}
