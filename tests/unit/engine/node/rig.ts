/**
 * A simulated cluster with a reliable network, which records every input and the resulting effects
 * of its nodes.
 */
import { Random } from "../../../../src/base/mod.ts";
import type { ClusterConfig, Event, Instant, NodeName } from "../../../../src/model/mod.ts";
import type { AdminOrAgentRequest, Effect, EngineInput } from "../../../../src/engine/node/mod.ts";
import type { DecodedPeerMessage } from "../../../../src/engine/wire/mod.ts";
import { clusterConfig, type ClusterShape } from "../../../support/cluster_config.ts";
import { SimulatedCluster, type SimulatedDaemon, TEST_KEYS } from "../../../sim/cluster/cluster.ts";
import { MessageSniffer } from "../../../sim/cluster/message_sniffer.ts";

export interface RecordedStep {
  readonly name: NodeName;
  readonly input: EngineInput;
  readonly now: Instant;
  readonly effects: readonly Effect[];
}

/** Start and stop take at most 50 ms, a datagram at most 1 ms. */
const AGENT_TIMING = { slowestStart: 50, slowestStop: 50, startFails: 0 };
const RELIABLE_NETWORK = { loss: 0, doubling: 0, slowest: 1 };

/** A group of two resources that prefers n1. */
export const WEB: Omit<ClusterShape, "nodes"> = {
  groups: ["web: vip nginx prefer n1"],
  defaults: ['monitor = "1s"', "migration_threshold = 1"],
};

export class Rig extends SimulatedCluster {
  readonly steps: RecordedStep[] = [];
  readonly #watched = new WeakSet<SimulatedDaemon>();

  constructor(config: ClusterConfig, seed = 1, temper = AGENT_TIMING) {
    super(config, new Random(seed), RELIABLE_NETWORK, temper);
  }

  /** Starts all nodes, and runs the cluster for three seconds. */
  static settled(shape: ClusterShape, seed = 1): Rig {
    const rig = new Rig(clusterConfig(shape), seed);
    for (const name of rig.names) rig.start(name);
    rig.run(3000);
    rig.steps.length = 0;
    return rig;
  }

  override deliver(name: NodeName, daemon: SimulatedDaemon, input: EngineInput): void {
    if (!this.#watched.has(daemon)) {
      this.#watched.add(daemon);
      const step = daemon.node.step.bind(daemon.node);
      daemon.node.step = (input, now) => {
        const effects = step(input, now);
        this.noteStep({ name, input, now, effects });
        return effects;
      };
    }
    super.deliver(name, daemon, input);
  }

  protected noteStep(step: RecordedStep): void {
    this.steps.push(step);
  }

  /** Delivers an input to the daemon on the node `name`. */
  sendInput(name: NodeName, input: EngineInput): void {
    const daemon = this.daemons.get(name);
    if (daemon === undefined) throw new Error(`no daemon on ${name}`);
    this.deliver(name, daemon, input);
  }

  /** Submits a request. Returns null if it is accepted, or else the reason for the refusal. */
  sendRequest(name: NodeName, request: AdminOrAgentRequest, by?: string): string | null {
    const who = by === undefined ? {} : { by };
    this.sendInput(name, { kind: "request", id: 1, request, ...who, wall: this.now });
    const reply = this.steps.at(-1)?.effects.find(({ kind }) => kind === "reply");
    if (reply?.kind !== "reply") throw new Error("no reply");
    return reply.problem;
  }

  runsOn(name: NodeName): readonly string[] {
    return [...this.host(name).running];
  }

  effects<Kind extends Effect["kind"]>(
    name: NodeName,
    kind: Kind,
  ): readonly (Effect & { kind: Kind })[] {
    return this.steps.filter((step) => step.name === name).flatMap(({ effects }) =>
      effects.filter((effect): effect is Effect & { kind: Kind } => effect.kind === kind)
    );
  }

  reports(name: NodeName): readonly Event[] {
    return this.effects(name, "report").map(({ event }) => event);
  }

  /** Returns the messages that a node has sent, decoded from its datagrams. */
  messagesSentBy(name: NodeName, keys = TEST_KEYS): readonly DecodedPeerMessage[] {
    const stranger = new MessageSniffer(keys);
    return this.effects(name, "send").flatMap(({ datagram }) =>
      stranger.read(datagram)?.message ?? []
    );
  }

  /**
   * Runs the cluster in 1 ms steps until `condition` is true. Returns the elapsed time, or null
   * after `timeout`.
   */
  until(condition: () => boolean, timeout: number): number | null {
    for (let waited = 0; waited <= timeout; waited += 1) {
      if (condition()) return waited;
      this.run(1);
    }
    return null;
  }
}
