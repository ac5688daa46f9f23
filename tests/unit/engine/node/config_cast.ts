/** Test helpers that change a cluster's configuration and record downtime and split brains. */
import type { ClusterConfig, NodeName } from "../../../../src/model/mod.ts";
import { clusterConfig, type Shape } from "../../../support/cluster_config.ts";
import { Rig } from "./rig.ts";

export type Change = (config: ClusterConfig) => ClusterConfig;

/** A simulated cluster whose resources are watched during configuration changes. */
export class Cast {
  readonly rig: Rig;
  /** The node that initially runs the resource. */
  readonly holder: NodeName;
  readonly others: readonly NodeName[];
  /** The times at which the resource ran on more than one node. */
  readonly doubles: string[] = [];
  /** The number of steps after the initial start in which no node ran the resource. */
  #nobody = 0;

  constructor(shape: Shape, up: number = shape.nodes, file?: Change) {
    const config = clusterConfig(shape);
    this.rig = new Rig(config);
    const started = this.rig.names.slice(0, up);
    for (const name of started) {
      this.rig.host(name).file = file?.(config) ?? null;
      this.rig.start(name);
    }
    this.rig.run(4000);
    this.holder = started.find((name) => this.rig.runsOn(name).length > 0)!;
    this.others = started.filter((name) => name !== this.holder);
    this.rig.steps.length = 0;
    this.rig.afterStep = () => {
      const holders = this.rig.names.filter((name) => this.rig.runsOn(name).length > 0);
      if (holders.length > 1) this.doubles.push(`${holders.join(" ")} at ${this.rig.now}`);
      if (holders.length === 0) this.#nobody += 1;
    };
  }

  get wasStopped(): boolean {
    return this.#nobody > 0;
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

  cutOffHolder(): void {
    for (const other of this.rig.names.filter((name) => name !== this.holder)) {
      this.rig.network.break(this.holder, other);
      this.rig.network.break(other, this.holder);
    }
  }

  isInForce(file: ClusterConfig, ...names: readonly NodeName[]): boolean {
    return names.every((name) => this.rig.host(name).disk.config?.inForce === file);
  }
}
