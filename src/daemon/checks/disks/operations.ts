/**
 * Adds the kernel's view of a resource's disks to its agent's results.
 *
 * The planner decides from the reported disks whether a start would mount one twice, so a report
 * must not be older than an operation's result:
 * - A probe ends only after the first scan of its configuration.
 * - A start reports its unmanaged disks as mounted before it begins.
 * - A stop reports whether it has freed its disks before it ends. A probe repeats one that has not.
 */
import {
  OCF,
  type RawAgentRunResult,
  type ResourceAgentOperation,
} from "../../../engine/executor/mod.ts";
import type { ResourceId } from "../../../model/mod.ts";
import { mayMount } from "./mounts.ts";
import { DiskStopper, exited, type Run, type RunOneOff, verdictOf } from "./stopper.ts";
import type { DiskWatch } from "./watch.ts";

export class DiskOperations {
  readonly #stopper: DiskStopper;

  constructor(private readonly watch: DiskWatch, runAgent: RunOneOff, log: (text: string) => void) {
    this.#stopper = new DiskStopper(watch, runAgent, log);
  }

  async around(operation: ResourceAgentOperation, run: Run): Promise<RawAgentRunResult> {
    const { action, resource } = operation;
    if (action === "monitor") return await this.#verified(operation, await run());
    if (action === "probe") return mayMount(resource) ? await this.#probe(operation, run) : run();
    // The engine is still executing the step that has ordered this operation.
    await Promise.resolve();
    const hasDisk = this.watch.ledger.disksOf(resource.id).length > 0;
    const outcome = await this.watch.excluding(() =>
      action === "start"
        ? this.#start(operation, run)
        : action === "stop"
        ? this.#stopper.stop(operation, run)
        : run()
    );
    if (hasDisk) this.watch.scanSoon();
    return outcome;
  }

  /** A running resource may move again. The engine probes a stopped one, which repeats its stop. */
  cleanUp(id: ResourceId | null): void {
    this.watch.ledger.cleanUp(id);
    this.watch.scanSoon();
  }

  async #probe(operation: ResourceAgentOperation, run: Run): Promise<RawAgentRunResult> {
    const [{ watch }, { id }] = [this, operation.resource];
    const outcome = await run();
    await watch.scanIfDue();
    const isStopped = verdictOf(operation, outcome) === "stopped";
    if (isStopped && watch.ledger.phaseOf(id) === "left") {
      const stop = { ...operation, action: "stop", purpose: "planned" } as const;
      await watch.excluding(() =>
        this.#stopper.stop(stop, () => Promise.resolve(exited(OCF.success)))
      );
    } else watch.ledger.enter(id, isStopped ? "stopped" : "active");
    if (watch.ledger.disksOf(id).length > 0) watch.publish();
    if (watch.ledger.isUnsettled()) watch.scanSoon();
    return await this.#verified(operation, outcome);
  }

  async #start(operation: ResourceAgentOperation, run: Run): Promise<RawAgentRunResult> {
    const [{ ledger }, { id }] = [this.watch, operation.resource];
    const disks = ledger.disksOf(id);
    const stale = disks.find(({ mount }) => ledger.isStale(mount.path));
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
