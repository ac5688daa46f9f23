/**
 * Runs rounds of random faults on a cluster while it samples from /proc where the resources run. It
 * throws if one of hb's guarantees is violated.
 */
import { labNow, sleepMillis, until } from "../../../src/cli/demo/lab/mod.ts";
import type { ClusterStatusSnapshot } from "../../../src/engine/node/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { SafetyChecker, statusMismatch, wrongOutcome } from "./checker.ts";
import type { ConfigChanges } from "./config_changes.ts";
import type { DiskLoad } from "./disk_load.ts";
import { guaranteeForRound, type MutualExclusion, type RoundGuarantee } from "./guarantees.ts";
import {
  duplicatedResources,
  formatPlacement,
  type ObservedPlacement,
  readPlacement,
  servingNodes,
} from "./kernel.ts";
import type { Nemesis } from "./nemesis.ts";
import { type ClusterShape, type NemesisRound, resourcesOf } from "./plan.ts";
import { DEADTIME } from "./workload.ts";

const SAMPLE_INTERVAL = 50;
const POLL_INTERVAL = 500;
/** The faults last at least this long after a round's last step, so that a takeover can happen. */
const FAULT_DURATION = 2 * DEADTIME;
/**
 * The limit for anything that must eventually happen. It is generous, because speed is not tested.
 */
const EVENTUALLY = 60_000;

/** The reason why an awaited condition does not hold yet. Null once it holds. */
type Obstacle = string | null;

export class RoundRunner implements Disposable {
  readonly #checker = new SafetyChecker();
  readonly #timer = setInterval(() => this.#sample(), SAMPLE_INTERVAL);
  #placement: ObservedPlacement = { disk: [], database: [], vip: [] };
  #exclusion: MutualExclusion = "strict";
  #violation: string | null = null;
  /** True if the service has been down or has moved in this round. */
  #hasStopped = false;

  constructor(
    private readonly hosts: readonly BootedHost[],
    private readonly shape: ClusterShape,
    private readonly nemesis: Nemesis,
    private readonly changes: ConfigChanges,
    private readonly load: DiskLoad | null,
    private readonly record: (line: string) => void,
  ) {}

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }

  async play(round: NemesisRound): Promise<void> {
    await this.#eventually("the cluster is healthy", () => this.#unhealthy(null));
    const guarantee = guaranteeForRound(this.shape, round);
    const { exclusion, available, outcome } = guarantee;
    this.record(`guarantee: exclusion=${exclusion} available=${available} outcome=${outcome}`);
    this.#hasStopped = false;
    const boots = this.#boots();
    this.#exclusion = exclusion;
    const isActive = ({ name }: BootedHost): number => Number(this.#placement.disk.includes(name));
    const targets = this.hosts.toSorted((one, other) => isActive(other) - isActive(one));
    for (const step of round) {
      await this.#wait(step.delay);
      await this.nemesis.perform(step, targets[step.target] as BootedHost);
    }
    await this.#wait(FAULT_DURATION);
    if (available) {
      await this.#eventually("the service runs despite the fault", () => this.#outage());
    }
    const { load } = this;
    if (load !== null && guarantee.reachable) {
      await this.#eventually("the client is served despite the fault", () => load.outage());
    }
    // Before repairing the faults, wait until no resource runs on two nodes. The safety checker
    // tolerates a brief overlap, which may be just a slow stop. An early repair could end a real
    // split brain before the checker detects it.
    while (exclusion !== "none" && duplicatedResources(this.#placement).length > 0) {
      await this.#wait(POLL_INTERVAL);
    }
    this.record("repairing all faults");
    await this.#eventually("the faults are repaired", () => this.nemesis.repair());
    await this.#eventually("the cluster recovers", () => this.#unhealthy(round));
    await this.#eventually("the files converge", () => this.changes.divergence());
    if (guarantee.isFaultless && this.#boots() !== boots) {
      throw new Error("Needless fencing: a host has rebooted in a round without a fault");
    }
    if (load !== null) await this.#checkLoad(load, guarantee, targets[0] as BootedHost);
    this.#exclusion = "strict";
  }

  /** Checks the data and the command's outcome, and ends the load. `origin` was the active host. */
  async #checkLoad(load: DiskLoad, guarantee: RoundGuarantee, origin: BootedHost): Promise<void> {
    const serving = servingNodes(this.#placement);
    const active = this.hosts.find(({ name }) => serving.includes(name)) ?? origin;
    this.#violation ??= await load.dataLoss(active) ?? wrongOutcome(guarantee.outcome, {
      code: this.nemesis.commandCode,
      hasMoved: active !== origin,
      hasStopped: this.#hasStopped,
    });
    if (guarantee.isFaultless) this.#violation ??= await load.endedContainer();
    this.#assertSafe();
    await load.end();
  }

  /** A text that changes whenever a host reboots. */
  #boots(): string {
    return this.hosts.map(({ init }) => init).join();
  }

  #sample(): void {
    const placement = readPlacement(this.hosts, this.load?.disk);
    const text = formatPlacement(placement);
    if (text !== formatPlacement(this.#placement)) this.record(`kernel: ${text}`);
    this.#hasStopped ||= `${servingNodes(placement)}` !== `${servingNodes(this.#placement)}`;
    this.#placement = placement;
    this.#violation ??= this.#checker.check(placement, this.#exclusion, labNow());
  }

  #assertSafe(): void {
    if (this.#violation !== null) throw new Error(this.#violation);
  }

  async #wait(millis: number): Promise<void> {
    await sleepMillis(millis);
    this.#assertSafe();
  }

  async #eventually(what: string, check: () => Promise<Obstacle> | Obstacle): Promise<void> {
    let obstacle: Obstacle = null;
    const isMet = async (): Promise<boolean> => {
      obstacle = await check();
      this.#assertSafe();
      return obstacle === null;
    };
    await until(what, EVENTUALLY, isMet, () => `Reason: ${obstacle}`, POLL_INTERVAL);
  }

  /**
   * Checks that some node runs the whole service, and that `hb status` there describes all online
   * nodes correctly. Returns the problem, or null if there is none.
   */
  async #outage(): Promise<Obstacle> {
    let obstacle: Obstacle = formatPlacement(this.#placement);
    const serving = servingNodes(this.#placement);
    for (const host of this.hosts.filter(({ name }) => serving.includes(name))) {
      const status = await statusOf(host);
      obstacle = status === null
        ? `the service runs on ${host.name}, but hb status fails there`
        : this.#mismatch(status, [host.name, ...onlineNodes(status)]);
      if (obstacle === null) break;
    }
    return obstacle;
  }

  #mismatch(status: ClusterStatusSnapshot, nodes: readonly string[]): Obstacle {
    return statusMismatch(status, this.#placement, nodes, resourcesOf(this.shape));
  }

  /**
   * Checks that exactly one node runs the service, and that every node's status shows this. Returns
   * the problem, or null if there is none.
   *
   * It first undoes any maintenance mode or unmanaged state that the faults in `round` have set. It
   * never runs `hb cleanup`, because that would hide a stuck cluster.
   */
  async #unhealthy(round: NemesisRound | null): Promise<Obstacle> {
    const names = this.hosts.map(({ name }) => name);
    const suspension = round?.find(({ kind }) => kind === "suspend");
    for (const host of this.hosts) {
      const status = await statusOf(host);
      if (status === null) return `hb status fails on ${host.name}`;
      if (isSuspended(status)) {
        if (suspension?.kind === "suspend") {
          await this.nemesis.perform({ ...suspension, kind: "resume" }, host);
        }
        return `${host.name} reports maintenance mode or an unmanaged resource`;
      }
      const placement = this.#placement;
      if (servingNodes(placement).length === 0 || duplicatedResources(placement).length > 0) {
        return formatPlacement(placement);
      }
      const online = onlineNodes(status);
      if (online.length < names.length) return `${host.name} reports only [${online}] as online`;
      const mismatch = this.#mismatch(status, names);
      if (mismatch !== null) return mismatch;
    }
    return this.load?.outage() ?? null;
  }
}

async function statusOf(host: BootedHost): Promise<ClusterStatusSnapshot | null> {
  const { code, output } = await host.run("timeout", "5", "hb", "status", "--json");
  return code === 0 ? JSON.parse(output).snapshot : null;
}

const onlineNodes = ({ nodes }: ClusterStatusSnapshot): readonly string[] =>
  nodes.filter(({ standing }) => standing === "online").map(({ name }) => name);

const isSuspended = ({ maintenance, units }: ClusterStatusSnapshot): boolean =>
  maintenance || units.some(({ resources }) => resources.some(({ managed }) => !managed));
