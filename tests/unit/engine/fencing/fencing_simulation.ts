/**
 * Simulates the DC's `Fencer`, each node's `FenceExecutor`, and fence devices with scripted
 * results.
 */
import {
  type FenceAgentOperation,
  type FenceAgentResult,
  FenceExecutor,
  Fencer,
} from "../../../../src/engine/fencing/mod.ts";
import type { ConfirmedFenceResult, NodeToFence } from "../../../../src/engine/fencing/mod.ts";
import { Random } from "../../../../src/base/mod.ts";
import {
  asInstant,
  asNodeName,
  DEFAULT_FENCING_CONFIG,
  earliestInstant,
  type Epoch,
  type Event,
  type FenceDeviceConfig,
  type Instant,
  instantAfter,
  type Millis,
  type NodeName,
} from "../../../../src/model/mod.ts";
import { fenceDevice } from "../../../support/fence_device.ts";

export const [n1, n2, n3] = ["n1", "n2", "n3"].map(asNodeName) as [NodeName, NodeName, NodeName];
export const NODES: readonly NodeName[] = [n1, n2, n3];

export const device = (
  name: string,
  changes: Partial<FenceDeviceConfig> = {},
): FenceDeviceConfig => fenceDevice(name, NODES, changes);

export const need = (node: NodeName, changes: Partial<NodeToFence> = {}): NodeToFence => ({
  node,
  action: "reboot",
  because: "it has fallen silent",
  delay: 0,
  byOperator: false,
  ...changes,
});

/** The outcome of a call and its duration. Null if the call never returns. */
export type ScriptedResult = { readonly outcome: FenceAgentResult; readonly after: Millis } | null;
export type DeviceScript = (operation: FenceAgentOperation, by: NodeName) => ScriptedResult;

export const done = (after: Millis = 1000): ScriptedResult => ({
  outcome: { kind: "done" },
  after,
});
export const isOff = (after: Millis = 1000): ScriptedResult => ({
  outcome: { kind: "isOff" },
  after,
});
export const fails = (why: string, after: Millis = 1000): ScriptedResult => ({
  outcome: { kind: "failed", why },
  after,
});
/** A device whose calls all succeed. */
export const works: DeviceScript = ({ action }) => action === "status" ? isOff() : done();

interface Running {
  readonly by: NodeName;
  readonly operation: FenceAgentOperation;
  readonly begunAt: Instant;
  readonly endsAt: Instant;
  readonly outcome: FenceAgentResult;
}

const EPOCH: Epoch = { counter: 1, node: n1, generation: 1 };
const WALL = 1_000_000;

export class FencingSimulation {
  now: Instant = asInstant(0);
  needs: readonly NodeToFence[] = [];
  members: readonly NodeName[] = [n1, n3];
  /**
   * The members that never receive the DC's fence orders, to simulate a node that does not respond.
   */
  unresponsive: readonly NodeName[] = [];
  readonly generations = new Map<NodeName, number>(NODES.map((node) => [node, 1]));
  silentSince: Instant | null = null;
  watchdogOf: Millis | null = null;
  readonly fencer: Fencer;
  readonly executors: ReadonlyMap<NodeName, FenceExecutor>;
  readonly results: ConfirmedFenceResult[] = [];
  readonly events: (readonly [Instant, NodeName, Event])[] = [];
  /** The calls that have begun, such as `n1: ipmi reboot n2`. */
  readonly calls: string[] = [];
  /** The calls that began while another call to the same device should have blocked them. */
  readonly overlaps: string[] = [];
  readonly #running = new Set<Running>();
  #forever = 0;

  constructor(
    readonly devices: readonly FenceDeviceConfig[],
    public answers: DeviceScript = works,
    seed = 1,
  ) {
    const random = new Random(seed);
    this.fencer = new Fencer(EPOCH, random);
    const fencing = { ...DEFAULT_FENCING_CONFIG, devices };
    this.executors = new Map(
      NODES.map((node) => [node, new FenceExecutor(node, fencing, [], random, this.now)]),
    );
  }

  /** The number of calls that will never return. */
  get unanswered(): number {
    return this.#forever;
  }

  /** Advances the simulation by `length`. */
  run(length: Millis): this {
    const end = instantAfter(this.now, length);
    for (let steps = 0;; steps += 1) {
      if (steps > 10_000) throw new Error(`not idle at ${this.now}`);
      this.#settle();
      const next = earliestInstant(
        this.fencer.deadline(),
        ...[...this.executors.values()].map((fenceExecutor) => fenceExecutor.deadline()),
        ...[...this.#running].map(({ endsAt }) => endsAt),
      );
      if (next > end) break;
      this.now = next;
      this.#finish();
    }
    this.now = end;
    return this;
  }

  lose(node: NodeName): void {
    this.members = this.members.filter((each) => each !== node);
    this.fencer.drop(node);
  }

  /**
   * Passes the DC's fencing commands to the nodes, and their results back to the DC, until nothing
   * changes.
   */
  #settle(): void {
    for (let news = true; news;) {
      for (const node of this.members) this.fencer.confirm(node, this.#executorOf(node).report);
      this.fencer.want(this.needs, {
        fencing: { ...DEFAULT_FENCING_CONFIG, devices: this.devices },
        usable: this.members,
        generationOf: (node) => this.generations.get(node) ?? 0,
        unreachableFor: () => this.silentSince === null ? null : this.now - this.silentSince,
        sbdOf: () => [],
        devicesOf: (node) => this.#executorOf(node).report.devices,
        watchdogOf: () => this.watchdogOf,
      }, this.now);
      this.results.push(...this.fencer.drain());
      for (const event of this.fencer.drainEvents()) this.events.push([this.now, n1, event]);
      for (const node of this.members.filter((each) => !this.unresponsive.includes(each))) {
        for (const order of this.fencer.unacknowledged(node)) {
          const id = { epoch: EPOCH, serial: order.serial };
          this.#executorOf(node).order(order, id, WALL + this.now, this.now);
        }
      }
      news = NODES.map((node) => this.#drain(node)).includes(true);
    }
  }

  #drain(node: NodeName): boolean {
    const fenceExecutor = this.#executorOf(node);
    fenceExecutor.tick(this.now);
    const effects = fenceExecutor.drain();
    for (const effect of effects) {
      if (effect.kind === "report") this.events.push([this.now, node, effect.event]);
      else this.#call(effect.operation, node);
    }
    return effects.length > 0;
  }

  #call(operation: FenceAgentOperation, by: NodeName): void {
    const { device, action, target } = operation;
    this.calls.push(`${by}: ${device.name} ${action}${target === null ? "" : ` ${target}`}`);
    const isMonitor = (each: FenceAgentOperation): boolean => each.action === "monitor";
    const isOfDevice = (each: FenceAgentOperation) => each.device.name === device.name;
    // As the daemon does, abort this node's running monitor of the device before calling it for
    // another action.
    for (const each of this.#running) {
      const givesWay = each.by === by && isMonitor(each.operation) && !isMonitor(operation);
      if (givesWay && isOfDevice(each.operation)) this.#running.delete(each);
    }
    const others = [...this.#running].filter((each) => isOfDevice(each.operation));
    const overlap = others.find((each) =>
      each.by === by ||
      this.members.includes(each.by) && !isMonitor(operation) && !isMonitor(each.operation)
    );
    if (overlap !== undefined) this.overlaps.push(this.calls.at(-1) ?? "");
    const answer = this.answers(operation, by);
    if (answer === null) {
      this.#forever += 1;
      return;
    }
    const endsAt = instantAfter(this.now, answer.after);
    this.#running.add({ by, operation, begunAt: this.now, endsAt, outcome: answer.outcome });
  }

  #finish(): void {
    for (const running of this.#running) {
      if (running.endsAt > this.now) continue;
      this.#running.delete(running);
      const { by, operation, outcome, begunAt } = running;
      const took = this.now - begunAt;
      this.#executorOf(by).finished(operation.id, outcome, WALL + this.now, took, this.now);
      this.#drain(by);
    }
  }

  #executorOf(node: NodeName): FenceExecutor {
    const fenceExecutor = this.executors.get(node);
    if (fenceExecutor === undefined) throw new Error(`unknown node ${node}`);
    return fenceExecutor;
  }
}
