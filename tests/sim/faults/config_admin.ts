/**
 * Simulates an administrator who changes the configuration, by command and by editing files. Each
 * change adds a unique node attribute, called its marker, and markers are never removed. A missing
 * marker in cluster.toml therefore reveals a lost change.
 */
import { hashOfConfigText } from "../../../src/config/mod.ts";
import {
  type ClusterConfig,
  instantAfter,
  type Millis,
  type NodeName,
} from "../../../src/model/mod.ts";
import type { Event } from "../../../src/engine/node/mod.ts";
import { ChangeLedger, markersIn } from "../../support/lab/change_ledger.ts";
import type { SimulatedCluster } from "../cluster/cluster.ts";
import type { ConfigChangeFault } from "./fault.ts";
import { configTextOf } from "../cluster/config_distribution.ts";
import { wipeSavedState } from "./identity_faults.ts";
import { Violation } from "../checks/violation.ts";

const POLL: Millis = 25;
const COMMAND_TIMEOUT: Millis = 4000;
const CONVERGENCE_LIMIT: Millis = 40_000;
/** The suffix of the ordinary backup of cluster.toml, which the next change overwrites. */
const ROUTINE_BACKUP = ".old";

export class ConfigAdmin {
  readonly #ledger = new ChangeLedger();
  /** The text of the cluster.toml that each host's daemon loaded last. */
  readonly #loaded = new Map<NodeName, string>();
  /**
   * Each simulated manual edit of cluster.toml adds a unique node attribute. This maps the edit's
   * number to that attribute.
   */
  readonly #edits = new Map<number, string>();
  /** The text of each host's cluster.toml after its last manual edit. */
  readonly #edited = new Map<NodeName, string>();
  /**
   * True if a manual edit may have left the nodes with conflicting cluster.toml files, which hb
   * must not resolve by itself.
   */
  #mayConflict = false;
  /**
   * True if a daemon restarted after writing a new cluster.toml, but before recording that it wrote
   * the file. The restarted daemon then mistakes the file for a manual edit.
   */
  #hasUnsavedInstall = false;
  /** The text of the last cluster.toml that hb installed on each host. */
  readonly #installed = new Map<NodeName, string>();
  /**
   * For each `hb apply --force`, the earlier configuration changes that the applied file includes.
   * The test identifies each change by a unique node attribute that the change added.
   */
  readonly #forced = new Map<string, readonly string[]>();
  /**
   * The nodes whose cluster.toml was replaced by a conflicting file from the peer, and that have
   * not logged the required warning yet. The value is the file name suffix of the node's backup.
   */
  readonly #unreportedForks = new Map<NodeName, string>();

  constructor(private readonly cluster: SimulatedCluster) {}

  perform(fault: ConfigChangeFault): void {
    if (this.#divergence() === null) this.#mayConflict = this.#hasUnsavedInstall = false;
    switch (fault.kind) {
      case "set":
        return void this.#change(fault.node);
      case "edit":
        return this.#edit(fault);
      case "merge":
        return this.#merge(fault.node);
      case "reinstall":
        return this.#reinstall(fault);
    }
  }

  onStart(name: NodeName): void {
    const { runtime, disk } = this.cluster.host(name);
    const text = this.#installed.get(name);
    if (text === undefined || text !== this.#fileOf(name)) return;
    this.#hasUnsavedInstall ||=
      (runtime.saved ?? disk.saved)?.revision?.hash !== hashOfConfigText(text);
  }

  onLoad(name: NodeName, text: string): void {
    this.#loaded.set(name, text);
    failOn(this.#ledger.refusedIn(name, text));
  }

  /**
   * Called before hb replaces the host's cluster.toml with `text`. Throws if the replacement would
   * lose a change that hb must keep. `backup` is the suffix under which hb saves the old file.
   */
  onInstall(name: NodeName, text: string, backup: string): void {
    const before = this.#fileOf(name);
    this.#installed.set(name, text);
    const lost = missingFrom(text, before);
    if (lost.length === 0) return;
    const isManual = this.#edited.get(name) === before;
    if (isManual) failOn(`Manual edit overwritten: ${name} loses ${lost[0]}`);
    for (const marker of lost) this.#ledger.finish(marker, "superseded");
    // Tolerate this lost change: it was committed after the administrator had prepared the file for
    // `hb apply --force`. That file could not have included it.
    const merges = missingFrom(before, text).map((marker) => this.#forced.get(marker));
    if (merges.some((merged) => merged && !lost.some((marker) => merged.includes(marker)))) return;
    if (!this.#isFork(before, text)) failOn(`Newer revision overwritten: ${name} loses ${lost[0]}`);
    if (backup === ROUTINE_BACKUP) failOn(`Fork lost without a backup: ${name} loses ${lost[0]}`);
    this.#unreportedForks.set(name, backup);
  }

  onEvent(name: NodeName, event: Event): void {
    if (event.kind === "revisionDiscarded" && this.#unreportedForks.get(name) === event.backup) {
      this.#unreportedForks.delete(name);
    }
  }

  /** After all faults are repaired, the nodes must converge and accept another change. */
  verify(): void {
    const [first] = this.cluster.names as [NodeName];
    // Let the cluster settle first. Heartbeats that were lost before the faults were repaired can
    // still cause a DC election.
    this.cluster.run(2 * this.cluster.config.deadtime);
    this.#waitUntil(() => this.#divergence() === null, 2 * COMMAND_TIMEOUT);
    this.#merge(first);
    this.#converge();
    const marker = this.#change(first);
    const isAccepted = (): boolean => this.#ledger.markers("acknowledged").includes(marker);
    this.#waitUntil(isAccepted, COMMAND_TIMEOUT);
    if (!isAccepted()) failOn("Change not accepted by a healthy cluster");
    this.#converge();
    for (const name of this.#unreportedForks.keys()) failOn(`Fork lost without a warning: ${name}`);
  }

  #converge(): void {
    this.#waitUntil(() => this.#divergence() === null, CONVERGENCE_LIMIT);
    failOn(this.#divergence());
  }

  #waitUntil(isMet: () => boolean, limit: Millis): void {
    const until = instantAfter(this.cluster.now, limit);
    while (!isMet() && this.cluster.now < until) this.cluster.run(10 * POLL);
  }

  #divergence(): string | null {
    const { names } = this.cluster;
    for (const name of names) {
      const text = this.#fileOf(name);
      const mismatch = this.#ledger.mismatch(name, text);
      if (mismatch !== null) return mismatch;
      if (names.some((other) => this.#loaded.get(other) !== text)) {
        return `No convergence: not all nodes have loaded the file of ${name}`;
      }
      if (this.cluster.host(name).hasStagedFile) return `Staged file left on ${name}`;
    }
    return null;
  }

  /**
   * Simulates an `hb set` that adds a unique node attribute, and returns the attribute's name. With
   * `force`, it simulates `hb apply --force` of a file that also has the attributes from every
   * node's cluster.toml.
   */
  #change(name: NodeName, force = false): string {
    const { cluster } = this;
    const id = this.#ledger.begin();
    const daemon = cluster.daemons.get(name);
    if (daemon === undefined || daemon.paused) return id;
    const until = instantAfter(cluster.now, COMMAND_TIMEOUT);
    const next = (step: () => void): void =>
      cluster.onHost(name, POLL, () => {
        if (cluster.daemons.get(name) !== daemon || cluster.now >= until) return;
        if (daemon.paused) next(step);
        else step();
      });
    const submit = (): void => {
      const before = this.#loaded.get(name) ?? "";
      const source = force ? cluster.names.map((each) => this.#fileOf(each)).join() : before;
      if (force) this.#forced.set(id, markersIn(source));
      const text = configTextOf(this.#configWith([...markersIn(source), id]));
      const options = { what: id, login: null, force, withoutQuorum: false };
      const request = {
        kind: "changeConfig" as const,
        id,
        text,
        base: hashOfConfigText(before),
        ...options,
      };
      next(() => {
        this.#ledger.finish(id, "unknown");
        cluster.deliver(name, daemon, { kind: "request", id: 0, request, wall: cluster.now });
        next(poll);
      });
    };
    const poll = (): void => {
      const { revisions } = daemon.node.snapshot(cluster.host(name).clock.at(cluster.now));
      const { state = "refused", why = "" } = revisions?.changes.find((one) => one.id === id) ?? {};
      const isRefused = state === "refused" || state === "conflict";
      const isActive = state === "committed" && markersIn(this.#fileOf(name)).includes(id);
      if (!isRefused && !isActive) return next(poll);
      this.#ledger.finish(id, isActive ? "acknowledged" : "refused");
      if (state === "conflict") submit();
      else cluster.note(name, `${id} is ${state} ${why}`);
    };
    submit();
    return id;
  }

  #edit({ node, edit, then }: ConfigChangeFault & { kind: "edit" }): void {
    const { cluster } = this;
    const marker = this.#edits.get(edit) ?? this.#ledger.begin();
    this.#edits.set(edit, marker);
    this.#mayConflict = true;
    const file = this.#configWith([...markersIn(this.#fileOf(node)), marker]);
    cluster.host(node).file = file;
    this.#edited.set(node, configTextOf(file));
    if (then === "reload") cluster.reload(node, file);
    if (then === "restart" && cluster.daemons.has(node)) {
      cluster.kill(node);
      cluster.onHost(node, POLL, () => cluster.start(node));
    }
  }

  /**
   * Resolves a conflict between the nodes' cluster.toml files. It merges all their changes into one
   * file, and applies that file with `hb apply --force`.
   */
  #merge(name: NodeName): void {
    // The files can conflict even without a manual edit. A partitioned node may be fenced after it
    // writes a new cluster.toml, but before it records the write. After its restart, it mistakes
    // the file for a manual edit.
    const [first = "", second = ""] = this.cluster.names.map((each) => this.#fileOf(each));
    const mayConflict = this.#mayConflict ||
      (this.#hasUnsavedInstall && this.#isFork(first, second));
    if (mayConflict && this.#divergence() !== null) this.#change(name, true);
  }

  /**
   * Returns true if the two cluster.toml texts have diverged: each has a change that the other
   * lacks. This is accepted only in a two-node cluster without an arbiter, so the result is false
   * in other clusters. During a partition, both nodes can commit changes until one is fenced, and
   * hb later keeps only one file.
   */
  #isFork(one: string, other: string): boolean {
    const { nodes, arbiter } = this.cluster.config;
    return nodes.length === 2 && arbiter === null &&
      missingFrom(one, other).length > 0 && missingFrom(other, one).length > 0;
  }

  #reinstall({ node, stale, for: downtime }: ConfigChangeFault & { kind: "reinstall" }): void {
    const { cluster } = this;
    wipeSavedState(cluster, node, "disk");
    const host = cluster.host(node);
    host.hasStagedFile = false;
    if (stale) host.file = cluster.config;
    cluster.onHost(node, downtime, () => cluster.start(node));
  }

  #fileOf(name: NodeName): string {
    return configTextOf(this.cluster.host(name).file ?? this.cluster.config);
  }

  #configWith(markers: readonly string[]): ClusterConfig {
    const { config } = this.cluster;
    const attributes = Object.fromEntries(markers.toSorted().map((marker) => [marker, "yes"]));
    const nodes = config.nodes.map((node, index) => index === 0 ? { ...node, attributes } : node);
    return { ...config, nodes };
  }
}

/**
 * Returns the changes that the cluster.toml `source` contains but the cluster.toml `text` lacks.
 * Each change is identified by the unique node attribute that it added.
 */
const missingFrom = (text: string, source: string): readonly string[] =>
  markersIn(source).filter((marker) => !markersIn(text).includes(marker));

function failOn(problem: string | null): void {
  if (problem !== null) throw new Violation(problem);
}
