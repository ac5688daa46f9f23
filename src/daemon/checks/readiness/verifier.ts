/**
 * Checks whether this node would be able to start its resources. The check is due every minute, and
 * after a network interface changes.
 */
import { getOrInsertComputed } from "../../../base/mod.ts";
import type { HostFacts, Requirement } from "../../../config/mod.ts";
import {
  type ClusterConfig,
  type DefaultRoute,
  type Disk,
  isSyntaxTest,
  type Millis,
  type NodeName,
  type ResourceConfig,
  type SiteInterest,
} from "../../../model/mod.ts";
import {
  type EngineInput,
  READINESS_CHECK,
  type ResourceReadinessProblem,
  unverifiedAfterBug,
} from "../../../engine/node/mod.ts";
import { DataSurveyor } from "../observe/data_survey.ts";
import { HostObserver } from "../observe/observer.ts";
import { scanFilesOf } from "./test_scan.ts";
import { TestSchedule } from "./test_schedule.ts";
import {
  type PreflightRunner,
  verifyAgentsAndRunPreflights,
  verifyVipInterfaces,
} from "./verify.ts";
import { takeDeploymentStage } from "../../../host/facts/deployment.ts";
import { guard } from "../../../host/system/guard.ts";
import {
  clearInterval,
  clearTimeout,
  setInterval,
  setTimeout,
} from "../../../host/system/timers.ts";

const INTERVAL: Millis = 60_000;
/**
 * After a network interface changes, wait this long before checking the start prerequisites. A
 * burst of changes then causes only one check.
 */
const DEBOUNCE: Millis = 200;

export class StartPrerequisiteVerifier {
  readonly #closed = new AbortController();
  #interval: ReturnType<typeof setInterval> | undefined;
  #debounce: ReturnType<typeof setTimeout> | undefined;
  #resources: readonly ResourceConfig[] = [];
  #interfaceFindings: readonly ResourceReadinessProblem[] = [];
  readonly #observer: HostObserver;
  readonly #surveyor = new DataSurveyor();
  readonly #schedules = new Map<string, TestSchedule>();

  constructor(
    private readonly self: NodeName,
    private readonly host: () => HostFacts,
    private readonly turn: (input: EngineInput) => void,
    requirements?: () => readonly Requirement[],
    private readonly verifyDisks: () => Promise<readonly ResourceReadinessProblem[]> = () =>
      Promise.resolve([]),
    private readonly config?: () => ClusterConfig,
  ) {
    this.#observer = new HostObserver(
      self,
      () => host().interfaces,
      (facts) => turn({ kind: "hostObserved", facts }),
      requirements,
    );
  }

  start(): void {
    this.#interval = setInterval(() => this.turn({ kind: "readinessDue" }), INTERVAL);
    this.turn({ kind: "readinessDue" });
  }

  /** Always answers, because the engine starts no other verification until then. */
  async verify(resources: readonly ResourceConfig[], isRequested = false): Promise<void> {
    const findings = await guard.runAsync(
      READINESS_CHECK,
      () => this.#findProblems(resources, isRequested),
    );
    if (this.#closed.signal.aborted) return;
    this.turn({ kind: "readinessVerified", findings: findings ?? unverifiedAfterBug(resources) });
  }

  async #findProblems(
    resources: readonly ResourceConfig[],
    isRequested: boolean,
  ): Promise<readonly ResourceReadinessProblem[]> {
    const runPreflight: PreflightRunner = async (resource, key, test) => {
      // hb cannot know the inputs of another command, so that always runs.
      if (!isSyntaxTest(resource.preflight ?? [])) return await test();
      const schedule = getOrInsertComputed(this.#schedules, key, () => new TestSchedule(resource));
      const deployment = await takeDeploymentStage(resource.id);
      const scan = () => scanFilesOf(resource, resources);
      return await schedule.run(isRequested, { test, scan, deployment });
    };
    const [programs, disks] = await Promise.all([
      verifyAgentsAndRunPreflights(resources, this.host(), this.#closed.signal, runPreflight),
      this.#verifyStorage(resources),
      this.#observer.refresh(resources, isRequested),
    ]);
    this.#resources = resources;
    this.#interfaceFindings = this.#verifyInterfaces();
    return [...disks, ...programs, ...this.#interfaceFindings];
  }

  /** The engine also compares the disks when the surveys arrive, so those must come last. */
  async #verifyStorage(
    resources: readonly ResourceConfig[],
  ): Promise<readonly ResourceReadinessProblem[]> {
    // A witness has no resources.
    const config = resources.length > 0 ? this.config?.() : undefined;
    const [disks, surveys] = await Promise.all([
      this.verifyDisks(),
      config && this.#surveyor.survey(config),
    ]);
    if (surveys) this.#observer.noteSurveys(surveys);
    return disks;
  }

  async answerSearch(search: Promise<void>): Promise<void> {
    await search;
    if (!this.#closed.signal.aborted) this.turn({ kind: "disksSearched" });
  }

  scanFiles(request: number): void {
    this.#observer.scanFiles(request);
  }

  watchSites(interest: SiteInterest): void {
    this.#observer.watchSites(interest);
  }

  noteRoutes(routes: readonly DefaultRoute[]): void {
    this.#observer.noteRoutes(routes);
  }

  noteDisks(disks: readonly Disk[]): void {
    this.#observer.noteDisks(disks);
  }

  noteInterfaceChange(): void {
    if (this.#resources.length === 0 || this.#closed.signal.aborted) return;
    clearTimeout(this.#debounce);
    this.#debounce = setTimeout(() =>
      guard.run(READINESS_CHECK, () => {
        const [before, now] = [this.#interfaceFindings, this.#verifyInterfaces()]
          .map((findings) => findings.map(({ resource }) => resource).join());
        if (before !== now) this.turn({ kind: "readinessDue" });
      }), DEBOUNCE);
  }

  close(): void {
    this.#closed.abort();
    this.#observer.close();
    clearInterval(this.#interval);
    clearTimeout(this.#debounce);
  }

  /**
   * Checks the network interfaces that the virtual IPs need. If the host lists no interface at all,
   * the findings are marked inconclusive. Such a list means that the query failed, because every
   * host has a loopback interface.
   */
  #verifyInterfaces(): readonly ResourceReadinessProblem[] {
    const { interfaces } = this.host();
    return verifyVipInterfaces(this.#resources, this.self, interfaces).map((finding) =>
      interfaces.length > 0
        ? finding
        : { ...finding, kind: "inconclusive", reason: "the network interfaces cannot be listed" }
    );
  }
}
