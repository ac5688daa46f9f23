/** A test helper that changes a simulated cluster's configuration by command and by reload. */
import { hashOfConfigText } from "../../../../src/config/mod.ts";
import type { ClusterConfig, NodeName } from "../../../../src/model/mod.ts";
import type {
  ClusterStatusSnapshot,
  ConfigChangeRequest,
} from "../../../../src/engine/node/mod.ts";
import { ACCEPTED_REVISION_REGISTER } from "../../../../src/engine/reconfiguration/records.ts";
import { configTextOf } from "../../../sim/cluster/config_distribution.ts";
import { Rig, WEB } from "./rig.ts";

export class TransactionRig {
  readonly rig: Rig;

  constructor(nodes = 3, more: readonly string[] = []) {
    this.rig = Rig.settled({ ...WEB, nodes, more });
  }

  /**
   * Returns version number `version` of the test configuration. Versions differ only in the
   * start-up timeout `initdead`, which is one of the quorum settings.
   */
  file(version: number): ClusterConfig {
    return { ...this.rig.config, initdead: this.rig.config.initdead + version * 1000 };
  }

  /** The version number of each node's cluster.toml, as passed to `file()`. */
  get versions(): readonly number[] {
    const { config, names } = this.rig;
    return names.map((name) => (this.#fileOf(name).initdead - config.initdead) / 1000);
  }

  #fileOf(name: NodeName): ClusterConfig {
    return this.rig.host(name).file ?? this.rig.config;
  }

  snapshot(name: NodeName): ClusterStatusSnapshot {
    return this.rig.daemons.get(name)!.node.snapshot(this.rig.host(name).clock.at(this.rig.now));
  }

  get numbers(): readonly number[] {
    return this.rig.names.map((name) => this.snapshot(name).revisions!.loaded.number);
  }

  submit(name: NodeName, version: number, more: Partial<ConfigChangeRequest> = {}): string | null {
    return this.rig.sendRequest(name, {
      kind: "changeConfig",
      id: "test",
      text: configTextOf(this.file(version)),
      base: hashOfConfigText(configTextOf(this.#fileOf(name))),
      what: "set cluster.initdead",
      login: "alice",
      force: false,
      withoutQuorum: false,
      ...more,
    }, "root (uid 0)");
  }

  outcome(name: NodeName): string | undefined {
    return this.snapshot(name).revisions?.changes.at(-1)?.state;
  }

  change(
    name: NodeName,
    version: number,
    more: Partial<ConfigChangeRequest> = {},
  ): string | undefined {
    const refusal = this.submit(name, version, more);
    this.rig.run(2000);
    return refusal ?? this.outcome(name);
  }

  stop(...names: readonly NodeName[]): void {
    for (const name of names) this.rig.kill(name);
    this.rig.run(5000);
  }

  start(name: NodeName): void {
    this.rig.start(name);
    this.rig.run(5000);
  }

  reinstall(name: NodeName, version: number): void {
    this.stop(name);
    const host = this.rig.host(name);
    host.disk.saved = host.runtime.saved = host.disk.config = null;
    host.file = this.file(version);
    this.start(name);
  }

  isolate(name: NodeName): void {
    for (const other of this.rig.names.filter((one) => one !== name)) {
      this.rig.network.cut(name, other);
      this.rig.network.cut(other, name);
    }
  }

  /**
   * Disconnects the node `isolated` from the network during a configuration change. This happens as
   * soon as another node has accepted and saved the change, before the commit.
   */
  isolateOnAccept(isolated: NodeName): void {
    this.rig.afterStep = () => {
      const hasSaved = (name: NodeName) =>
        name !== isolated &&
        ACCEPTED_REVISION_REGISTER.read(this.rig.host(name).disk.saved!.settings) !== null;
      if (!this.rig.names.some(hasSaved)) return;
      this.isolate(isolated);
      this.rig.afterStep = () => {};
    };
  }
}
