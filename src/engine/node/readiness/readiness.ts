/**
 * Schedules readiness verifications, which check whether this host could start each resource. Only
 * one verification runs at a time, and the latest result is kept.
 *
 * A command that may move resources needs fresh results from all nodes:
 * - The node that runs the command increments the `request` number in its report.
 * - Every node repeats its verification, and copies that number to `answered` in its own report.
 * - Every node also searches for the users of its disks, and copies the number to `searched`.
 *
 * This exchange needs no retries, because hb already recovers lost reports. An unchanged result
 * causes no network traffic.
 */
import type { Guard } from "../../../base/mod.ts";
import type { Executor, ExecutorEffect } from "../../executor/mod.ts";
import type { PeerReportStore } from "../../coordinator/mod.ts";
import type { Membership } from "../../membership/mod.ts";
import {
  type ClusterConfig,
  type DataMismatch,
  type Event,
  type Instant,
  isUnitFullyActiveOnNode,
  isWitness,
  type NodeName,
  type NodeReport,
  type ResourceId,
  type StandbyReadinessReport,
  truncateWithEllipsis,
  unitsOf,
} from "../../../model/mod.ts";
import type { Effect } from "../effect.ts";
import type { DataVerdicts } from "./data_comparison.ts";
import {
  READINESS_CHECK,
  REASON_LIMIT,
  type ResourceReadinessProblem,
  splitFailedAndInconclusiveChecks,
  unverifiedAfterBug,
} from "./findings.ts";
import { isTimeoutExcused, type TestedNode } from "./timeouts.ts";

type Result = Pick<StandbyReadinessReport, "failed" | "inconclusive">;

/** A command's request for fresh results. `peers` is null if it needs only this node's. */
export interface ReadinessRequest {
  readonly own: number;
  readonly peers: number | null;
}

/** The requests that had arrived when a verification or a search began. */
interface Requests extends Pick<StandbyReadinessReport, "answered"> {
  readonly request: number;
}

interface Verification extends Requests {
  readonly config: ClusterConfig;
  readonly active: ReadonlySet<ResourceId>;
}

/**
 * The maximum number of events to log after one check of whether this host could start its
 * resources. Further events are logged after the next check. Without this limit, one missing
 * interface could produce an event for each of a thousand virtual IPs.
 */
const EVENTS_PER_RESULT = 10;

export class ResourceReadinessTracker {
  /**
   * This node's report on whether it could start each resource. Undefined until the first such
   * check is scheduled.
   */
  #report: StandbyReadinessReport | undefined;
  #config: ClusterConfig | null = null;
  #isDue = false;
  #isRequested = false;
  #running: Verification | null = null;
  #verified: (Result & { readonly config: ClusterConfig }) | null = null;
  #occupied: ReadonlyMap<ResourceId, string> = new Map();
  #data: DataVerdicts = new Map();
  /** The failed resources whose preflight has timed out, and those for which that proves nothing. */
  #timedOut: readonly ResourceId[] = [];
  #excused: readonly ResourceId[] = [];
  #peerRequests: StandbyReadinessReport["answered"] = {};
  #ownRequest = 0;
  #ownAnswered = 0;
  #searched: Requests = { request: 0, answered: this.#peerRequests };
  #search: Requests | null = null;
  readonly #alarms = new Set<ResourceId>();

  constructor(
    private readonly self: NodeName,
    private generation: number,
    private readonly membership: Membership,
    private readonly reports: PeerReportStore,
    private readonly executor: Executor,
    private readonly guard: Guard,
  ) {}

  begin(generation: number): void {
    this.generation = generation;
  }

  /**
   * Returns the node's report on whether it could start each resource. The same object is returned
   * until the report changes. Returns undefined if the node is offline or runs an older hb.
   */
  of(node: NodeName): StandbyReadinessReport | undefined {
    if (node === this.self) return this.#report;
    return this.reports.latestOf(node, this.membership.peer(node))?.readiness;
  }

  schedule(): void {
    this.#report ??= { state: "starting", failed: {}, inconclusive: {}, request: 0, answered: {} };
    this.#publishBans();
    this.#isDue = true;
  }

  /**
   * After a failed start, schedules a check of whether this host could start its resources. If that
   * check finds the cause of the failure, the resource may run on this host again as soon as a
   * later check passes.
   */
  noteResults(effects: readonly ExecutorEffect[]): void {
    this.#isRequested ||= effects.some((effect) =>
      effect.kind === "report" && effect.event.kind === "operation" &&
      effect.event.action === "start" && !effect.event.good
    );
  }

  /** Requests a new verification. Returns null if `schedule` has not started these checks yet. */
  request(scope: "all" | "own"): ReadinessRequest | null {
    if (this.#report === undefined) return null;
    if (scope === "all") this.#update({ request: this.#report.request + 1 });
    this.#isRequested = true;
    return { own: ++this.#ownRequest, peers: scope === "all" ? this.#report.request : null };
  }

  /** Returns the nodes that have not answered the request yet. */
  awaited(request: ReadinessRequest): readonly NodeName[] {
    return this.#without(request, this.#ownAnswered, ({ answered }) => answered);
  }

  /** Returns the nodes that have not searched their disks for the request yet. */
  searching(request: ReadinessRequest): readonly NodeName[] {
    const unsearched = this.#without(request, this.#searched.request, ({ searched }) => searched);
    return this.awaited(request).filter((node) => unsearched.includes(node));
  }

  #without(
    { own, peers: request }: ReadinessRequest,
    ownAnswer: number,
    answersIn: (report: StandbyReadinessReport) => Requests["answered"] | undefined,
  ): readonly NodeName[] {
    const peers = request === null ? [] : this.membership.names.filter((node) => {
      const report = this.of(node);
      const answer = report && answersIn(report)?.[this.self];
      return report !== undefined &&
        (answer?.generation !== this.generation || answer.request < request);
    });
    return ownAnswer < own ? [this.self, ...peers] : peers;
  }

  notePeer(report: NodeReport | null): void {
    if (!report?.readiness?.request) return;
    const { node, generation, readiness: { request } } = report;
    const known = this.#peerRequests[node];
    if (known?.generation === generation && known.request === request) return;
    this.#peerRequests = { ...this.#peerRequests, [node]: { generation, request } };
    this.#isRequested = true;
  }

  settle(config: ClusterConfig, now: Instant): readonly Effect[] {
    return this.#report === undefined ? [] : [...this.#beginSearch(), ...this.#verify(config, now)];
  }

  #beginSearch(): readonly Effect[] {
    const { request, answered } = this.#searched;
    const isCurrent = request === this.#ownRequest && answered === this.#peerRequests;
    if (isCurrent || this.#search !== null) return [];
    this.#search = { request: this.#ownRequest, answered: this.#peerRequests };
    return [{ kind: "searchDisks" }];
  }

  finishSearch(): void {
    this.#searched = this.#search ?? this.#searched;
    this.#search = null;
    this.#update({ searched: this.#searched.answered });
  }

  #verify(config: ClusterConfig, now: Instant): readonly Effect[] {
    if (config !== this.#config) {
      this.#config = config;
      this.#isDue = true;
      if (this.#report?.state === "current") this.#update({ state: "outdated" });
    }
    const isRequested = this.#isRequested;
    if (!(this.#isDue || isRequested) || this.#running !== null) return [];
    this.#isDue = this.#isRequested = false;
    this.#running = {
      config,
      request: this.#ownRequest,
      answered: this.#peerRequests,
      active: this.#active(config, now),
    };
    const resources = isWitness(config, this.self) ? [] : config.resources;
    return [{ kind: "verifyReadiness", resources, isRequested }];
  }

  /**
   * Records the result of checking whether this host could start its resources. Returns an event
   * for each resource whose result has changed.
   *
   * @param excluded a function that returns the resources that this node is not expected to run. No
   * events are returned for those resources.
   */
  finish(
    findings: readonly ResourceReadinessProblem[],
    excluded: () => ReadonlySet<ResourceId>,
    now: Instant,
  ): readonly Event[] {
    const run = this.#running;
    this.#running = null;
    if (run === null || run.config !== this.#config) return [];
    const { config } = run;
    const active = run.active.intersection(this.#active(config, now));
    const result = this.guard.run(
      READINESS_CHECK,
      () => splitFailedAndInconclusiveChecks(findings, config, active),
    ) ?? {
      failed: {},
      inconclusive: Object.fromEntries(
        unverifiedAfterBug(config.resources).map(({ resource, reason }) => [resource, reason]),
      ),
    };
    this.#verified = { ...result, config };
    this.#timedOut = findings.filter(({ kind }) => kind === "timeout")
      .map(({ resource }) => resource).filter((id) => id in result.failed);
    this.#excused = this.#findExcused(config, now);
    this.#ownAnswered = run.request;
    this.#update({ state: "current", answered: run.answered });
    this.#publishBans();
    return this.#publish(excluded);
  }

  noteHostName(renamedTo: string | undefined): void {
    this.#update({ renamedTo });
  }

  /** Records the reason for each resource whose port is occupied, between two verifications. */
  noteOccupied(
    occupied: ReadonlyMap<ResourceId, string>,
    excluded: () => ReadonlySet<ResourceId>,
  ): readonly Event[] {
    if (JSON.stringify([...occupied]) === JSON.stringify([...this.#occupied])) return [];
    this.#occupied = occupied;
    return this.#publish(excluded);
  }

  /** Records how this node's data compares with the active node's. */
  noteData(verdicts: DataVerdicts, excluded: () => ReadonlySet<ResourceId>): readonly Event[] {
    if (JSON.stringify([...verdicts]) === JSON.stringify([...this.#data])) return [];
    this.#data = verdicts;
    this.#publishBans();
    return this.#publish(excluded);
  }

  /** A slow preflight must not delay these, so they do not wait for a verification. */
  #publishBans(): void {
    const otherData = this.#mismatches(({ kind }) => kind === "otherData");
    // A verification ends after its survey, unless that has thrown.
    const unsurveyed = [...this.#data]
      .flatMap(([id, verdict]) => verdict === "pending" && this.#verified === null ? id : []);
    this.#update({
      otherData: Object.keys(otherData).length > 0 ? otherData : undefined,
      unsurveyed: unsurveyed.length > 0 ? unsurveyed : undefined,
    });
  }

  #mismatches(counts: (mismatch: DataMismatch) => boolean): Result["failed"] {
    return Object.fromEntries(
      [...this.#data].flatMap(([id, verdict]) =>
        verdict !== "pending" && counts(verdict)
          ? [[id, truncateWithEllipsis(verdict.text, REASON_LIMIT)]]
          : []
      ),
    );
  }

  /** Judges the timeouts again, because the active node or its result may have changed. */
  reviewTimeouts(excluded: () => ReadonlySet<ResourceId>, now: Instant): readonly Event[] {
    const excused = this.#verified === null ? [] : this.#findExcused(this.#verified.config, now);
    if (excused.join() === this.#excused.join()) return [];
    this.#excused = excused;
    return this.#publish(excluded);
  }

  #findExcused(config: ClusterConfig, now: Instant): readonly ResourceId[] {
    if (this.#timedOut.length === 0) return [];
    const own = this.#active(config, now);
    const peers = this.membership.onlinePeers.flatMap((name): readonly TestedNode[] => {
      const report = this.reports.of(name);
      return report?.readiness === undefined || isWitness(config, name)
        ? []
        : [{ readiness: report.readiness, active: activeAmong(config, report.resources) }];
    });
    return this.#timedOut.filter((id) => isTimeoutExcused(id, own.has(id), peers));
  }

  #publish(excluded: () => ReadonlySet<ResourceId>): readonly Event[] {
    if (this.#verified === null) return [];
    const { config } = this.#verified;
    const failed = { ...this.#verified.failed };
    const inconclusive = { ...this.#verified.inconclusive };
    for (const id of this.#excused) {
      inconclusive[id] = failed[id] ?? "";
      delete failed[id];
    }
    const compared = { ...Object.fromEntries(this.#occupied), ...this.#mismatches(() => true) };
    const result: Result = {
      failed: { ...compared, ...failed, ...this.#report?.otherData },
      inconclusive: Object.fromEntries(
        Object.entries(inconclusive).filter(([id]) => !Object.hasOwn(compared, id)),
      ),
    };
    const repaired = Object.keys(this.#report?.failed ?? {})
      .filter((id) => !(id in result.failed) && !(id in result.inconclusive));
    if (repaired.length > 0) this.executor.noteReady(new Set(repaired));
    this.#update(result);
    if (Object.keys(result.failed).length === 0 && this.#alarms.size === 0) return [];
    const ignored = excluded();
    const changed = config.resources.map(({ id }) => id).filter((id) =>
      !ignored.has(id) && !(id in result.inconclusive) &&
      this.#alarms.has(id) !== (id in result.failed)
    );
    return changed.slice(0, EVENTS_PER_RESULT).map((resource) => {
      if (!this.#alarms.delete(resource)) this.#alarms.add(resource);
      const problem = result.failed[resource] ?? null;
      return { kind: "readiness", node: this.self, resource, problem };
    });
  }

  #update(changes: Partial<StandbyReadinessReport>): void {
    const next = this.#report && { ...this.#report, ...changes };
    if (JSON.stringify(next) !== JSON.stringify(this.#report)) this.#report = next;
  }

  #active(config: ClusterConfig, now: Instant): ReadonlySet<ResourceId> {
    return activeAmong(config, this.executor.changesSince(0, now).resources);
  }
}

/**
 * Returns the resources that are fully active on a node. An unpromoted instance of a promotable
 * clone does not count, because it may not provide the service. For example, a DRBD secondary gives
 * no access to its data.
 */
const activeAmong = (
  config: ClusterConfig,
  resources: NodeReport["resources"],
): ReadonlySet<ResourceId> =>
  new Set(
    unitsOf(config).flatMap(({ members, clone }) =>
      members.map(({ id }) => id)
        .filter((id) => isUnitFullyActiveOnNode([resources[id]], clone?.meta.promotable === true))
    ),
  );
