/**
 * Defines and starts a simulated hb daemon. Each restart on a simulated host creates a new
 * instance.
 */
import type { ResourceAgentOperation } from "../../../src/engine/executor/mod.ts";
import { Guard, Random } from "../../../src/base/mod.ts";
import {
  asLinkName,
  type ClusterConfig,
  type ClusterKeys,
  type Instant,
  type Millis,
  type NodeName,
} from "../../../src/model/mod.ts";
import {
  chooseStartupConfig,
  type EngineInput,
  findStandIn,
  Node,
} from "../../../src/engine/node/mod.ts";
import { configOfText, configTextOf } from "./config_distribution.ts";
import { type DeviceTiming, INSTANT_DEVICES } from "./external_devices.ts";
import { releaseOf } from "./versions.ts";
import type { SimulatedHost } from "./host.ts";

export interface SimulatedDaemon {
  readonly node: Node;
  /** True while the daemon is stopped by SIGSTOP. Inputs then queue in `waiting`. */
  paused: boolean;
  readonly waiting: EngineInput[];
  readonly cancelled: Set<number>;
  /** The agent operations that the daemon has started, by operation id. */
  readonly agents: Map<number, ResourceAgentOperation>;
  /**
   * The configuration that the simulated daemon uses to communicate with its peers and with the
   * arbiter.
   */
  working: ClusterConfig;
  /** The time for which the engine's next timer event is scheduled in the simulator. */
  wakeAt: Instant;
  /**
   * All inputs that the daemon has received. They are replayed to simulate a virtual machine that
   * is restored from a snapshot. Null if inputs are not recorded.
   */
  readonly recordedInputs: RecordedInput[] | null;
  /**
   * Creates a new engine in the state in which this daemon started, so that `recordedInputs` can be
   * replayed on it.
   */
  readonly recreate: () => Node;
}

interface RecordedInput {
  readonly input: EngineInput;
  readonly now: Instant;
}

/** The clock rates, latencies and hb versions of the simulated hosts. */
export interface HardwareProfile extends DeviceTiming {
  /** The speed of each host's clock relative to simulation time. The default is 1. */
  readonly rates: Readonly<Record<NodeName, number>>;
  /** The maximum duration of a disk write. */
  readonly slowestWrite: Millis;
  readonly boot: Millis;
  /**
   * The random seed that chooses which hb version each daemon runs when it starts. If absent, all
   * daemons run the same version.
   */
  readonly versions?: number;
}

export const IDEAL_HARDWARE: HardwareProfile = {
  ...INSTANT_DEVICES,
  rates: {},
  slowestWrite: 0,
  boot: 0,
};

export const TEST_KEYS: ClusterKeys = [{ id: "sim", secret: new Uint8Array(32).fill(7) }];
/**
 * Returns a random number generator for one run of a node's daemon. It is separate from the
 * simulator's generator, so the daemon cannot affect the simulator's random sequence.
 */
export const randomForGeneration = (name: NodeName, generation: number): Random =>
  new Random(generation * 1009 + Number(name.slice(1)));

export const TEST_LINK = asLinkName("bcast:eth0");

/** Lets every exception through, so that a bug in code that only warns still fails a test. */
export const STRICT_GUARD = new Guard(() => 0, (_, thrown) => {
  throw thrown;
});

/** Creates a new daemon generation from the state that the previous one saved. */
export function startDaemon(
  config: ClusterConfig,
  self: NodeName,
  host: SimulatedHost,
  moment: Instant,
  { recorded, versions, guard }: Pick<HardwareProfile, "versions"> & {
    readonly recorded: boolean;
    readonly guard: Guard;
  },
  files: readonly ClusterConfig[],
): SimulatedDaemon {
  const { disk: { generation, saved, config: kept }, file, release, runtime, boot, clock } = host;
  const now = clock.at(moment);
  // Read the saved state and lease now. The function below may be called again later to rebuild the
  // node, and must then get the same initial state.
  const [left, lease, hangTimeout] = [runtime.saved ?? saved, runtime.lease, runtime.hangTimeout];
  const loaded = { self, keys: TEST_KEYS, text: configTextOf(file ?? config) };
  const standIn = host.rejectsConfig ? null : findStandIn(loaded, left);
  const first = (standIn && configOfText(standIn.text, files)) ?? file ?? config;
  const recreate = () =>
    new Node({
      ...chooseStartupConfig(first, kept),
      ...loaded,
      standIn: standIn?.id ?? null,
      generation,
      release: release ?? releaseOf(versions, self, generation),
      saved: left,
      lease,
      hangTimeout,
      boot,
      agents: new Map(),
      guard,
      processors: 2,
      random: randomForGeneration(self, generation),
      now,
      wall: moment,
    });
  return createDaemon(recreate(), recreate, first, now, recorded ? [] : null);
}

export const createDaemon = (
  node: Node,
  recreate: () => Node,
  working: ClusterConfig,
  now: Instant,
  recordedInputs: SimulatedDaemon["recordedInputs"],
): SimulatedDaemon => ({
  node,
  paused: false,
  waiting: [],
  cancelled: new Set(),
  agents: new Map(),
  working,
  wakeAt: now,
  recordedInputs,
  recreate,
});
