/** A simulated cluster that drops selected messages and detects split brains. */
import type { ClusterConfig, NodeName } from "../../../../src/model/mod.ts";
import type { EngineInput } from "../../../../src/engine/node/mod.ts";
import type { DecodedPeerMessage } from "../../../../src/engine/wire/mod.ts";
import type { SimulatedDaemon } from "../../../sim/cluster/daemon.ts";
import { MessageSniffer } from "../../../sim/cluster/message_sniffer.ts";
import { Rig } from "./rig.ts";

/** Returns true if the message must be dropped. */
export type MessageLossFilter = (
  from: NodeName,
  to: NodeName,
  message: DecodedPeerMessage | null,
) => boolean;

export class LossyRig extends Rig {
  loses: MessageLossFilter = () => false;
  readonly #stranger = new MessageSniffer();

  static started(config: ClusterConfig, settle: number, seed = 1): LossyRig {
    const rig = new LossyRig(config, seed);
    for (const name of rig.names) rig.start(name);
    rig.run(settle);
    return rig;
  }

  override deliver(name: NodeName, daemon: SimulatedDaemon, input: EngineInput): void {
    if (input.kind === "datagram") {
      const read = this.#stranger.read(input.bytes);
      if (read !== null && this.loses(read.from, name, read.message)) return;
    }
    super.deliver(name, daemon, input);
  }

  partition(one: string, other: string): () => void {
    const repairs = [this.network.cut(one, other), this.network.cut(other, one)];
    return () => repairs.forEach((repair) => repair());
  }

  get leader(): NodeName {
    return this.names.find((name) => this.daemons.get(name)?.node.lastPlan) as NodeName;
  }

  /** Moves a resource or group to the node `at`, and then runs the simulation for two seconds. */
  place(unit: string, at: NodeName): void {
    this.sendRequest(this.leader, { kind: "move", unit: unit as never, to: at });
    this.run(2000);
  }

  activeNodesOf(id: string): readonly NodeName[] {
    return [...this.hosts].filter(([, host]) => host.running.has(id as never)).map(([name]) =>
      name
    );
  }

  /**
   * Runs `play` and returns every period in which a resource ran on several hosts, such as `vip on
   * n1 and n3 for 1500 ms`.
   */
  splitBrainsDuring(play: () => void): readonly string[] {
    const since = new Map<string, number>();
    const found: string[] = [];
    this.afterStep = () => {
      for (const { id } of this.config.resources) {
        const on = this.activeNodesOf(id);
        const what = `${id} on ${on.join(" and ")}`;
        if (on.length > 1 && !since.has(what)) since.set(what, this.now);
        for (const [key, from] of since) {
          if (!key.startsWith(`${id} on `) || (on.length > 1 && key === what)) continue;
          found.push(`${key} for ${Math.round(this.now - from)} ms`);
          since.delete(key);
        }
      }
    };
    play();
    for (const key of since.keys()) found.push(`${key}, still ongoing`);
    return found;
  }
}
