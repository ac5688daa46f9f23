/**
 * Watches the local state of the resources in `[[notify]]` and queues their scripts.
 *
 * The engine never waits for a script and never receives its result. The last states are saved in
 * /run, so a daemon restart that leaves the resources running calls no script again.
 */
import {
  type ClusterConfig,
  type Event,
  type Millis,
  type NodeName,
  type NotifyScript,
  type NotifyTrigger,
  resourceHierarchyByName,
  type ResourceHierarchyEntry,
  VRRP_NOTIFY_STATES,
} from "../../model/mod.ts";
import {
  type ClusterStatusSnapshot,
  createVrrpStateObserver,
  type LastNotifiedVrrpState,
  vrrpStatesToNotify,
} from "../../engine/node/mod.ts";
import { readTextSync } from "../../host/file/text_file.ts";
import { wallNow } from "../../host/system/clock.ts";
import { guard } from "../../host/system/guard.ts";
import { type NotifyScriptLogger, NotifyScriptQueue } from "./script_queue.ts";
import { clearInterval, clearTimeout, setInterval, setTimeout } from "../../host/system/timers.ts";

/**
 * The interval at which resource states are polled. Polling is needed because a node attribute can
 * change a state without causing an event.
 */
const POLL_INTERVAL: Millis = 1000;
/**
 * The delay between an event and the check of the resource states, so that a burst of events needs
 * only one snapshot.
 */
const EVENT_DELAY: Millis = 20;

export class NotifyScriptDispatcher {
  readonly #queue: NotifyScriptQueue;
  readonly #states = new Map<string, LastNotifiedVrrpState>();
  readonly #scores = new Map<string, number>();
  /**
   * The unmanaged resources that are active on this node. Their notify scripts are not called with
   * STOP at shutdown, because the resources keep running after the daemon exits.
   */
  readonly #leftRunning = new Set<string>();
  /** The resources and groups that have won a split brain since the last check of the states. */
  readonly #won = new Set<string>();
  #scripts: ReadonlyMap<string, readonly NotifyScript[]> = new Map();
  #parts: ReadonlyMap<string, ResourceHierarchyEntry> = new Map();
  #locations: ClusterConfig["locations"] = [];
  #poll: ReturnType<typeof setInterval> | undefined;
  #pending: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly self: NodeName,
    private readonly stateFile: string,
    private readonly snapshot: () => ClusterStatusSnapshot,
    private readonly log: NotifyScriptLogger,
  ) {
    this.#queue = new NotifyScriptQueue(log, () => this.#save());
    const saved = readTextSync(stateFile);
    for (const line of saved.ok ? saved.value.split("\n") : []) {
      const [resource = "", word] = line.split(" ");
      const state = VRRP_NOTIFY_STATES.find((each) => each === word);
      if (state !== undefined && state !== "STOP") this.#states.set(resource, state);
    }
  }

  configure(config: ClusterConfig): void {
    const isWitness = config.nodes.some(({ name, witness }) => name === this.self && witness);
    const local = config.notifyScripts.filter(({ nodes }) =>
      !isWitness && (nodes.length === 0 || nodes.includes(this.self))
    );
    this.#scripts = Map.groupBy(local, ({ resource }) => resource);
    for (const resource of this.#states.keys()) {
      if (!this.#scripts.has(resource)) this.#states.delete(resource);
    }
    clearInterval(this.#poll);
    if (local.length === 0) return;
    this.#parts = resourceHierarchyByName(config);
    this.#locations = config.locations;
    this.#poll = setInterval(() => this.refresh(), POLL_INTERVAL);
  }

  onEvent(event: Event): void {
    if (event.kind !== "operation") return this.refresh();
    const part = this.#parts.get(event.resource);
    for (const { name } of part === undefined ? [] : [part, ...part.parents]) {
      if (!this.#scripts.has(name)) continue;
      // A fast first start can finish before this class has seen the resource as stopped.
      if (event.action === "start" && !this.#states.has(name)) this.#states.set(name, "INIT");
      // The DC orders gratuitous ARP on the winner of a split brain, once the losers have stopped.
      if (event.action === "announce") this.#won.add(name);
    }
    this.refresh();
  }

  /** Schedules a check for changed resource states, to run after the engine's current step. */
  refresh(): void {
    if (this.#scripts.size === 0) return;
    this.#pending ??= setTimeout(
      () => guard.run("the notify scripts", () => this.#update()),
      EVENT_DELAY,
    );
  }

  /**
   * At shutdown, calls the resources' notify scripts with the state STOP. It then waits a limited
   * time for all scripts to finish.
   */
  async close(): Promise<void> {
    clearInterval(this.#poll);
    clearTimeout(this.#pending);
    for (const [resource, state] of this.#states) {
      if (state !== "STOP" && !this.#leftRunning.has(resource)) this.#enter(resource, "STOP");
    }
    if (this.#states.size > 0) this.#save();
    this.#scripts = new Map();
    await this.#queue.close();
  }

  #update(): void {
    this.#pending = undefined;
    const snapshot = this.snapshot();
    const observe = createVrrpStateObserver(snapshot, this.#locations, wallNow() / 1000);
    let changed = false;
    for (const resource of this.#scripts.keys()) {
      const part = this.#parts.get(resource);
      if (part === undefined) continue;
      const observed = observe(part);
      if (observed.state === "MASTER" && !observed.managed) this.#leftRunning.add(resource);
      else this.#leftRunning.delete(resource);
      // Freeze the resource's score during a shutdown. The VRRP priority that is passed to notify
      // scripts is derived from the score. That priority must not change just because the health
      // checks stop.
      if (snapshot.phase !== "leaving") this.#scores.set(resource, observed.score);
      for (const state of vrrpStatesToNotify(this.#states.get(resource), observed)) {
        this.#enter(resource, state);
        changed = true;
      }
      if (this.#won.delete(resource) && this.#states.get(resource) === "MASTER") {
        this.#call(resource, "MASTER_RX_LOWER_PRI");
      }
    }
    if (changed) this.#save();
  }

  #enter(resource: string, state: LastNotifiedVrrpState): void {
    this.#states.set(resource, state);
    if (state !== "INIT") this.#call(resource, state);
  }

  #call(resource: string, state: NotifyTrigger): void {
    for (const script of this.#scripts.get(resource) ?? []) {
      if (!script.on.includes(state)) continue;
      this.#queue.add({ script, state, command: this.#commandOf(script, state) });
    }
  }

  #commandOf(script: NotifyScript, state: NotifyTrigger): readonly string[] {
    if (!script.appendState) return script.command;
    const base = script.priority[this.self];
    const weight = Math.trunc((this.#scores.get(script.resource) ?? 0) / 10);
    // Limit the priority to 254, unless it is configured as 255 and has no adjustment. VRRP
    // reserves 255 for the router that owns the address.
    const highest = base === 255 && weight === 0 ? 255 : 254;
    const priority = base === undefined ? 0 : Math.max(1, Math.min(base + weight, highest));
    return [...script.command, state, String(priority)];
  }

  /**
   * Saves each resource's last notified state in /run. Resources with unfinished scripts are
   * omitted, so that a restarted daemon runs those scripts again.
   */
  #save(): void {
    const lines = [...this.#states].filter(([resource]) => !this.#queue.has(resource))
      .map(([resource, state]) => `${resource} ${state}\n`);
    try {
      Deno.writeTextFileSync(this.stateFile, lines.join(""));
    } catch (error) {
      this.log("warning", `Cannot save notify states: ${error}. A restart may repeat scripts`);
    }
  }
}
