/**
 * The main loop: passes inputs to the engine one at a time, and executes the resulting effects.
 * A single timer sends the engine a `wake` input at its `deadline()`. `EngineEffectHandlers`
 * execute the effects in order.
 *
 * The clock is read before each input. If the engine's deadline has passed, the engine is woken
 * first. So a daemon that was paused (SIGSTOP, a suspended virtual machine) notices the pause
 * before it handles queued inputs or sends anything. If the pause fell between a step and its
 * effects, the engine is woken, and only the effects that are still valid are executed.
 *
 * If the timer is late, the engine gets the datagrams queued in the kernel. So it sees its peers'
 * heartbeats before it evaluates their timeouts and its own lease.
 */
import type { ServiceToHealthCheckViaVip } from "../../config/mod.ts";
import type { ResourceAgentOperation } from "../../engine/executor/mod.ts";
import type { ArbiterRequest } from "../../engine/arbiter/mod.ts";
import type { FenceAgentOperation } from "../../engine/fencing/mod.ts";
import {
  type ClusterState,
  type ConfigRevision,
  type Disk,
  earliestInstant,
  type InheritedLease,
  type Instant,
  instantAfter,
  type Millis,
  millisBetween,
  type NodeName,
  type ResourceConfig,
  type ResourceId,
  type SiteInterest,
} from "../../model/mod.ts";
import type {
  AdminOrAgentRequest,
  ClusterStatusSnapshot,
  ConfigFileStageOrInstallTask,
  ConfigFileTaskResult,
  Effect,
  EngineExitCode,
  EngineInput,
  Event,
  ReceivedLinkDatagram,
  SavedState,
} from "../../engine/node/mod.ts";
import type { CompareFiles } from "../checks/observe/shared_files.ts";
import { operatorReplyOf, type OperatorRequestReply } from "../../views/status/mod.ts";
import type { EventHistoryMessage } from "../../engine/wire/mod.ts";
import { workQueue } from "../../host/system/work_queue.ts";
import { clearTimeout, setTimeout } from "../../host/system/timers.ts";

/**
 * The type of the optional `messageKind` field, with which the engine labels an outgoing datagram.
 */
type MessageKind = (Effect & { kind: "send" })["messageKind"];

/** The state machine that the loop drives: `Node`, or a member of a Heartbeat 3 cluster. */
export interface ClusterEngine {
  step(input: EngineInput, now: Instant): readonly Effect[];
  deadline(): Instant;
  snapshot(now: Instant): ClusterStatusSnapshot;
  /**
   * True if this node may restore a resource's virtual IPs or send gratuitous ARP for them at this
   * instant.
   */
  mayClaimAddress(id: ResourceId, now: Instant): boolean;
  /** Absent in Heartbeat 3 mode, which compares no files. */
  readonly compareFiles?: CompareFiles;
  /** Absent in Heartbeat 3 mode, whose nodes report no disks. */
  disksOf?(node: NodeName, now: Instant): readonly Disk[];
  /** The number of received datagrams that were not rejected. */
  readonly accepted: number;
  /**
   * Returns the cluster state from which plans are computed. Null in Heartbeat 3 mode, which has no
   * planner.
   */
  clusterState(now: Instant): ClusterState | null;
}

/** Executes the engine's effects. No method may throw. */
export interface EngineEffectHandlers {
  now(): Instant;
  wall(): number;
  send(
    datagram: Uint8Array,
    to: NodeName | null,
    messageKind: MessageKind,
    confirmed?: readonly NodeName[],
  ): void;
  /** Returns the received datagrams that the engine has not seen yet, in any order. */
  waiting(): readonly ReceivedLinkDatagram[];
  runAgent(operation: ResourceAgentOperation): void;
  cancelAgent(operation: number): void;
  runFence(operation: FenceAgentOperation): void;
  askArbiter(request: ArbiterRequest): void;
  feedWatchdog(): void;
  /** Called whenever the engine has finished all its due work: at least once a second. */
  progress(): void;
  ping(): void;
  pingVirtualIps(resources: readonly ResourceConfig[]): void;
  checkServices(services: readonly ServiceToHealthCheckViaVip[]): void;
  verifyReadiness(resources: readonly ResourceConfig[], isRequested: boolean): void;
  searchDisks(): void;
  scanFiles(request: number): void;
  watchSites(interest: SiteInterest): void;
  cleanUp(resource: ResourceId | null): void;
  transferReceived(from: NodeName, message: EventHistoryMessage): void;
  /** Self-fences this host. Returns only if that fails. */
  panic(why: string): void;
  /** Saves the state. Resolves to null once it is on disk, or to the error. */
  persist(state: SavedState): Promise<string | null>;
  /**
   * Returns true if the next daemon process would trust this node's saved list of offline nodes
   * that need no fencing.
   */
  keepsEntries(): boolean;
  /**
   * Applies the active configuration and saves it to disk. Resolves to null on success, or to an
   * error message.
   */
  config(effect: Effect & { kind: "config" }): Promise<string | null>;
  file(task: ConfigFileStageOrInstallTask): Promise<ConfigFileTaskResult>;
  /**
   * Receives the revision and text of the loaded cluster.toml, at startup and after each change.
   */
  revision(revision: ConfigRevision, text: string): void;
  /** Saves the lease, so that a daemon that restarts during this boot can inherit it. */
  lease(left: InheritedLease | null): void;
  report(event: Event): void;
  /** Called when the engine has finished. */
  exit(code: EngineExitCode): void;
  /** Called when the engine throws. The engine is never called again. */
  crash(error: unknown): void;
}

/**
 * The longest timer that the main loop sets. Timers stop while the host is suspended, so the loop
 * reads the clock at least this often to notice a suspend.
 */
const MAX_TIMER: Millis = 1000;

/**
 * If the engine's timer fires later than its deadline by more than this, the engine reads the
 * queued datagrams before it checks for timeouts. A delay of a few milliseconds is normal.
 */
const MAX_TIMER_DELAY: Millis = 10;

const STALLED = "this node stalled just before the call";

/**
 * If the engine last ran longer ago than this, the process is assumed to have been paused.
 * Executing the engine's I/O requests normally takes much less time.
 */
const STALE_AFTER: Millis = 500;

/**
 * The maximum number of inputs in one engine step. It limits the number of events and the size of
 * the report that a step produces.
 */
const MAX_BATCH = 250;

const batchOf = (inputs: readonly EngineInput[]): EngineInput =>
  (inputs.length === 1 ? inputs[0] : undefined) ?? { kind: "batch", inputs };

export class Driver {
  readonly #posted: EngineInput[] = [];
  /**
   * A cached snapshot of the engine's state. It is discarded whenever the engine processes an
   * input.
   */
  #snapshot: ClusterStatusSnapshot | null = null;
  readonly #queue: EngineInput[] = [];
  readonly #waiting = new Map<number, (reply: OperatorRequestReply) => void>();
  #requests = 0;
  /**
   * True while inputs are being processed. It is also true before `start`, so that early inputs are
   * only queued.
   */
  #isTurning = true;
  #isOver = false;
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** When the timer fires, or null if no timer is set. */
  #timerDueAt: Instant | null = null;
  #turnedAt: Instant;

  constructor(
    private readonly engine: ClusterEngine,
    private readonly handlers: EngineEffectHandlers,
  ) {
    this.#turnedAt = handlers.now();
  }

  /** Wakes the engine for the first time, then passes it the queued inputs. */
  start(): void {
    this.#queue.unshift({ kind: "wake" });
    this.#isTurning = false;
    this.#turnAll();
  }

  /** Adds an input. It is processed before this returns, unless another one is being processed. */
  turn(input: EngineInput): void {
    this.#queue.push(input);
    this.#turnAll();
  }

  /**
   * Queues an input, so that the engine processes it in one batch with other queued inputs. Use it
   * for inputs that many resources may produce at once.
   */
  post(input: EngineInput): void {
    this.#posted.push(input);
    workQueue.add("result", this.#deliver);
  }

  readonly #deliver = (): void => {
    const inputs = this.#posted.splice(0, MAX_BATCH);
    if (this.#posted.length > 0) workQueue.add("result", this.#deliver);
    this.turn(batchOf(inputs));
  };

  wakeIfDue(): void {
    if (this.handlers.now() >= this.engine.deadline()) this.turn(this.#wake());
  }

  /**
   * Passes an operator's request to the engine, and resolves to the reply.
   * @param by the operator, if known.
   */
  request(request: AdminOrAgentRequest, by: string | null): Promise<OperatorRequestReply> {
    if (this.#isOver) return Promise.resolve("the daemon is shutting down");
    const id = ++this.#requests;
    return new Promise((resolve) => {
      this.#waiting.set(id, resolve);
      const who = by === null ? {} : { by };
      this.turn({
        kind: "request",
        id,
        request,
        ...who,
        confirm: true,
        wall: this.handlers.wall(),
      });
    });
  }

  clusterState(): ClusterState | null {
    return this.engine.clusterState(this.handlers.now());
  }

  /**
   * Returns true if this node may restore the resource's virtual IPs or send gratuitous ARP for
   * them. If the engine's timer is overdue, the engine first processes the queued heartbeats, so
   * that the answer is current.
   */
  mayClaimAddress(id: ResourceId): boolean {
    if (this.#isTurning || this.#isOver) return false;
    this.wakeIfDue();
    return !this.#isOver && this.engine.mayClaimAddress(id, this.handlers.now());
  }

  readonly compareFiles: CompareFiles = (files) => this.engine.compareFiles?.(files) ?? new Map();

  disksOf(node: NodeName): readonly Disk[] {
    return this.engine.disksOf?.(node, this.handlers.now()) ?? [];
  }

  snapshot(): ClusterStatusSnapshot {
    return this.engine.snapshot(this.handlers.now());
  }

  /**
   * Returns a snapshot of the engine's state, for use while the engine's effects are executed. The
   * snapshot is cached until the engine processes its next input.
   */
  snapshotOfStep(): ClusterStatusSnapshot {
    return this.#snapshot ??= this.snapshot();
  }

  /** How long ago the engine was last stepped. */
  turnedAgo(): Millis {
    return millisBetween(this.#turnedAt, this.handlers.now());
  }

  /** Stops passing inputs to the engine, and fails all pending requests. */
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
      this.#rest();
    } catch (error) {
      this.stop();
      this.handlers.crash(error);
    } finally {
      this.#isTurning = false;
    }
  }

  #wakeIfLate(next: EngineInput): void {
    if (next.kind !== "wake" && this.handlers.now() >= this.engine.deadline()) {
      this.#step(this.#wake());
    }
  }

  #wake(): EngineInput {
    const isLate = millisBetween(this.engine.deadline(), this.handlers.now()) > MAX_TIMER_DELAY;
    return isLate ? { kind: "wake", queued: this.handlers.waiting() } : { kind: "wake" };
  }

  #step(input: EngineInput): void {
    if (this.#isOver) return;
    this.#turnedAt = this.handlers.now();
    this.#snapshot = null;
    let effects = [...this.engine.step(input, this.#turnedAt)];
    while (effects.length > 0) {
      if (this.#isStale()) effects = this.#reconsider(effects);
      const next = effects.shift();
      if (next !== undefined) this.#execute(next);
    }
  }

  #execute(effect: Effect): void {
    switch (effect.kind) {
      case "send":
        return this.handlers.send(effect.datagram, effect.to, effect.messageKind, effect.confirmed);
      case "runAgent":
        return this.handlers.runAgent(effect.operation);
      case "cancelAgent":
        return this.handlers.cancelAgent(effect.operation);
      case "runFence":
        return this.handlers.runFence(effect.operation);
      case "askArbiter":
        return this.handlers.askArbiter(effect.request);
      case "feedWatchdog":
        return this.handlers.feedWatchdog();
      case "ping":
        return this.handlers.ping();
      case "checkServices":
        return this.handlers.checkServices(effect.services);
      case "pingVirtualIps":
        return this.handlers.pingVirtualIps(effect.resources);
      case "verifyReadiness":
        return this.handlers.verifyReadiness(effect.resources, effect.isRequested);
      case "searchDisks":
        return this.handlers.searchDisks();
      case "scanFiles":
        return this.handlers.scanFiles(effect.request);
      case "watchSites":
        return this.handlers.watchSites(effect.interest);
      case "cleanUp":
        return this.handlers.cleanUp(effect.resource);
      case "transferReceived":
        return this.handlers.transferReceived(effect.from, effect.message);
      case "panic":
        return this.handlers.panic(effect.why);
      case "persist":
        this.handlers.persist(effect.state)
          .then((problem) =>
            this.post({ kind: "persisted", problem, keepsEntries: this.handlers.keepsEntries() })
          );
        return;
      case "config":
        this.handlers.config(effect)
          .then((problem) => this.turn({ kind: "configKept", serial: effect.serial, problem }));
        return;
      case "file":
        this.handlers.file(effect).then((result) => this.turn({ kind: "fileAnswered", ...result }));
        return;
      case "revision":
        return this.handlers.revision(effect.revision, effect.text);
      case "lease":
        return this.handlers.lease(effect.left);
      case "report":
        return this.handlers.report(effect.event);
      case "reply": {
        this.#waiting.get(effect.id)?.(operatorReplyOf(effect));
        this.#waiting.delete(effect.id);
        return;
      }
      case "exit":
        this.stop();
        return this.handlers.exit(effect.code);
    }
  }

  /**
   * Runs the engine again after this process was paused, and filters the effects (I/O requests)
   * from before the pause. It drops:
   * - messages, watchdog feeds and fencing actions, which are outdated;
   * - agent operations that the engine now cancels.
   *
   * Returns the remaining effects, followed by the engine's new effects.
   */
  #reconsider(effects: readonly Effect[]): Effect[] {
    if (effects.some(({ kind }) => kind === "exit")) {
      return effects.filter(({ kind }) => kind !== "send");
    }
    this.#turnedAt = this.handlers.now();
    this.#snapshot = null;
    const instead = this.engine.step(this.#wake(), this.#turnedAt);
    const cancelled = new Set(
      instead.flatMap((effect) => effect.kind === "cancelAgent" ? [effect.operation] : []),
    );
    const notBegun: EngineInput[] = [];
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
        default:
          return true;
      }
    });
    if (notBegun.length > 0) this.#queue.push(batchOf(notBegun));
    return [...left, ...instead];
  }

  #notBegun({ id }: ResourceAgentOperation): EngineInput {
    const outcome = { kind: "notSpawned", why: STALLED, transient: true } as const;
    return { kind: "agentFinished", operation: id, outcome, wall: this.handlers.wall(), took: 0 };
  }

  #notFenced({ id }: FenceAgentOperation): EngineInput {
    const outcome = { kind: "failed", why: STALLED } as const;
    return { kind: "fenceFinished", operation: id, outcome, wall: this.handlers.wall(), took: 0 };
  }

  /**
   * Returns true if this process has been paused since the engine last ran. The engine's remaining
   * I/O requests may then be outdated, so the engine must run again before they are executed.
   */
  #isStale(): boolean {
    const now = this.handlers.now();
    return millisBetween(this.#turnedAt, now) > STALE_AFTER && now >= this.engine.deadline();
  }

  #rest(): void {
    if (this.#isOver) return;
    this.handlers.progress();
    this.#arm();
  }

  /** Sets the timer, unless it already fires early enough. */
  #arm(): void {
    const now = this.handlers.now();
    const due = earliestInstant(this.engine.deadline(), instantAfter(now, MAX_TIMER));
    if (this.#timerDueAt !== null && this.#timerDueAt <= instantAfter(due, 1)) return;
    clearTimeout(this.#timer);
    this.#timerDueAt = due;
    this.#timer = setTimeout(() => this.#onTimer(), Math.max(0, Math.ceil(due - now)));
  }

  #onTimer(): void {
    this.#timerDueAt = null;
    if (this.handlers.now() >= this.engine.deadline()) this.turn(this.#wake());
    else this.#rest();
  }
}
