/**
 * Starts and stops groups as Heartbeat does with the lines of haresources. Members start from left
 * to right and stop from right to left.
 *
 * The caller sets the groups that should run on this node. The runner then starts and stops
 * resources to match, with one action per group at a time.
 */
import type { Executor } from "../../../engine/executor/mod.ts";
import {
  type DispatchedActionName,
  earliestInstant,
  type Event,
  type Instant,
  instantAfter,
  isVirtualIp,
  type Millis,
  NEVER,
  type NodeName,
  type ResourceId,
  type ResourceReport,
  type UnitName,
} from "../../../model/mod.ts";
import type { HaresourcesLine } from "./haresources_lines.ts";

/**
 * A failed stop is retried at this interval, because the peer cannot take over the resource until
 * the stop succeeds.
 */
const STOP_RETRY_INTERVAL: Millis = 5000;

/**
 * The interval between gratuitous ARP packets after a network partition heals. The packets are
 * repeated, because for a while both nodes may still have the virtual IPs.
 */
const GRATUITOUS_ARP_INTERVAL: Millis = 1000;

type Reports = Readonly<Record<ResourceId, ResourceReport>>;

export class HaresourcesGroupReconciler {
  #wanted: ReadonlySet<UnitName> = new Set();
  /** Groups that failed to start on this node. */
  readonly #givenUp = new Set<UnitName>();
  #serial = 0;
  #stopRetryAt: Instant = NEVER;
  #announceAt: Instant = NEVER;
  #announceUntil: Instant = NEVER;
  #reports: Reports = {};

  constructor(
    private readonly self: NodeName,
    private readonly generation: number,
    private readonly executor: Executor,
    private lines: readonly HaresourcesLine[],
  ) {}

  configure(lines: readonly HaresourcesLine[]): void {
    this.lines = lines;
  }

  /** Sets the groups that should run on this node. All other groups are stopped. */
  want(units: Iterable<UnitName>): void {
    this.#wanted = new Set(units);
    for (const name of this.#givenUp) if (!this.#wanted.has(name)) this.#givenUp.delete(name);
  }

  get wanted(): ReadonlySet<UnitName> {
    return this.#wanted;
  }

  /** Groups that should run on this node but failed to start. */
  get givenUp(): readonly UnitName[] {
    return [...this.#givenUp];
  }

  get reports(): Reports {
    return this.#reports;
  }

  /** Whether all resources have been probed. */
  get isKnown(): boolean {
    return this.#allReports().every((report) => report !== undefined && report.state !== "unknown");
  }

  /** Groups with a resource that is or may be running on this node. */
  get running(): readonly UnitName[] {
    return this.lines.filter((line) =>
      this.#reportsOf(line).some(({ state }) => state !== "stopped")
    )
      .map(({ unit }) => unit.name);
  }

  /** Whether every group has reached its target state, or has stopped after a failed start. */
  get isDone(): boolean {
    return this.lines.every((line) => this.isDoneWith(line));
  }

  isDoneWith(line: HaresourcesLine): boolean {
    const reports = this.#reportsOf(line);
    if (reports.some(({ busy }) => busy !== null)) return false;
    const state = this.#isWanted(line) ? "started" : "stopped";
    return reports.length === line.unit.members.length &&
      reports.every((report) => report.state === state);
  }

  /**
   * Sends gratuitous ARP for this node's virtual IPs. This corrects the neighbors' ARP caches after
   * the peer has used the same addresses. The packets are repeated for `length` milliseconds, or
   * sent once if `length` is 0.
   */
  announce(length: Millis, now: Instant): void {
    this.#announceAt = now;
    this.#announceUntil = instantAfter(now, length);
  }

  settle(now: Instant): readonly Event[] {
    this.executor.tick(now);
    this.#reports = this.executor.changesSince(0, now).resources;
    const events = this.lines.flatMap((line) => this.#step(line, now));
    this.#stopRemoved(now);
    if (this.#stopRetryAt <= now) this.#stopRetryAt = NEVER;
    if (this.#announceAt <= now) this.#announceAll(now);
    this.#reports = this.executor.changesSince(0, now).resources;
    return events;
  }

  deadline(): Instant {
    return earliestInstant(this.executor.deadline(), this.#stopRetryAt, this.#announceAt);
  }

  /** Retries the groups that failed to start. */
  retryGivenUp(): void {
    this.#givenUp.clear();
  }

  #isWanted({ unit: { name } }: HaresourcesLine): boolean {
    return this.#wanted.has(name) && !this.#givenUp.has(name);
  }

  #step(line: HaresourcesLine, now: Instant): readonly Event[] {
    const states = this.#reportsOf(line);
    const { members } = line.unit;
    const isIdle = states.every(({ busy, state }) => busy === null && state !== "unknown");
    if (!isIdle || states.length < members.length) return [];
    const first = states.findIndex(({ state }) => state !== "started");
    const last = states.findLastIndex(({ state }) => state !== "stopped");
    if (this.#isWanted(line)) {
      if (first < 0) return [];
      const { state, lastFailure } = states[first] as ResourceReport;
      if (state === "failed" && lastFailure?.action === "start") return this.#giveUp(line, first);
      // A group starts in order. If its first members are running and all the others are stopped,
      // start the next member. In any other state, stop members from the end until that is true.
      if (last < first && state === "stopped") this.#order(members[first]?.id, "start");
      else this.#stop(members[last]?.id, states[last], now);
    } else if (last >= 0) this.#stop(members[last]?.id, states[last], now);
    return [];
  }

  #giveUp({ unit }: HaresourcesLine, member: number): readonly Event[] {
    this.#givenUp.add(unit.name);
    const why = `${
      unit.members[member]?.id
    } failed to start on this node, so the whole group is stopped`;
    return [{ kind: "blocked", unit: unit.name, why }];
  }

  #stop(id: ResourceId | undefined, report: ResourceReport | undefined, now: Instant): void {
    if (report?.state === "stopFailed") {
      if (this.#stopRetryAt === NEVER) this.#stopRetryAt = instantAfter(now, STOP_RETRY_INTERVAL);
      if (this.#stopRetryAt > now) return;
    }
    this.#order(id, "stop");
  }

  /** Stops resources that were removed from the configuration. */
  #stopRemoved(now: Instant): void {
    const known = new Set(this.lines.flatMap(({ unit }) => unit.members.map(({ id }) => id)));
    for (const [id, report] of Object.entries(this.#reports) as [ResourceId, ResourceReport][]) {
      const isIdle = report.busy === null && report.state !== "unknown";
      if (!known.has(id) && isIdle && report.state !== "stopped") this.#stop(id, report, now);
    }
  }

  #announceAll(now: Instant): void {
    const next = instantAfter(now, GRATUITOUS_ARP_INTERVAL);
    this.#announceAt = next <= this.#announceUntil ? next : NEVER;
    for (const { agent, id } of this.lines.flatMap(({ unit }) => unit.members)) {
      const { state, busy } = this.#reports[id] ?? {};
      if (isVirtualIp(agent) && state === "started" && busy === null) this.#order(id, "announce");
    }
  }

  #order(id: ResourceId | undefined, action: DispatchedActionName): void {
    if (id === undefined) return;
    this.#serial += 1;
    const epoch = { counter: 0, node: this.self, generation: this.generation };
    this.executor.order(id, action, { epoch, serial: this.#serial });
  }

  #reportsOf({ unit }: HaresourcesLine): readonly ResourceReport[] {
    return unit.members.flatMap(({ id }) => this.#reports[id] ?? []);
  }

  #allReports(): readonly (ResourceReport | undefined)[] {
    return this.lines.flatMap(({ unit }) => unit.members.map(({ id }) => this.#reports[id]));
  }
}
