/** Test helpers that change a cluster's configuration and record downtime and split brains. */
import type { ClusterConfig, NodeName } from "../../../../src/model/mod.ts";
import { clusterConfig, type ClusterShape } from "../../../support/cluster_config.ts";
import { Rig } from "./rig.ts";

export type ConfigEdit = (config: ClusterConfig) => ClusterConfig;

/** A simulated cluster whose resources are watched during configuration changes. */
export class ReconfigurationRig {
  readonly rig: Rig;
  /** The node that initially runs the resource. */
  readonly activeNode: NodeName;
  readonly others: readonly NodeName[];
  /** The times at which the resource ran on more than one node. */
  readonly splitBrains: string[] = [];
  /**
   * Measures downtime: the number of simulation steps in which no node ran the resource. The
   * cluster's initial startup is not counted.
   */
  #stepsWithoutService = 0;

  constructor(shape: ClusterShape, up: number = shape.nodes, file?: ConfigEdit) {
    const config = clusterConfig(shape);
    this.rig = new Rig(config);
    const started = this.rig.names.slice(0, up);
    for (const name of started) {
      this.rig.host(name).file = file?.(config) ?? null;
      this.rig.start(name);
    }
    this.rig.run(4000);
    this.activeNode = started.find((name) => this.rig.runsOn(name).length > 0)!;
    this.others = started.filter((name) => name !== this.activeNode);
    this.rig.steps.length = 0;
    this.rig.afterStep = () => {
      const activeNodes = this.rig.names.filter((name) => this.rig.runsOn(name).length > 0);
      if (activeNodes.length > 1) {
        this.splitBrains.push(`${activeNodes.join(" ")} at ${this.rig.now}`);
      }
      if (activeNodes.length === 0) this.#stepsWithoutService += 1;
    };
  }

  get wasStopped(): boolean {
    return this.#stepsWithoutService > 0;
  }

  get config(): ClusterConfig {
    return this.rig.config;
  }

  /** Reloads the file on each node in turn, 1.5 s apart. */
  reload(file: ClusterConfig, ...names: readonly NodeName[]): void {
    for (const name of names) {
      this.rig.reload(name, file);
      this.rig.run(1500);
    }
  }

  isolateActiveNode(): void {
    for (const other of this.rig.names.filter((name) => name !== this.activeNode)) {
      this.rig.network.break(this.activeNode, other);
      this.rig.network.break(other, this.activeNode);
    }
  }

  isActiveOn(file: ClusterConfig, ...names: readonly NodeName[]): boolean {
    return names.every((name) => this.rig.host(name).disk.config?.active === file);
  }
}
