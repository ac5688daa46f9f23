/**
 * Stops a resource together with its disks. It decides how much of each disk to clear, and what a
 * busy one means for the stop. `release.ts` clears it.
 */
import {
  type AgentExecutionEnvironment,
  createOneOffOperation,
  interpretAgentOutcome,
  OCF,
  type RawAgentRunResult,
  type ResourceAgentOperation,
} from "../../../engine/executor/mod.ts";
import type { SpawnedChild } from "../../../host/process/child.ts";
import { bootNow } from "../../../host/system/clock.ts";
import {
  instantAfter,
  isDiskAgent,
  type Millis,
  mountPointOf,
  type ResourceConfig,
} from "../../../model/mod.ts";
import { OrphanedAgentProcessTracker } from "../../agent/leftovers.ts";
import { runAgentOperation } from "../../agent/run_agent.ts";
import { findDevice } from "./devices.ts";
import { isNeeded } from "./mounts.ts";
import { isFree, release, type Released } from "./release.ts";
import type { LocalDisk } from "./scan.ts";
import type { AskKernel } from "./users/client.ts";
import { describeHolders, type Finding, type Target } from "./users/format.ts";
import type { DiskWatch } from "./watch.ts";

export type Run = () => Promise<RawAgentRunResult>;

/** The time between SIGTERM and SIGKILL. Without a DC, a watchdog may be running out. */
const GRACE: Readonly<Record<"ordered" | "local", Millis>> = { ordered: 2000, local: 200 };
/** With these, the administrator has chosen how Filesystem ends the users. */
const SIGNAL_PARAMS: readonly string[] = ["term_signals", "kill_signals", "signal_delay"];
export const UNMOUNT_TIMEOUT: Millis = 100_000;

export const exited = (status: number, output: string = ""): RawAgentRunResult => ({
  kind: "exited",
  status,
  output,
  notes: [],
});

export class DiskStopper {
  constructor(
    private readonly watch: DiskWatch,
    private readonly host: AgentExecutionEnvironment,
    private readonly log: (text: string) => void,
  ) {}

  /** Runs an operation that the engine has not ordered. */
  runAgent(operation: ResourceAgentOperation): Promise<RawAgentRunResult> {
    const spawned = this.#tracker(operation.resource, operation.timeout);
    return runAgentOperation(operation, this.host, { spawned });
  }

  /** A child that outlives this daemon must not end what its successor starts. */
  #tracker({ id }: ResourceConfig, timeout: Millis): (child: SpawnedChild) => void {
    const leftovers = new OrphanedAgentProcessTracker(this.host.stateDir);
    return (child) => leftovers.note(id, child, instantAfter(bootNow(), timeout));
  }

  async stop(operation: ResourceAgentOperation, run: Run): Promise<RawAgentRunResult> {
    const [{ watch }, { resource }] = [this, operation];
    const [{ ledger }, { id }] = [watch, resource];
    const path = isMountAgent(resource) ? mountPointOf(resource)?.replace(/(?<=.)\/+$/, "") : null;
    if (ledger.disksOf(id).length === 0) {
      return path ? await this.#stopMount(operation, run, path, undefined) : await run();
    }
    // An activation since the last scan may have given the device's number to another disk.
    for (const { mount, device } of ledger.disksOf(id)) {
      const current = await findDevice(mount.source, watch.run);
      if (current !== null && current.number !== device?.number) await watch.scan("quick");
    }
    // A start in place would find the same failed file system.
    const purpose = await watch.findFault(id) === null ? operation.purpose : "final";
    const stop = { ...operation, purpose };
    ledger.enter(id, mayReturn(stop) ? "stoppingInDoubt" : "stopping");
    watch.publish();
    const outcome = await this.#stopWithDisks(stop, run, path);
    await watch.holdsDisk(id);
    ledger.enter(id, verdictOf(stop, outcome) === "done" ? "stopped" : "active");
    watch.publish();
    return outcome;
  }

  /** @param path the mount point, if the resource is itself a mount. */
  async #stopWithDisks(
    operation: ResourceAgentOperation,
    run: Run,
    path: string | null | undefined,
  ): Promise<RawAgentRunResult> {
    // A nested mount needs its parent.
    const disks = this.watch.ledger.disksOf(operation.resource.id)
      .toSorted((a, b) => b.mount.path.length - a.mount.path.length);
    const managed = disks.filter(({ mount }) => mount.unit === null);
    // A service's own stop includes the mounts that are its parts.
    const stop = (path ? [path] : managed.map(({ mount }) => mount.path)).reduce(
      (inner, one): Run => () =>
        this.#stopMount(operation, inner, one, managed.find(({ mount }) => mount.path === one)),
      run,
    );
    let outcome = await stop();
    for (const disk of disks.filter(({ mount }) => mount.unit !== null)) {
      if (verdictOf(operation, outcome) !== "done") break;
      outcome = await this.#stopImplicit(operation, disk) ?? outcome;
    }
    return outcome;
  }

  /** Stops a mount that the agent itself unmounts. `disk` is absent for a share or a bind mount. */
  async #stopMount(
    operation: ResourceAgentOperation,
    run: Run,
    path: string,
    disk: LocalDisk | undefined,
  ): Promise<RawAgentRunResult> {
    const { ledger } = this.watch;
    // A restart needs no free device, so the containers keep their copies.
    const isRestart = disk !== undefined && operation.purpose === "restart";
    const target = disk && !isRestart && this.#isLast(disk) && ledger.targetOf(disk.mount) ||
      { path, device: null };
    // The stock Filesystem has its own ways with a share, such as a forced unmount of a dead one.
    const { agent } = operation.resource;
    if (disk === undefined && agent.class !== "systemd" && !isDiskAgent(agent)) return await run();
    const released = await this.#release(operation, target, run, disk);
    const [outcome, { left }] = [released.outcome ?? exited(OCF.error), released];
    // A service whose own stop has failed may still be running.
    const mayRun = !isMountAgent(operation.resource) && verdictOf(operation, outcome) !== "done";
    if (left === null || mayRun) return outcome;
    const isCovered = target.device === null &&
      ledger.disks.some(({ mount, places }) =>
        ledger.isActive(mount.resource) && places.some((one) => one.path === path) &&
        ledger.targetOf(mount)?.device
      );
    // The stop of the device's last resource has the same obstacle, and decides.
    if (isCovered && mayReturn(operation)) return exited(OCF.success);
    if (isRestart) ledger.noteBusy(disk, left);
    return target.device === null && !isRestart ? outcome : busyOutcome(operation, left);
  }

  /** Stops the mount unit of an unmanaged disk. Returns null if the resource's own result stands. */
  async #stopImplicit(
    operation: ResourceAgentOperation,
    disk: LocalDisk,
  ): Promise<RawAgentRunResult | null> {
    const [{ ledger }, { mount }] = [this.watch, disk];
    // After a double mount, the peer's stale mount would be the only one, and get the service.
    const stays = ledger.isOwn(disk) || ledger.isHeld(disk) || ledger.isMountedTwice(disk);
    if (stays || !ledger.isOwed(mount.path)) return null;
    const agent = { class: "systemd", type: mount.unit ?? "" } as const;
    const unit = createOneOffOperation({ ...operation.resource, agent }, "stop", UNMOUNT_TIMEOUT);
    const run: Run = () => this.runAgent(unit);
    const [shared, isRestart] = [ledger.targetOf(mount), operation.purpose === "restart"];
    // Only a known need to free a disk that is known to be shared justifies a signal.
    if (shared === null || isRestart || operation.purpose === undefined) {
      if (await isNeeded(mount, this.watch.run)) return null;
      await run();
      // A new daemon may not know yet that the disk is shared, and frees it when a peer waits.
      const isSettled = !isRestart && !operation.isLocal;
      if (isSettled && !await isFree(disk.device?.path ?? "")) ledger.noteBusy(disk, null);
      return null;
    }
    const target = this.#isLast(disk) ? shared : { ...shared, device: null };
    const { left } = await this.#release(operation, target, run, disk);
    return left === null || target.device === null ? null : busyOutcome(operation, left);
  }

  /** False if the device has another mount that is still to be stopped. */
  #isLast(disk: LocalDisk): boolean {
    const { ledger } = this.watch;
    return !ledger.siblingsOf(disk).some(({ mount }) => ledger.isActive(mount.resource));
  }

  async #release(
    operation: ResourceAgentOperation,
    target: Target,
    stop: Run,
    disk: LocalDisk | undefined,
  ): Promise<Released> {
    const { resource, isLocal, timeout } = operation;
    const grace = forbidsSignals(resource) ? null : isLocal ? GRACE.local : GRACE.ordered;
    const isStopped = (outcome: RawAgentRunResult): boolean =>
      verdictOf(operation, outcome) === "done";
    const { ledger } = this.watch;
    const ask: AskKernel = (request, limit) =>
      this.watch.ask(request, limit, this.#tracker(resource, limit));
    const isAgentFirst = resource.agent.class === "systemd" || isDiskAgent(resource.agent) ||
      SIGNAL_PARAMS.some((name) => name in resource.params);
    const isUnit = resource.agent.class === "systemd" || Boolean(disk?.mount.unit);
    const released = await release(
      { target, grace, timeout, isAgentFirst, isUnit, stop, isStopped },
      ask,
      this.log,
    );
    if (disk === undefined || target.device === null) return released;
    if (released.left === null) ledger.noteFree(disk);
    else ledger.noteBusy(disk, released.left);
    return released;
  }
}

export const verdictOf = (
  { resource, action }: ResourceAgentOperation,
  outcome: RawAgentRunResult,
): string => interpretAgentOutcome(resource.agent, action, outcome).verdict;

const mayReturn = ({ purpose }: ResourceAgentOperation): boolean =>
  purpose === "restart" || purpose === "planned";

const isMountAgent = ({ agent }: ResourceConfig): boolean =>
  agent.class === "systemd" ? agent.type.endsWith(".mount") : agent.type === "Filesystem";

/** The agent Filesystem signals only for `safe`, and for the values that `ocf_is_true` accepts. */
const forbidsSignals = ({ params }: ResourceConfig): boolean =>
  !/^(safe|move|yes|true|1|ja|on)$/i.test(params["force_unmount"] || "true");

/** If the resource may return, the stop succeeds, and the report keeps the disk on this node. */
function busyOutcome(
  operation: ResourceAgentOperation,
  left: Finding,
): RawAgentRunResult {
  const reason = `the disk of ${left.path} is still in use: ${
    describeHolders(left) ?? "unknown user"
  }`;
  return mayReturn(operation) ? exited(OCF.success) : exited(OCF.error, reason);
}
