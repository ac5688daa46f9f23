/**
 * Simulates one permanent network fault followed by one event, such as a daemon restart. Checks
 * that the resource neither runs twice nor stays down.
 */
import { isTwoNodeCluster } from "../../../src/engine/membership/mod.ts";
import { Random } from "../../../src/base/mod.ts";
import {
  asUnitName,
  type ClusterConfig,
  type Instant,
  instantAfter,
  type NodeName,
} from "../../../src/model/mod.ts";
import { IDEAL_HARDWARE, SimulatedCluster } from "../cluster/cluster.ts";
import { guaranteesUnder, quorateCoreOf } from "../faults/permanent_faults.ts";
import { configForColumn, type PairCase, type PairEvent } from "../generate/pair_cases.ts";
import { catchViolation } from "./result.ts";
import { submitRequest } from "../faults/inject.ts";
import { formatTraceEntry } from "../cluster/trace.ts";
import { Violation } from "../checks/violation.ts";

const RELIABLE_NETWORK = { loss: 0, doubling: 0, slowest: 1 };
const AGENT_PROFILE = { slowestStart: 50, slowestStop: 50, startFails: 0 };

/**
 * Three durations, in multiples of deadtime. The simulation runs for `SETTLE_TIME` after the test's
 * event, such as a daemon restart. The resource must then start within `BOUND`, and keep running
 * for `STEADY`.
 */
const SETTLE_TIME = 5;
const BOUND = 40;
const STEADY = 3;
/** Events that must not interrupt the resource, such as a quick restart of a daemon. */
const HARMLESS_EVENTS: readonly PairEvent[] = [
  "nothing",
  "active node's hb killed",
  "DC's hb killed",
];

/** How long a stopped host or daemon stays down, in multiples of deadtime. */
const DOWNTIME = 3;

/** The maximum number of elections that are forced to make the intended node the DC. */
const MAX_ELECTIONS = 4;

export interface FaultPairResult {
  /**
   * False if the test setup failed to put the DC and the resource on the intended nodes. The run
   * has then checked nothing.
   */
  readonly placed: boolean;
  /** The violated guarantee, or null if all guarantees held. */
  readonly violation: string | null;
  readonly events: number;
  readonly log: readonly string[];
}

export function runFaultPair(one: PairCase, logging = false): FaultPairResult {
  const pair = new FaultPairRun(one, logging);
  let placed = false;
  const violation = catchViolation(() => placed = pair.play());
  const { cluster } = pair;
  return {
    placed: placed || violation !== null,
    violation,
    events: cluster.events,
    log: cluster.log.map(formatTraceEntry),
  };
}

class FaultPairRun {
  readonly cluster: SimulatedCluster;
  readonly #config: ClusterConfig;
  readonly #dead: NodeName[] = [];
  readonly #unfit: NodeName[] = [];
  #boots = false;

  constructor(private readonly one: PairCase, logging: boolean) {
    this.#config = configForColumn(one.column);
    const hardware = { ...IDEAL_HARDWARE, boot: this.#config.deadtime, slowestDevice: 100 };
    this.cluster = new SimulatedCluster(
      this.#config,
      new Random(1),
      RELIABLE_NETWORK,
      AGENT_PROFILE,
      hardware,
    );
    this.cluster.logging = logging;
  }

  /**
   * Runs the test case: injects the fault and then the event, and checks the recovery. Returns
   * false if the initial state could not be set up.
   */
  play(): boolean {
    if (!this.#setUp()) return false;
    const { fault: { ways, what }, moment } = this.one;
    this.cluster.note("fault", what);
    for (const { from, to } of ways) this.cluster.network.break(from, to);
    const mayEnd = !this.#mustKeepRunning();
    this.cluster.afterStep = () => {
      this.#checkNoSplitBrain();
      if (!mayEnd) this.#checkStillRunning();
    };
    this.#run(moment);
    this.#injectEvent();
    this.#run(SETTLE_TIME);
    this.#checkRecovery();
    return true;
  }

  #run(deadtimes: number): void {
    this.cluster.run(this.#config.deadtime * deadtimes);
  }

  /**
   * Sets up the initial state: the test case's `coordinator` becomes the DC, and its `activeNode`
   * runs the resource. Returns true on success.
   */
  #setUp(): boolean {
    const { coordinator, activeNode } = this.one;
    this.cluster.start(coordinator);
    this.#run(2.5);
    for (const name of this.cluster.names) if (name !== coordinator) this.cluster.start(name);
    this.#run(3);
    this.#elect(coordinator);
    submitRequest(this.cluster, coordinator, {
      kind: "move",
      unit: asUnitName("vip"),
      to: activeNode,
    });
    this.#run(1);
    return this.#coordinators.join() === coordinator && this.#activeNodes.join() === activeNode;
  }

  /** Reboots each elected DC until the given node wins the election. */
  #elect(coordinator: NodeName): void {
    for (let elections = 0; elections < MAX_ELECTIONS; elections += 1) {
      const others = this.#coordinators.filter((name) => name !== coordinator);
      if (others.length === 0) return;
      for (const name of others) {
        this.cluster.crash(name);
        this.cluster.at(this.#after(2), () => this.cluster.start(name));
      }
      this.#run(6);
    }
  }

  get #coordinators(): readonly NodeName[] {
    return this.cluster.names.filter((name) =>
      (this.cluster.daemons.get(name)?.node.lastPlan ?? null) !== null
    );
  }

  get #activeNodes(): readonly NodeName[] {
    return this.cluster.names.filter((name) => this.cluster.host(name).running.size > 0);
  }

  #injectEvent(): void {
    const { event, coordinator, activeNode } = this.one;
    const { cluster } = this;
    const who = event.startsWith("DC") ? coordinator : activeNode;
    cluster.note("fault", event);
    const backAfter = (deadtimes: number) =>
      cluster.at(this.#after(deadtimes), () => cluster.start(who));
    switch (event) {
      case "nothing":
        return;
      case "active node crashes and reboots":
      case "DC crashes and reboots":
        this.#boots = true;
        cluster.crash(who);
        return backAfter(DOWNTIME);
      case "active node lost":
      case "DC lost":
        this.#dead.push(who);
        return cluster.crashPermanently(who);
      case "active node's hb killed":
      case "DC's hb killed":
        cluster.kill(who);
        return backAfter(0.1);
      case "resource dies":
        return cluster.host(who).running.clear();
      case "active node in standby":
        this.#unfit.push(who);
        return submitRequest(cluster, who, { kind: "standby", node: who, on: true });
      case "active node shuts down and rejoins":
      case "DC shuts down and rejoins": {
        this.#boots = true;
        const daemon = cluster.daemons.get(who);
        if (daemon !== undefined) cluster.deliver(who, daemon, { kind: "leave" });
        return backAfter(DOWNTIME);
      }
    }
  }

  #after(deadtimes: number): Instant {
    return instantAfter(this.cluster.now, deadtimes * this.#config.deadtime);
  }

  get #guarantees(): ReturnType<typeof guaranteesUnder> {
    // A fenced node boots and waits for its peer. That matters only if the survivor gives up.
    const isFenced = this.#config.fencing.devices.length > 0;
    const boots = this.#boots || (isFenced && this.#dead.length + this.#unfit.length > 0);
    return guaranteesUnder(this.#config, this.one.fault, boots);
  }

  #checkNoSplitBrain(): void {
    const activeNodes = this.#activeNodes;
    if (activeNodes.length < 2 || !this.#guarantees.atMostOne) return;
    throw new Violation(`vip runs on ${activeNodes.join(" and ")}`);
  }

  /**
   * Returns true if the resource must run without interruption, because neither the test's network
   * fault nor the following event justifies a stop.
   */
  #mustKeepRunning(): boolean {
    const { fault: { ways }, event, activeNode } = this.one;
    const core = quorateCoreOf(this.#config, { ways, dead: [], withoutArbiter: [] });
    // In a partitioned two-node cluster, a restarted daemon cannot get a lease from its peer. The
    // daemon is therefore allowed to stop the resource.
    const isAlone = isTwoNodeCluster(this.#config) && core?.length === 1;
    if (isAlone && event === "active node's hb killed") return false;
    return HARMLESS_EVENTS.includes(event) && this.#guarantees.atLeastOne &&
      core?.includes(activeNode) === true;
  }

  #checkStillRunning(): void {
    if (this.#activeNodes.length === 0) {
      throw new Violation("vip was stopped unnecessarily");
    }
  }

  #checkRecovery(): void {
    const { fault: { ways } } = this.one;
    const core = quorateCoreOf(
      this.#config,
      { ways, dead: this.#dead, withoutArbiter: [] },
      this.#unfit,
    );
    if (core === null || !this.#guarantees.atLeastOne) return;
    // Two partitioned nodes with fence devices keep fencing each other, so the resource keeps
    // moving between them. In that case the test passes if the resource runs at least once.
    const turns = this.#config.nodes.length === 2 && this.#config.fencing.devices.length > 0;
    const enough = turns ? 1 : STEADY;
    let steady = 0;
    for (let waited = 0; waited < BOUND && steady < enough; waited += 1) {
      this.#run(1);
      steady = this.#isRunningCorrectly() ? steady + 1 : 0;
    }
    if (steady < enough) throw new Violation(`vip runs on no node, core ${core.join(" ")}`);
  }

  /**
   * Returns true if the resource is running. If the configuration rules out a split brain, the test
   * is stricter: exactly one node must run the resource, and that node must not be in standby.
   */
  #isRunningCorrectly(): boolean {
    const [activeNode, second] = this.#activeNodes;
    if (activeNode === undefined) return false;
    return !this.#guarantees.atMostOne ||
      (second === undefined && !this.#unfit.includes(activeNode));
  }
}
