/** Reports whether a DRBD resource fences its peers, and the states of their disks. */
import type { RawAgentRunResult, ResourceAgentOperation } from "../../../engine/executor/mod.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import { runForParsing } from "../../../host/system/utility.ts";
import type { DatabaseReport, Millis } from "../../../model/mod.ts";
import type { RunAgent } from "../../agent/run_agent.ts";
import {
  type DrbdResource,
  drbdResourceIn,
  readDrbdOptions,
  type RunTool,
} from "../../checks/readiness/drbd_handlers.ts";
import { DatabaseWatch, type WatchHost } from "../database_watch.ts";
import type { LocalDatabase } from "../local_database.ts";
import { type Params, type Probe, type Sample, TIMEOUT } from "../probe.ts";

const PAUSE: Millis = 2000;

const runTool: RunTool = (argv, keptBytes) => runHostUtility(argv, TIMEOUT, keptBytes);

export class LocalDrbd implements LocalDatabase {
  readonly watch: DatabaseWatch;
  readonly #probe: DrbdProbe;

  constructor(host: WatchHost, run: RunTool = runTool) {
    this.#probe = new DrbdProbe(run);
    this.watch = new DatabaseWatch(this.#probe, host);
  }

  /** The engine must get the states after a demotion before it gets the demotion's result. */
  async around({ isLocal }: ResourceAgentOperation, run: RunAgent): Promise<RawAgentRunResult> {
    const outcome = await run();
    this.#probe.isFencingDue = true;
    // A node that has lost its lease must stop without delay.
    if (!isLocal) await this.watch.refresh();
    return outcome;
  }
}

class DrbdProbe implements Probe {
  /** The fencing options rarely change, so they are read only after an operation. */
  isFencingDue = true;
  /** The last known value, because a running handler can block DRBD's tools. */
  #isFenced: boolean | undefined;

  constructor(private readonly run: RunTool) {}

  noteStart(): DatabaseReport {
    return { isFenced: this.#isFenced };
  }

  async sample(params: Params): Promise<Sample> {
    const drbd = drbdResourceIn(params);
    const events = drbd && await this.#drbdsetup("events2", "--now", drbd.name);
    if (drbd && events?.includes("exists resource ") && this.isFencingDue) {
      const isFenced = await this.#readFencing(drbd);
      this.isFencingDue = isFenced === null;
      this.#isFenced = isFenced ?? this.#isFenced;
    }
    const peerDisks = events === null ? undefined : peerDisksIn(events);
    return { facts: { isFenced: this.#isFenced, peerDisks }, pause: PAUSE };
  }

  /** The kernel has the policy in effect, and `drbdadm` reads the handler from the file. */
  async #readFencing(drbd: DrbdResource): Promise<boolean | null> {
    const shown = await this.#drbdsetup("show", drbd.name);
    if (shown === null) return null;
    if (!/^\s*fencing\s+resource-/m.test(shown)) return false;
    const options = await readDrbdOptions(drbd, this.run);
    return options.ok ? Boolean(options.value.get("fence-peer")) : null;
  }

  async #drbdsetup(...args: readonly string[]): Promise<string | null> {
    const { status, output } = await runForParsing(this.run, ["drbdsetup", ...args]);
    return status === 0 ? output : null;
  }
}

/** A client has no disk on purpose, as a tiebreaker does. */
function peerDisksIn(events: string): readonly string[] {
  const states = events.split("\n").filter((line) => !line.includes(" peer-client:yes"))
    .flatMap((line) => /^exists peer-device .* peer-disk:(\w+)/.exec(line)?.[1] ?? []);
  return [...new Set(states)].toSorted();
}
