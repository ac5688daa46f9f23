/**
 * Adds the kernel's view of a resource's disks to its agent's results.
 *
 * The planner decides from the reported disks whether a start would mount one twice, so a report
 * must not be older than an operation's result:
 * - A probe ends only after the first scan of its configuration. A stop without a probe, as after a
 *   crash of the daemon, begins only then.
 * - A start reports its unmanaged disks as mounted before it begins.
 * - A stop reports whether it has freed its disks before it ends.
 *
 * A stopped resource can still hold its disk: after a restart whose start never came, or if the
 * daemon ended in the middle of a stop. The stop is repeated once another node waits for that disk.
 */
import {
  type AgentExecutionEnvironment,
  createOneOffOperation,
  OCF,
  type RawAgentRunResult,
  type ResourceAgentOperation,
} from "../../../engine/executor/mod.ts";
import { PeriodicTask } from "../../../host/system/periodic_task.ts";
import type { Millis, ResourceConfig, ResourceId } from "../../../model/mod.ts";
import { mayMount } from "./mounts.ts";
import { DiskStopper, exited, type Run, UNMOUNT_TIMEOUT, verdictOf } from "./stopper.ts";
import type { DiskWatch } from "./watch.ts";

const LEFT_INTERVAL: Millis = 1000;

export class DiskOperations {
  readonly #stopper: DiskStopper;
  readonly #task = new PeriodicTask(() => this.#freeAwaited(), "the freeing of disks");
  #freeing: Promise<unknown> = Promise.resolve();

  /** @param awaited returns a stopped resource if hb manages it here, and its disk blocks a start. */
  constructor(
    private readonly watch: DiskWatch,
    host: AgentExecutionEnvironment,
    log: (text: string) => void,
    private readonly awaited: (id: ResourceId) => ResourceConfig | undefined = () => undefined,
  ) {
    this.#stopper = new DiskStopper(watch, host, log);
  }

  async around(operation: ResourceAgentOperation, run: Run): Promise<RawAgentRunResult> {
    const { action, resource } = operation;
    if (action === "monitor") return await this.#verified(operation, await run());
    const isUnknown = action === "stop" && !this.watch.ledger.isProbed(resource.id);
    if (isUnknown && mayMount(resource)) await this.watch.scanIfDue();
    const hasDisk = this.watch.ledger.disksOf(resource.id).length > 0;
    // Either wait lets the engine finish the step that has ordered this operation.
    await (hasDisk ? this.#freeing : null);
    if (action === "probe") return mayMount(resource) ? await this.#probe(operation, run) : run();
    const outcome = await this.watch.excluding(() =>
      action === "start"
        ? this.#start(operation, run)
        : action === "stop"
        ? this.#stopper.stop(operation, run)
        : run()
    );
    if (hasDisk) this.#review();
    return outcome;
  }

  cleanUp(id: ResourceId | null): void {
    this.watch.ledger.cleanUp(id);
    this.#review();
  }

  close(): void {
    this.#task.close();
  }

  #review(): void {
    this.watch.scanSoon();
    this.#task.runAfter(LEFT_INTERVAL);
  }

  async #freeAwaited(): Promise<Millis> {
    const { watch, watch: { ledger } } = this;
    for (const disk of ledger.disks) {
      const resource = ledger.mayFree(disk) ? this.awaited(disk.mount.resource) : undefined;
      if (resource === undefined) continue;
      const operation = createOneOffOperation(resource, "stop", UNMOUNT_TIMEOUT);
      const stop = { ...operation, purpose: "planned" } as const;
      ledger.adopt(disk);
      const freeing = watch.excluding(() =>
        this.#stopper.stop(stop, () => this.#stopper.runAgent(stop))
      );
      this.#freeing = freeing.catch(() => {});
      await freeing;
      // A failure of this stop reaches no engine, which still counts the resource as stopped.
      ledger.enter(resource.id, "stopped");
      if (ledger.disksOf(resource.id).some(ledger.mayFree)) ledger.noteBusy(disk, null);
      watch.publish();
    }
    return ledger.isUnsettled() ? LEFT_INTERVAL : Infinity;
  }

  async #probe(operation: ResourceAgentOperation, run: Run): Promise<RawAgentRunResult> {
    const [{ watch }, { id }] = [this, operation.resource];
    const outcome = await run();
    await watch.scanIfDue();
    watch.ledger.enter(id, verdictOf(operation, outcome) === "stopped" ? "stopped" : "active");
    if (watch.ledger.disksOf(id).length > 0) watch.publish();
    if (watch.ledger.isUnsettled()) this.#review();
    return await this.#verified(operation, outcome);
  }

  async #start(operation: ResourceAgentOperation, run: Run): Promise<RawAgentRunResult> {
    const [{ ledger }, { id }] = [this.watch, operation.resource];
    const disks = ledger.disksOf(id);
    const stale = disks.find(({ mount }) =>
      ledger.isStale(mount.path) && !ledger.isOwed(mount.path)
    );
    if (stale?.hidden) {
      return exited(
        OCF.error,
        `the disk of ${stale.mount.path} stayed mounted here while another node used it, so ` +
          "this node's cache is outdated. Reset this host, and check the file system",
      );
    }
    ledger.enter(id, "starting");
    if (disks.length > 0) this.watch.publish();
    const outcome = await run();
    ledger.enter(id, "active");
    return await this.#verified(operation, outcome);
  }

  /** Fails a resource that its agent calls healthy, if its disk accepts no writes. */
  async #verified(
    operation: ResourceAgentOperation,
    outcome: RawAgentRunResult,
  ): Promise<RawAgentRunResult> {
    const isGood = ["running", "done"].includes(verdictOf(operation, outcome));
    if (!isGood || await this.watch.findFault(operation.resource.id) === null) return outcome;
    // The mount's options may have been changed to `ro` since the last scan.
    await this.watch.scan("thorough");
    const fault = await this.watch.findFault(operation.resource.id);
    return fault === null ? outcome : exited(OCF.error, fault);
  }
}
