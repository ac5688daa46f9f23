/**
 * Obtains and monitors this node's access to shared storage, through the fence devices that have
 * `unfencing` set. The diagram shows the states of that access. `status` and `on` are fence agent
 * actions.
 *
 *     unknown ── status ──► missing ── on ──► granted ── status is off, or `revoke` ──► missing
 *        └── status is on, and an earlier daemon unfenced the node in this boot ──► granted
 *
 * The node must run `on` after every boot, even if its SCSI reservation key is still registered.
 * The key may belong to an old SCSI session, and the agents need the files that `on` writes to
 * /run.
 *
 * Access is checked with `status`, because the `monitor` action of fence_scsi and fence_mpath never
 * reads the disk.
 */
import { createHash } from "node:crypto";
import {
  earliestInstant,
  type EffectQueue,
  type FenceDeviceConfig,
  type FenceDeviceName,
  type FenceDeviceReport,
  type FencingConfig,
  type Instant,
  instantAfter,
  MAX_SENT_EXPLANATION_LENGTH,
  type Millis,
  NEVER,
  type NodeName,
  truncateWithEllipsis,
  unfencingDevicesOf,
  type UnfencingReport,
} from "../../model/mod.ts";
import { FENCE_RESULT_GRACE_PERIOD } from "./device_queue.ts";
import type { FenceAgentResult, FenceExecutorEffect } from "./fence_operation.ts";

/** A failed call is repeated soon, because the node starts no resource until it is unfenced. */
const RETRY_AFTER: Millis = 5000;

/** The pause between checks of the access while a peer may be fencing this node. */
const EXPOSED_INTERVAL: Millis = 500;

/** A reason why the node must not unfence itself now. */
export interface ReasonNotToUnfence {
  readonly why: string;
  /** True if the obstacle to unfencing is temporary and needs no action from an administrator. */
  readonly passing: boolean;
}

interface Call {
  readonly id: number;
  readonly action: "on" | "status";
  readonly givenUpAt: Instant;
  /**
   * True if a peer may have fenced this node while this fence agent call was in progress. The
   * call's result is then unreliable, because the node may have lost storage access since.
   */
  isOutdated: boolean;
}

interface Registration {
  device: FenceDeviceConfig;
  readonly digest: string;
  access: "unknown" | "missing" | "granted";
  call: Call | null;
  dueAt: Instant;
  isCheckRequested: boolean;
  /** The error from the last call of the fence agent. Null if there was no error. */
  problem: string | null;
}

export class Unfencer {
  #all: readonly Registration[] = [];
  #obstacle: ReasonNotToUnfence | null = null;
  #hasLostAccess = false;
  #isExposed = false;

  /**
   * @param saved the fence devices that have unfenced this node since it booted. Each device is
   * identified by a hash of its configuration.
   */
  constructor(
    private readonly self: NodeName,
    public saved: readonly string[],
    private readonly effects: EffectQueue<FenceExecutorEffect>,
    private readonly nextId: () => number,
  ) {}

  configure(fencing: FencingConfig, now: Instant): void {
    this.#all = unfencingDevicesOf(fencing, this.self).map((device): Registration => {
      const digest = digestOf(device, this.self);
      const known = this.#all.find((one) => one.digest === digest);
      return known === undefined
        ? { ...UNCHECKED, device, digest, dueAt: now }
        : { ...known, device, dueAt: now };
    });
    this.#keepSaved((digest) => this.#all.some((one) => one.digest === digest));
  }

  get isConfigured(): boolean {
    return this.#all.length > 0;
  }

  get isGranted(): boolean {
    return this.#all.every(({ access }) => access === "granted");
  }

  /**
   * True if this node lacks access to shared storage on any unfencing device. The node must then
   * stop its resources and unfence itself.
   */
  get isMissing(): boolean {
    return this.#all.some(({ access }) => access === "missing");
  }

  /** True if the agent of a device that has not unfenced this node fails. */
  get cannotRegister(): boolean {
    return this.#all.some(({ access, digest, problem }) =>
      access === "unknown" && problem !== null && !this.saved.includes(digest)
    );
  }

  get isRunning(): boolean {
    return this.#all.some(({ call }) => call !== null);
  }

  get isChecking(): boolean {
    return this.#all.some(({ isCheckRequested }) => isCheckRequested);
  }

  /**
   * True if this node has access to shared storage, and the last call of every unfencing device's
   * agent succeeded.
   */
  get isConfirmed(): boolean {
    return this.isGranted && this.#all.every(({ problem }) => problem === null);
  }

  get report(): UnfencingReport {
    if (this.isGranted) return { state: "done", why: "" };
    const failed = this.#all.find(({ access, problem }) =>
      access !== "granted" && problem !== null
    );
    const { why, passing } = failed !== undefined
      ? { why: `${failed.device.name} failed: ${failed.problem}`, passing: false }
      : (this.isMissing ? this.#obstacle : null) ?? IN_PROGRESS;
    return {
      state: passing ? "pending" : "blocked",
      why: truncateWithEllipsis(why, MAX_SENT_EXPLANATION_LENGTH),
    };
  }

  /**
   * Returns the health of a fence device, based on this node's calls to obtain or check its storage
   * access. Returns null if this node does not use the device for unfencing.
   */
  healthOf(device: FenceDeviceName): FenceDeviceReport | null {
    const own = this.#all.find((one) => one.device.name === device);
    if (own === undefined) return null;
    if (own.problem !== null) return { device, state: "failed", why: own.problem };
    return { device, state: own.access === "granted" ? "works" : "unknown", why: "" };
  }

  /**
   * Marks this node's access to shared storage as lost. Called when a peer reports that it has
   * fenced this node since this daemon started.
   */
  revoke(now: Instant): void {
    for (const one of this.#all) this.#lose(one, now);
  }

  /**
   * Notes whether a peer could fence this node without being able to report that. The access is
   * then checked continually, because the peer may wait for a delay or retry.
   */
  setExposed(isExposed: boolean, now: Instant): void {
    if (isExposed && !this.#isExposed) {
      for (const one of this.#all) if (one.access === "granted") one.dueAt = now;
    }
    this.#isExposed = isExposed;
  }

  /**
   * Returns true if this node has lost its storage access through fencing, and clears that flag.
   * Each loss is therefore reported only once.
   */
  takeLoss(): boolean {
    const hasLost = this.#hasLostAccess;
    this.#hasLostAccess = false;
    return hasLost;
  }

  /**
   * Requests a new check of this node's storage access with the fence agent's `status` action. If
   * an agent call is already in progress, its result will be ignored.
   */
  check(now: Instant): void {
    for (const one of this.#all.filter(({ access }) => access !== "missing")) {
      if (one.call !== null) one.call.isOutdated = true;
      one.isCheckRequested = true;
      one.dueAt = now;
      this.#beginIfDue(one, now);
    }
  }

  /**
   * Starts the fence agent calls that are due, to obtain or check this node's storage access.
   * @param obstacle the reason why the node must not unfence itself now, or null. If it is set, the
   * result of an unfencing call in progress will be ignored.
   */
  advance(obstacle: ReasonNotToUnfence | null, now: Instant): void {
    this.#obstacle = obstacle;
    for (const one of this.#all) {
      if (one.call?.action === "on" && obstacle !== null) one.call.isOutdated = true;
      if (one.call !== null && now >= one.call.givenUpAt) {
        this.finished(one.call.id, { kind: "failed", why: "timed out" }, now);
      }
      this.#beginIfDue(one, now);
    }
  }

  finished(id: number, outcome: FenceAgentResult, now: Instant): void {
    const one = this.#all.find(({ call }) => call?.id === id);
    if (!one?.call) return;
    const { action, isOutdated } = one.call;
    one.call = null;
    if (isOutdated) return;
    one.isCheckRequested = false;
    this.#noteHealth(one, outcome.kind === "failed" ? outcome.why : null);
    const wasUnfenced = this.saved.includes(one.digest);
    const retry = this.#isExposed && one.access === "granted" ? EXPOSED_INTERVAL : RETRY_AFTER;
    if (outcome.kind === "failed") one.dueAt = instantAfter(now, retry);
    else if (outcome.kind === "done" && (action === "on" || wasUnfenced)) this.#grant(one, now);
    else if (wasUnfenced) this.#lose(one, now);
    else one.access = "missing";
  }

  deadline(): Instant {
    return earliestInstant(...this.#all.map((one) => one.call?.givenUpAt ?? this.#nextCallAt(one)));
  }

  #nextCallAt({ access, dueAt }: Registration): Instant {
    return access === "missing" && this.#obstacle !== null ? NEVER : dueAt;
  }

  #beginIfDue(one: Registration, now: Instant): void {
    if (one.call !== null || now < this.#nextCallAt(one)) return;
    const { device, device: { timeout } } = one;
    const id = this.nextId();
    const action = one.access === "missing" ? "on" : "status";
    one.call = {
      id,
      action,
      givenUpAt: instantAfter(now, timeout + FENCE_RESULT_GRACE_PERIOD),
      isOutdated: false,
    };
    this.effects.push({
      kind: "runFence",
      operation: { id, device, action, target: this.self, timeout },
    });
  }

  #grant(one: Registration, now: Instant): void {
    const { name: device, monitor } = one.device;
    one.access = "granted";
    const interval = this.#isExposed ? EXPOSED_INTERVAL : monitor;
    one.dueAt = interval === 0 ? NEVER : instantAfter(now, interval);
    if (this.saved.includes(one.digest)) return;
    this.saved = [...this.saved, one.digest];
    this.effects.emit({ kind: "unfenced", device });
  }

  #lose(one: Registration, now: Instant): void {
    if (this.saved.includes(one.digest)) {
      this.effects.emit({ kind: "storageAccessLost", device: one.device.name });
    }
    if (one.call !== null) one.call.isOutdated = true;
    one.access = "missing";
    one.isCheckRequested = false;
    one.dueAt = now;
    this.#hasLostAccess = true;
    this.#keepSaved((digest) => digest !== one.digest);
  }

  /**
   * Filters the saved list of fence devices that have unfenced this node. If nothing is removed,
   * the array is not replaced, because a new array would trigger a disk write.
   */
  #keepSaved(keeps: (digest: string) => boolean): void {
    if (!this.saved.every(keeps)) this.saved = this.saved.filter(keeps);
  }

  #noteHealth(one: Registration, problem: string | null): void {
    const works = problem === null;
    if (works !== (one.problem === null)) {
      this.effects.emit({
        kind: "fenceDevice",
        device: one.device.name,
        works,
        why: problem ?? "",
      });
    }
    one.problem = problem;
  }
}

const UNCHECKED = {
  access: "unknown",
  call: null,
  isCheckRequested: false,
  problem: null,
} as const;
const IN_PROGRESS: ReasonNotToUnfence = { why: "unfencing is in progress", passing: true };

/**
 * Returns a hash of the fence device's agent, its parameters and its target entry for this node. A
 * different hash means that the device may use other disks or another reservation key.
 */
function digestOf({ agent, params, targets }: FenceDeviceConfig, self: NodeName): string {
  const definition = [agent, Object.entries(params).toSorted(), targets[self]];
  return createHash("sha256").update(JSON.stringify(definition)).digest("hex").slice(0, 16);
}
