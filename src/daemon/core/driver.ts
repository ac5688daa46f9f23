/**
 * The main loop: gives the engine one input after the other, and carries out its effects.
 *
 *     inputs ─► queue ─► engine.step(input, now) ─► effects, in order ─► World
 *                              deadline() ─► one timer ─► wake
 *
 * The clock is read before each input. If the engine's deadline has passed, it is woken first. So a
 * daemon that was stopped (SIGSTOP, a paused virtual machine) notices that before it reads waiting
 * datagrams, and before it sends anything. If it was stopped between a decision and its effects,
 * the engine is woken, and only those effects are carried out that it still agrees with.
 *
 * A late wake brings the datagrams that wait in the kernel. So the engine hears its peers before it
 * judges their silence, and its own.
 */
import type { Operation } from "../../engine/executor/mod.ts";
import type { ArbiterRequest } from "../../engine/arbiter/mod.ts";
import type { FenceOperation } from "../../engine/fencing/mod.ts";
import {
  type ClusterState,
  earliest,
  type Instant,
  later,
  type LeaseLeft,
  type Millis,
  type NodeName,
  type ResourceConfig,
  type ResourceId,
  type Revision,
  since,
} from "../../model/mod.ts";
import type {
  Datagram,
  Effect,
  Event,
  ExitCode,
  FileResult,
  FileTask,
  Input,
  Request,
  SavedState,
  Snapshot,
} from "../../engine/node/mod.ts";
import type { Reply } from "../../views/status/mod.ts";
import type { EventTransfer } from "../../engine/wire/mod.ts";
import { workQueue } from "../../host/system/work_queue.ts";

/** What a datagram says, where the engine tells it. */
type Says = (Effect & { kind: "send" })["says"];

/** What runs in the loop: `Node`, or a member of a Heartbeat cluster. */
export interface Engine {
  step(input: Input, now: Instant): readonly Effect[];
  deadline(): Instant;
  snapshot(now: Instant): Snapshot;
  /** Whether this node may restore or announce the virtual IPs of a resource at this instant. */
  mayClaimAddress(id: ResourceId, now: Instant): boolean;
  /** How many datagrams have come that were no junk. */
  readonly accepted: number;
  /** Null: there is none, for no plans are made here. */
  picture(now: Instant): ClusterState | null;
}

/** Carries out effects. None of these may throw. */
export interface World {
  now(): Instant;
  wall(): number;
  send(datagram: Uint8Array, to: NodeName | null, says: Says): void;
  /** Datagrams that have arrived and were no input yet, in any order. */
  waiting(): readonly Datagram[];
  runAgent(operation: Operation): void;
  cancelAgent(operation: number): void;
  runFence(operation: FenceOperation): void;
  askArbiter(request: ArbiterRequest): void;
  feedWatchdog(): void;
  ping(): void;
  pingVirtualIps(resources: readonly ResourceConfig[]): void;
  verifyReadiness(resources: readonly ResourceConfig[]): void;
  transferReceived(from: NodeName, message: EventTransfer): void;
  /** Ends this host. Returns only if that fails. */
  panic(why: string): void;
  /** Null once the state is on the disk, else the problem. */
  persist(state: SavedState): Promise<string | null>;
  /** True if the next daemon would trust the node entries on the disk. */
  keepsEntries(): boolean;
  /** Takes a configuration in force. Null once it is on the disk, else the problem. */
  config(effect: Effect & { kind: "config" }): Promise<string | null>;
  file(task: FileTask): Promise<FileResult>;
  /** Receives the loaded revision at the start and after each change. */
  revision(revision: Revision, text: string): void;
  /** Keeps the lease for the next life of the daemon in this boot. */
  lease(left: LeaseLeft | null): void;
  report(event: Event): void;
  /** The engine has ended. */
  exit(code: ExitCode): void;
  /** The engine has a bug, and is not called any more. */
  crash(error: unknown): void;
}

/** How often the clock is read at least: timers do not notice that the host was suspended. */
const MAX_TIMER: Millis = 1000;

/** A later wake is late. Timers and other inputs take a few milliseconds. */
const LATE_BY: Millis = 10;

const STOOD_STILL = "this node stalled just before the call";

/** After a longer time this process was stopped: no list of effects takes so long. */
const STALE_AFTER: Millis = 500;

/** Limits the events and the report of one step. */
const MAX_BATCH = 250;

const batchOf = (inputs: readonly Input[]): Input =>
  (inputs.length === 1 ? inputs[0] : undefined) ?? { kind: "batch", inputs };

export class Driver {
  readonly #posted: Input[] = [];
  /** The effects of one step share a snapshot. */
  #snapshot: Snapshot | null = null;
  readonly #queue: Input[] = [];
  readonly #waiting = new Map<number, (reply: Reply) => void>();
  #requests = 0;
  /** True until `start`. */
  #isTurning = true;
  #isOver = false;
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** When the timer rings; null: there is none. */
  #ringsAt: Instant | null = null;
  #turnedAt: Instant;

  constructor(private readonly engine: Engine, private readonly world: World) {
    this.#turnedAt = world.now();
  }

  /** Wakes the engine for the first time, then gives it the inputs that have waited. */
  start(): void {
    this.#queue.unshift({ kind: "wake" });
    this.#isTurning = false;
    this.#turnAll();
  }

  /** Adds an input. It is processed before this returns, unless another one is being processed. */
  turn(input: Input): void {
    this.#queue.push(input);
    this.#turnAll();
  }

  /** Adds an input of which every resource may produce one at the same time. They share steps. */
  post(input: Input): void {
    this.#posted.push(input);
    workQueue.add("result", this.#deliver);
  }

  readonly #deliver = (): void => {
    const inputs = this.#posted.splice(0, MAX_BATCH);
    if (this.#posted.length > 0) workQueue.add("result", this.#deliver);
    this.turn(batchOf(inputs));
  };

  wakeIfDue(): void {
    if (this.world.now() >= this.engine.deadline()) this.turn(this.#wake());
  }

  /**
   * Passes on an operator's request.
   * @param by the operator, if known.
   */
  request(request: Request, by: string | null): Promise<Reply> {
    if (this.#isOver) return Promise.resolve("the daemon is shutting down");
    const id = ++this.#requests;
    return new Promise((resolve) => {
      this.#waiting.set(id, resolve);
      const who = by === null ? {} : { by };
      this.turn({ kind: "request", id, request, ...who, confirm: true, wall: this.world.wall() });
    });
  }

  picture(): ClusterState | null {
    return this.engine.picture(this.world.now());
  }

  /** An overdue engine is woken first, so that it decides with the queued heartbeats. */
  mayClaimAddress(id: ResourceId): boolean {
    if (this.#isTurning || this.#isOver) return false;
    this.wakeIfDue();
    return !this.#isOver && this.engine.mayClaimAddress(id, this.world.now());
  }

  snapshot(): Snapshot {
    return this.engine.snapshot(this.world.now());
  }

  /** For the handlers of effects. The snapshot is as old as the first call after the last step. */
  snapshotOfStep(): Snapshot {
    return this.#snapshot ??= this.snapshot();
  }

  /** How long ago the engine was last stepped. */
  turnedAgo(): Millis {
    return since(this.#turnedAt, this.world.now());
  }

  /** Nothing reaches the engine after this. */
  stop(): void {
    this.#isOver = true;
    this.#queue.length = 0;
    clearTimeout(this.#timer);
    for (const answer of this.#waiting.values()) answer("the daemon is shutting down");
    this.#waiting.clear();
  }

  #turnAll(): void {
    if (this.#isTurning || this.#isOver) return;
    this.#isTurning = true;
    try {
      for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift()) {
        this.#wakeIfLate(next);
        this.#step(next);
      }
      this.#arm();
    } catch (error) {
      this.stop();
      this.world.crash(error);
    } finally {
      this.#isTurning = false;
    }
  }

  #wakeIfLate(next: Input): void {
    if (next.kind !== "wake" && this.world.now() >= this.engine.deadline()) {
      this.#step(this.#wake());
    }
  }

  #wake(): Input {
    const isLate = since(this.engine.deadline(), this.world.now()) > LATE_BY;
    return isLate ? { kind: "wake", heard: this.world.waiting() } : { kind: "wake" };
  }

  #step(input: Input): void {
    if (this.#isOver) return;
    this.#turnedAt = this.world.now();
    this.#snapshot = null;
    let effects = [...this.engine.step(input, this.#turnedAt)];
    while (effects.length > 0) {
      if (this.#isStale()) effects = this.#reconsider(effects);
      const next = effects.shift();
      if (next !== undefined) this.#carryOut(next);
    }
  }

  #carryOut(effect: Effect): void {
    switch (effect.kind) {
      case "send":
        return this.world.send(effect.datagram, effect.to, effect.says);
      case "runAgent":
        return this.world.runAgent(effect.operation);
      case "cancelAgent":
        return this.world.cancelAgent(effect.operation);
      case "runFence":
        return this.world.runFence(effect.operation);
      case "askArbiter":
        return this.world.askArbiter(effect.request);
      case "feedWatchdog":
        return this.world.feedWatchdog();
      case "ping":
        return this.world.ping();
      case "pingVirtualIps":
        return this.world.pingVirtualIps(effect.resources);
      case "verifyReadiness":
        return this.world.verifyReadiness(effect.resources);
      case "transferReceived":
        return this.world.transferReceived(effect.from, effect.message);
      case "panic":
        return this.world.panic(effect.why);
      case "persist":
        this.world.persist(effect.state)
          .then((problem) =>
            this.post({ kind: "persisted", problem, keepsEntries: this.world.keepsEntries() })
          );
        return;
      case "config":
        this.world.config(effect)
          .then((problem) => this.turn({ kind: "configKept", serial: effect.serial, problem }));
        return;
      case "file":
        this.world.file(effect).then((result) => this.turn({ kind: "fileAnswered", ...result }));
        return;
      case "revision":
        return this.world.revision(effect.revision, effect.text);
      case "lease":
        return this.world.lease(effect.left);
      case "report":
        return this.world.report(effect.event);
      case "reply": {
        const { problem, warning } = effect;
        this.#waiting.get(effect.id)?.(warning === undefined ? problem : { warning });
        this.#waiting.delete(effect.id);
        return;
      }
      case "exit":
        this.stop();
        return this.world.exit(effect.code);
    }
  }

  /**
   * The effects that are left after a pause, and those of the woken engine. Old messages are
   * dropped, as are agents that the engine cancels now, and fencing.
   */
  #reconsider(effects: readonly Effect[]): Effect[] {
    if (effects.some(({ kind }) => kind === "exit")) {
      return effects.filter(({ kind }) => kind !== "send");
    }
    this.#turnedAt = this.world.now();
    this.#snapshot = null;
    const instead = this.engine.step(this.#wake(), this.#turnedAt);
    const cancelled = new Set(
      instead.flatMap((effect) => effect.kind === "cancelAgent" ? [effect.operation] : []),
    );
    const notBegun: Input[] = [];
    const left = effects.filter((effect) => {
      switch (effect.kind) {
        case "send":
        case "feedWatchdog":
          return false;
        case "runFence":
          if (effect.operation.action === "monitor") return true;
          this.#queue.push(this.#notFenced(effect.operation));
          return false;
        case "runAgent":
          if (!cancelled.has(effect.operation.id)) return true;
          notBegun.push(this.#notBegun(effect.operation));
          return false;
        case "cancelAgent":
        case "askArbiter":
        case "pingVirtualIps":
        case "panic":
        case "persist":
        case "config":
        case "file":
        case "revision":
        case "lease":
        case "report":
        case "reply":
        case "exit":
          return true;
      }
    });
    if (notBegun.length > 0) this.#queue.push(batchOf(notBegun));
    return [...left, ...instead];
  }

  #notBegun({ id }: Operation): Input {
    const outcome = { kind: "notSpawned", why: STOOD_STILL, transient: true } as const;
    return { kind: "agentFinished", operation: id, outcome, wall: this.world.wall(), took: 0 };
  }

  #notFenced({ id }: FenceOperation): Input {
    const outcome = { kind: "failed", why: STOOD_STILL } as const;
    return { kind: "fenceFinished", operation: id, outcome, wall: this.world.wall(), took: 0 };
  }

  /** Whether this process was stopped since the last step. Then the engine must be woken first. */
  #isStale(): boolean {
    const now = this.world.now();
    return since(this.#turnedAt, now) > STALE_AFTER && now >= this.engine.deadline();
  }

  /** Sets the timer, unless it rings early enough already. */
  #arm(): void {
    if (this.#isOver) return;
    const now = this.world.now();
    const due = earliest(this.engine.deadline(), later(now, MAX_TIMER));
    if (this.#ringsAt !== null && this.#ringsAt <= later(due, 1)) return;
    clearTimeout(this.#timer);
    this.#ringsAt = due;
    this.#timer = setTimeout(() => this.#ring(), Math.max(0, Math.ceil(due - now)));
  }

  #ring(): void {
    this.#ringsAt = null;
    if (this.world.now() >= this.engine.deadline()) this.turn(this.#wake());
    else this.#arm();
  }
}
