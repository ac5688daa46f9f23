/**
 * The true state of a simulated host, independent of its daemon's view: resources, disk, power and
 * clock.
 */
import type {
  RawAgentRunResult,
  ResourceAgentOperation,
} from "../../../src/engine/executor/mod.ts";
import { Random } from "../../../src/base/mod.ts";
import type {
  AgentAction,
  ClusterConfig,
  HbReleaseInfo,
  InheritedLease,
  Instant,
  Millis,
  ResourceId,
} from "../../../src/model/mod.ts";
import type { SavedConfigState, SavedState } from "../../../src/engine/node/mod.ts";
import type { HostClock } from "./clock.ts";
import { randomFailureStatus } from "./exit_statuses.ts";
import { Reception } from "../faults/reception.ts";
import { ServiceFaults } from "../faults/service_faults.ts";

export interface SimulatedDisk {
  generation: number;
  saved: SavedState | null;
  /** The active cluster configuration, as the daemon last saved it to this disk. */
  config: SavedConfigState | null;
  /** The previous saved state, which a fault can restore. */
  before: SavedState | null;
  /** The error with which writes fail. Null if the disk accepts writes. */
  writeError: string | null;
  /** When the pending writes will have finished. */
  busyUntil: Instant;
  /** The time until which the disk is stalled, which delays writes of cluster.toml. */
  stalledUntil: Instant;
}

export function writeSavedState(disk: SimulatedDisk, state: SavedState): void {
  if (disk.writeError === null) [disk.before, disk.saved] = [disk.saved, state];
  // Even if the write fails, the daemon can invalidate its saved data about the other nodes. A real
  // daemon does so by deleting a file, which works on a full disk.
  else if (disk.saved !== null) disk.saved = { ...disk.saved, nodes: {} };
}

/** The contents of /run, which survive a daemon restart but not a reboot. */
interface Runtime {
  lease: InheritedLease | null;
  /** Set while systemd replaces a hung daemon. */
  hangTimeout?: number | undefined;
  /**
   * A copy of the daemon's latest persistent state. The daemon writes it to /run first, so it can
   * be newer than the copy on disk.
   */
  saved: SavedState | null;
}

/** The speed and failure rates of the simulated resource agents in one simulation run. */
export interface AgentProfile {
  /** The maximum duration of a start, promotion or migration. */
  readonly slowestStart: number;
  readonly slowestStop: number;
  readonly startFails: number;
  /** The exit status of a failing agent. The default is a random one. */
  readonly failureStatus?: number;
  /**
   * The possible promotion scores. After a start, the agent of a promotable clone sets one of them.
   * If this list is absent, agents set no score.
   */
  readonly scores?: readonly number[];
  /** The probability that a killed agent has already performed its operation. */
  readonly halfDone?: number;
  /**
   * Maps a resource to the resources that depend on it. Stopping or demoting the resource fails
   * while one of those still runs on the same host.
   */
  readonly dependents?: Readonly<Record<string, readonly string[]>>;
}

/**
 * A fault of a resource agent. With `hangs`, it runs until it is killed. With `lies`, it reports
 * success without acting.
 */
export type AgentFault = "fails" | "hangs" | "lies";

/** The state of a paused virtual machine or a suspended host. */
export interface HostFreeze {
  readonly since: Instant;
  readonly clock: "stands" | "goes on";
  /**
   * The callbacks that became due while the host was paused. `after` is the time from the start of
   * the pause until the callback was due.
   */
  readonly work: { readonly after: Millis; readonly run: () => void }[];
  readonly datagrams: (() => void)[];
}

export class SimulatedHost {
  readonly running = new Set<ResourceId>();
  /** The running resources that are promoted. */
  readonly promoted = new Set<ResourceId>();
  /**
   * Resources that are still running or promoted although their agent reported a successful stop or
   * demotion.
   */
  readonly misreported = new Set<ResourceId>();
  /** Services that fail their health check until they are started again. */
  readonly frozenServices = new Set<ResourceId>();
  readonly faults = new ServiceFaults();
  readonly reception: Reception;
  /** For each service that starts slowly, the time at which its health check begins to pass. */
  readonly #readyAt = new Map<ResourceId, number>();
  readonly disk: SimulatedDisk = {
    generation: 0,
    saved: null,
    config: null,
    before: null,
    writeError: null,
    busyUntil: 0 as Instant,
    stalledUntil: 0 as Instant,
  };
  /** When each resource's current agent will exit, even if the daemon that started it has died. */
  readonly busyUntil = new Map<ResourceId, Instant>();
  /** The host's cluster.toml. Null means the cluster's initial configuration. */
  file: ClusterConfig | null = null;
  /** The installed version of hb. If null, `releaseOf` chooses one at each start of the daemon. */
  release: HbReleaseInfo | null = null;
  isConfigReadOnly = false;
  /** True if a new cluster.toml fails the validation here, as if it named a missing interface. */
  rejectsConfig = false;
  hasStagedFile = false;
  readonly runtime: Runtime = { lease: null, saved: null };
  /** The active agent faults, by action and resource, such as `stop r1`. */
  readonly agentFaults = new Map<string, AgentFault>();
  /** The factor by which agents take longer than usual. */
  slowness = 1;
  boots = 0;
  /** False while the host is switched off. Its daemon cannot start then. */
  powered = true;
  /** True if a copy of this virtual machine has run under the same node name. */
  wasCloned = false;
  /** True if the host has failed permanently. */
  isLost = false;
  frozen: HostFreeze | null = null;
  /**
   * Overrides the host's boot ID after a simulated snapshot rollback or cloning of its virtual
   * machine. Null after a normal boot.
   */
  imposedBootId: string | null = null;
  /** When the watchdog will reset the host unless it is fed. Null if the watchdog is not armed. */
  resetAt: Instant | null = null;
  /** If true, agent faults and random start failures are disabled. */
  reliable = false;
  /**
   * The seed that selects a failing agent's exit status. It is computed from the agents' run times,
   * so that selecting a status consumes no random number.
   */
  #statusSeed = 0;

  constructor(
    readonly random: Random,
    private readonly agentProfile: AgentProfile,
    readonly clock: HostClock,
  ) {
    this.reception = new Reception(random);
  }

  /** The boot ID. After a snapshot rollback, it is the ID from the time of the snapshot. */
  get boot(): string {
    return this.imposedBootId ?? `boot ${this.boots}`;
  }

  /** Discards all state that a reboot loses, including the running resources. */
  crash(): void {
    this.running.clear();
    this.promoted.clear();
    this.misreported.clear();
    this.busyUntil.clear();
    this.runtime.lease = this.runtime.saved = null;
    this.resetAt = null;
    this.frozen = null;
    this.imposedBootId = null;
    this.boots += 1;
  }

  isWarmingUp(id: ResourceId, now: Instant): boolean {
    return this.running.has(id) && now < (this.#readyAt.get(id) ?? -Infinity);
  }

  agentFaultOf(action: AgentAction, id: ResourceId): AgentFault | null {
    return this.reliable
      ? null
      : this.agentFaults.get(`${action} ${id.replace(/:\d+$/, "")}`) ?? null;
  }

  duration(operation: ResourceAgentOperation): number {
    const usual = this.#usual(operation);
    this.#statusSeed = Math.imul(this.#statusSeed, 31) + Math.round(1000 * usual);
    return this.slowness * usual;
  }

  #usual({ action }: ResourceAgentOperation): number {
    const { slowestStart, slowestStop } = this.agentProfile;
    switch (action) {
      case "start":
      case "promote":
      case "migrate_to":
      case "migrate_from":
        return this.random.between(1, slowestStart);
      case "stop":
      case "demote":
        return this.random.between(1, slowestStop);
      case "probe":
      case "monitor":
      case "notify":
      case "reload":
      case "announce":
        return this.random.between(1, 10);
    }
  }

  #failure(action: AgentAction, id: ResourceId): RawAgentRunResult {
    return exitOutcome(
      this.agentProfile.failureStatus ??
        randomFailureStatus(new Random(this.#statusSeed), action, this.running.has(id)),
    );
  }

  #fails(): boolean {
    return this.random.chance(this.agentProfile.startFails) && !this.reliable;
  }

  /**
   * Returns the promotion score that the agent sets after the operation, or null if it sets none.
   */
  scoreAfter({ action, meta }: ResourceAgentOperation, outcome: RawAgentRunResult): string | null {
    const { scores } = this.agentProfile;
    if (scores === undefined || action !== "start" || meta["promotable"] !== "true") return null;
    return outcome.kind === "exited" && outcome.status === 0
      ? String(this.random.pick(scores))
      : null;
  }

  /** Kills the agent, which may already have performed the operation. */
  interrupt(operation: ResourceAgentOperation): void {
    const { halfDone = 0 } = this.agentProfile;
    if (halfDone > 0 && this.random.chance(halfDone)) this.#execute(operation);
  }

  /**
   * Returns a dependent resource that still runs on this host and so makes this stop or demotion
   * fail. Returns null if there is none.
   */
  blockerOf({ action, resource: { id } }: ResourceAgentOperation): string | null {
    if ((action !== "stop" && action !== "demote") || !this.running.has(id)) return null;
    return this.agentProfile.dependents?.[id]?.find((each) =>
      this.running.has(each as ResourceId)
    ) ??
      null;
  }

  /** Performs the operation, subject to the active faults, and returns the agent's result. */
  perform(operation: ResourceAgentOperation, now: Instant): RawAgentRunResult {
    const { action, resource: { id } } = operation;
    if (this.faults.find("agentMissing", id)) return { kind: "notSpawned", why: "no such file" };
    if (action === "start" && !this.running.has(id)) {
      const failure = this.faults.find("startsFail", id);
      if (failure !== undefined) return exitOutcome(failure.status);
      this.#readyAt.set(id, now + (this.faults.find("slowStart", id)?.takes ?? 0));
    }
    if (this.blockerOf(operation) !== null) return exitOutcome(1);
    const agentFault = this.agentFaultOf(action, id);
    if (action === "probe" && this.agentFaultOf("monitor", id) === "fails") {
      return this.#failure(action, id);
    }
    if (agentFault === null) return this.#execute(operation);
    if (agentFault === "fails") return this.#failure(action, id);
    const untrue = action === "stop" ? this.running.has(id) : this.promoted.has(id);
    if (untrue && (action === "stop" || action === "demote")) this.misreported.add(id);
    return exitOutcome(0);
  }

  #execute({ action, resource }: ResourceAgentOperation): RawAgentRunResult {
    if (!this.running.has(resource.id)) this.frozenServices.delete(resource.id);
    switch (action) {
      case "start":
        if (this.#fails()) return this.#failure(action, resource.id);
        this.running.add(resource.id);
        return exitOutcome(0);
      case "stop":
        this.running.delete(resource.id);
        this.promoted.delete(resource.id);
        this.misreported.delete(resource.id);
        return exitOutcome(0);
      case "probe":
      case "monitor":
        if (this.promoted.has(resource.id)) return exitOutcome(8);
        return exitOutcome(this.running.has(resource.id) ? 0 : 7);
      case "promote":
        if (!this.running.has(resource.id)) return exitOutcome(7);
        this.promoted.add(resource.id);
        return exitOutcome(0);
      case "demote":
        this.promoted.delete(resource.id);
        this.misreported.delete(resource.id);
        return exitOutcome(this.running.has(resource.id) ? 0 : 7);
      // In a live migration, `migrate_to` removes the resource from the source host, and
      // `migrate_from` makes it run on the target.
      case "migrate_to":
        if (!this.running.has(resource.id)) return exitOutcome(1);
        this.running.delete(resource.id);
        return exitOutcome(0);
      case "migrate_from":
        this.running.add(resource.id);
        return exitOutcome(0);
      case "notify":
      case "reload":
      case "announce":
        return exitOutcome(0);
    }
  }
}

export const exitOutcome = (status: number): RawAgentRunResult => ({
  kind: "exited",
  status,
  output: "",
  notes: [],
});
