/**
 * Reports the disks that resources mount (`model/state/disk.ts`), and those that this host lacks.
 * `operations.ts` keeps the report current while agents run.
 */
import { ok, refuse, type Result } from "../../../base/mod.ts";
import type { ResourceReadinessProblem } from "../../../engine/node/mod.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import { bootNow } from "../../../host/system/clock.ts";
import { guard } from "../../../host/system/guard.ts";
import { PeriodicTask } from "../../../host/system/periodic_task.ts";
import { awaitWithTimeout } from "../../../host/system/time_limit.ts";
import type { RunUtility } from "../../../host/system/utility.ts";
import {
  type ClusterConfig,
  colocatedUnits,
  type Disk,
  type Instant,
  isBinding,
  isWitness,
  type Millis,
  millisBetween,
  type NodeName,
  type ResourceId,
  sharingOf,
  unitsOf,
  type UnmanagedMount,
} from "../../../model/mod.ts";
import { devicePathOf, readKernelMounts } from "./devices.ts";
import { DiskLedger, type Search } from "./ledger.ts";
import { findMounts, isNeeded, mayMount, type Mount, type Survey } from "./mounts.ts";
import { findWriteFault } from "./read_only.ts";
import { isFree } from "./release.ts";
import { isMounted, scanDisks } from "./scan.ts";
import { type AskKernel, askKernelWith } from "./users/client.ts";
import { type Target, unitOf, type User } from "./users/format.ts";
import { findRunningJobs } from "./users/jobs.ts";
import { strangersAmong } from "./users/strangers.ts";

const PART = "the disk scan";
/** While a disk can change without an operation. Each readiness verification scans too. */
const INTERVAL: Millis = 10_000;
const TOOL_TIMEOUT: Millis = 5000;
/** An agent waits no longer for a scan to close a device. */
const CLOSED_WITHIN: Millis = 2000;
/** The guard reads them after the search, when the other nodes have answered too. */
const STRANGERS_LAST: Millis = 60_000;

type Findings = readonly ResourceReadinessProblem[];
/** A thorough scan asks systemd again. One for a command also finds the disks' strangers. */
type Depth = "quick" | "thorough" | "command";

export class DiskWatch {
  readonly ledger: DiskLedger;
  /** The configuration for which `#survey` was made. */
  #scanned: ClusterConfig | null = null;
  #survey: Survey = { mounts: [], units: new Map() };
  #published: string | null = null;
  #agents: number = 0;
  #opening: Promise<unknown> | null = null;
  #queue: Promise<unknown> = Promise.resolve();
  #search: Promise<Result<Findings, string>> | null = null;
  #searchedAt: Instant = bootNow();
  readonly #task = new PeriodicTask(async () => {
    await this.scan("quick");
    return this.#interval();
  }, PART);

  constructor(
    private readonly self: NodeName,
    private readonly config: () => ClusterConfig,
    private readonly report: (disks: readonly Disk[]) => void,
    private readonly peers: () => readonly Disk[] = () => [],
    readonly run: RunUtility = (argv, kept) => runHostUtility(argv, TOOL_TIMEOUT, kept),
    readonly ask: AskKernel = askKernelWith(),
  ) {
    this.ledger = new DiskLedger(peers);
  }

  /** Scans everything again, and returns the resources whose device is absent. */
  async verify(): Promise<Findings> {
    const resources = this.config().resources.filter(mayMount);
    const found = await (this.#search ?? this.scan("thorough"));
    if (found.ok) return found.value;
    const reason = `its disks are unknown: ${found.problem}`;
    return resources.map(({ id }) => ({ resource: id, kind: "inconclusive", reason }));
  }

  /** Scans everything again, and reports the disks' strangers. */
  async search(): Promise<void> {
    const found = await (this.#search = this.scan("command"));
    this.#search = null;
    this.#searchedAt = bootNow();
    if (found.ok) return;
    this.ledger.strangers = this.#stoppable()
      .map(({ mount: { resource, path } }) => ({ resource, path, users: found }));
    this.publish();
  }

  async unmanaged(): Promise<Result<readonly UnmanagedMount[], string>> {
    const scan = await this.scanIfDue();
    if (!scan.ok) return scan;
    return ok(
      this.ledger.reports().flatMap((disk) => {
        const { resource, unit } = disk;
        return unit === null ? [] : { resource, unit, sharing: sharingOf(disk, this.peers()) };
      }),
    );
  }

  /** Why a disk of the resource takes no writes. It omits a disk that no stop would unmount. */
  async findFault(id: ResourceId): Promise<string | null> {
    const { ledger, run } = this;
    const disks = ledger.disksOf(id)
      .filter((disk) => disk.mount.unit === null || ledger.targetOf(disk.mount) !== null);
    const kernel = disks.length === 0 ? null : await readKernelMounts(run);
    for (const { mount, device } of disks) {
      const places = kernel?.ok ? kernel.value.get(device?.number ?? -1) : undefined;
      const place = places?.find(({ path }) => path === mount.path);
      const fault = place === undefined ? null : await findWriteFault(place);
      if (fault !== null) return fault;
    }
    return null;
  }

  /** Tests each disk of the resource that was in use, and is true if a shared one still is. */
  async holdsDisk(id: ResourceId): Promise<boolean> {
    const { ledger } = this;
    for (const disk of ledger.disksOf(id).filter(({ mount }) => ledger.isOwed(mount.path))) {
      if (disk.device !== null && await isFree(disk.device.path)) ledger.noteFree(disk);
    }
    return ledger.disksOf(id).some(ledger.isTaken);
  }

  /** Keeps the scans from opening a device while an agent may mount or deactivate it. */
  async excluding<Value>(agent: () => Promise<Value>): Promise<Value> {
    this.#agents += 1;
    try {
      if (this.#opening !== null) await awaitWithTimeout(CLOSED_WITHIN, this.#opening);
      return await agent();
    } finally {
      this.#agents -= 1;
    }
  }

  async scanIfDue(): Promise<Result<Findings, string>> {
    const isDue = (): boolean => this.#scanned !== this.config();
    if (!isDue()) return ok([]);
    return await this.#enqueue(async () => isDue() ? await this.#scan("thorough") : ok([]));
  }

  scan(depth: Depth): Promise<Result<Findings, string>> {
    return this.#enqueue(() => this.#scan(depth));
  }

  scanSoon(): void {
    this.#task.runNow();
  }

  publish(): void {
    const disks = this.ledger.reports();
    if (JSON.stringify(disks) === this.#published) return;
    this.#published = JSON.stringify(disks);
    this.report(disks);
  }

  close(): void {
    this.#task.close();
  }

  #interval(): Millis {
    const mayChange = this.ledger.isUnsettled() ||
      this.ledger.disks.some(({ mount }) => mount.unit !== null && !mount.startsAtBoot);
    return mayChange ? INTERVAL : Infinity;
  }

  /** Scans run one after another, so that an older result never replaces a newer one. */
  #enqueue(scan: () => Promise<Result<Findings, string>>): Promise<Result<Findings, string>> {
    const result = this.#queue.then(async () =>
      await guard.runAsync(PART, scan) ?? refuse("an internal error occurred")
    );
    this.#queue = result;
    return result;
  }

  async #scan(depth: Depth): Promise<Result<Findings, string>> {
    const [config, { ledger, run, ask }] = [this.config(), this];
    const resources = isWitness(config, this.self) ? [] : config.resources;
    if (this.#published === null && !resources.some(mayMount)) return ok([]);
    const isThorough = depth !== "quick";
    if (isThorough) {
      const survey = await findMounts(resources, config, run);
      if (!survey.ok) return survey;
      this.#survey = survey.value;
    }
    const mounts = this.#survey.mounts.filter(({ source }) => devicePathOf(source) !== null);
    const cloned = new Set(
      unitsOf(config).flatMap(({ clone, members }) => clone ? members.map(({ id }) => id) : []),
    );
    for (;;) {
      const { version } = ledger;
      const scan = await scanDisks(mounts, {
        ...{ isThorough, last: ledger.disks, peers: this.peers(), run, ask },
        isOwed: ({ path }) => ledger.isOwed(path),
        isCloned: ({ resource }) => cloned.has(resource),
        whenIdle: (work) => this.#whenIdle(work),
      });
      if (!scan.ok) return scan;
      const needed = new Set<string>();
      for (const disk of scan.value.disks) {
        const { unit, path, startsAtBoot } = disk.mount;
        const isAsked = unit !== null && !startsAtBoot && isMounted(disk) && !ledger.isShared(disk);
        if (isAsked && await isNeeded(disk.mount, run)) needed.add(path);
      }
      // A start or stop has outdated the scan.
      if (version !== ledger.version) continue;
      ledger.update(scan.value.disks, needed);
      if (isThorough) {
        if (depth === "command") ledger.strangers = await this.#findStrangers(config);
        else if (millisBetween(this.#searchedAt, bootNow()) > STRANGERS_LAST) ledger.strangers = [];
        this.#scanned = config;
        this.#task.runAfter(this.#interval());
      }
      this.publish();
      return ok(scan.value.absent);
    }
  }

  async #whenIdle<Value>(work: () => Promise<Value>): Promise<Value | null> {
    if (this.#agents > 0) return null;
    const result = work();
    this.#opening = result.catch(() => {});
    return await result.finally(() => this.#opening = null);
  }

  /** The mounts that a stop on this node would free. */
  #stoppable(): readonly { readonly mount: Mount; readonly target: Target }[] {
    return this.#survey.mounts.flatMap((mount) => {
      const target = this.ledger.isActive(mount.resource) && this.ledger.targetOf(mount);
      return target ? { mount, target } : [];
    });
  }

  async #findStrangers(config: ClusterConfig): Promise<readonly Search[]> {
    const stopped = this.#stoppable();
    if (stopped.length === 0) return [];
    const targets = stopped.map(({ target }) => target);
    const findings = (await this.ask({ kind: "inspect", targets }, 2 * TOOL_TIMEOUT))
      .filter((one) => one.kind === "finding");
    const all: Search[] = [];
    for (const { mount: { resource, path } } of stopped) {
      const own = findings.filter((one) => one.path === path);
      const users = own.length === 0
        ? refuse("the search did not finish")
        : await this.#strangersOf(resource, own.flatMap((one) => one.users), config);
      if (!users.ok || users.value.length > 0) all.push({ resource, path, users });
    }
    return all;
  }

  async #strangersOf(
    resource: ResourceId,
    users: readonly User[],
    config: ClusterConfig,
  ): Promise<Search["users"]> {
    const tied = colocatedUnits(config, [resource], "both", isBinding);
    // A clone keeps running when a group leaves it.
    const isCloned = tied.some(({ clone, members }) =>
      clone && members.some(({ id }) => id === resource)
    );
    const stopping = tied.flatMap(({ clone, members }) => clone && !isCloned ? [] : members);
    const jobs = await findRunningJobs(stopping, this.run);
    if (!jobs.ok) return jobs;
    const others = jobs.value.filter((job) => !users.some((one) => unitOf(one) === unitOf(job)));
    return ok(strangersAmong([...users, ...others], stopping, this.#survey.units));
  }
}
