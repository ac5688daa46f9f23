/**
 * The standby's side of a stand-in (`model/stand_in.ts`).
 *
 * It drops the segments of the silent host's connections, which therefore only wait. It forwards
 * none, because a kernel that resumes would reset those that are this node's. The engine still
 * counts the resource as stopped here. A stand-in ends in one of three ways:
 * - The planner starts the resource on this node, which keeps the address.
 * - Another node has the address and forwards to this one. An unlimited drain follows.
 * - Neither happens in time, or this node must not serve. Its connections are reset.
 */
import { getOrInsertComputed, parseIp } from "../../../base/mod.ts";
import { addressesOfVipResources } from "../../../config/mod.ts";
import {
  OCF,
  type RawAgentRunResult,
  type ResourceAgentOperation,
} from "../../../engine/executor/mod.ts";
import type { ClusterStatusSnapshot, SilentOffer } from "../../../engine/node/mod.ts";
import { mayBeClientOf, resetTcpConnections } from "../../../host/net/connections.ts";
import { bootNow } from "../../../host/system/clock.ts";
import { PeriodicTask } from "../../../host/system/periodic_task.ts";
import {
  type ClusterConfig,
  drainAttributeName,
  type Event,
  formatStandIn,
  type Instant,
  type Millis,
  millisBetween,
  type NodeName,
  type ResourceConfig,
  type ResourceId,
  standInResourcesOf,
} from "../../../model/mod.ts";
import { interfaceOf, isAssigned, neighbourAmong, ownHopsFor } from "../drain_host.ts";
import type { Drainer } from "../drainer.ts";
import { REPEATS } from "../gratuitous_arp.ts";
import type { ClaimWatch } from "../packet_socket.ts";
import { type VipParams, vipsOf } from "../params.ts";
import { advertise, lend, watchRival, withdraw } from "./lent_address.ts";
import { StandbyView } from "./rules.ts";
import { isHostSilent, neighboursOn } from "./silence.ts";

/** The returning host's kernel resets this node's connections until it has been contradicted. */
const POLL: Millis = 5;
const RENEWAL: Millis = 500;
/** The pause between two series of probes. */
const RETRY: Millis = 100;
/** Added to twice deadtime. By then, the planner has started the resource or decided against it. */
const PATIENCE: Millis = 5000;
/** No address gets another stand-in so soon after one that led to no failover. */
const HOLD_OFF: Millis = 60_000;

const NOT_RUNNING: RawAgentRunResult = {
  kind: "exited",
  status: OCF.notRunning,
  output: "",
  notes: [],
};

export interface StandbyHost {
  readonly silences: () => readonly SilentOffer[];
  readonly snapshot: () => ClusterStatusSnapshot;
  readonly setAttribute: (name: string, value: string | null) => void;
  readonly report: (event: Event) => void;
}

interface Candidate {
  readonly resource: ResourceConfig;
  readonly holder: NodeName;
  readonly vips: readonly VipParams[];
  /** The holder's own address for each of `vips`. */
  readonly hops: readonly string[];
}

interface Standing extends Candidate {
  readonly began: Instant;
  readonly rivals: readonly (ClaimWatch | null)[];
  announced: number;
}

export class StandInStandby {
  readonly #standing = new Map<ResourceId, Standing>();
  readonly #endedAt = new Map<ResourceId, Instant>();
  /** The resources whose operation is running. */
  readonly #busy = new Set<ResourceId>();
  readonly #probing = new PeriodicTask(() => this.#probe(), "the probe of a silent host");
  readonly #serving = new PeriodicTask(() => this.#serve(), "a stand-in");
  #isProbing: boolean = false;
  #renewedAt: Instant = bootNow();

  constructor(
    private readonly self: NodeName,
    private readonly config: () => ClusterConfig,
    private readonly drainer: Drainer,
    private readonly daemon: StandbyHost,
  ) {}

  /** Removes what a crashed daemon has left, which a probe would take for a running resource. */
  start(): void {
    for (const { params } of standInResourcesOf(this.config()).values()) {
      vipsOf(params, this.self).forEach(withdraw);
    }
  }

  close(): void {
    this.#probing.close();
    this.#serving.close();
    this.#abandon([...this.#standing.keys()], "hb is stopping");
  }

  /** Call it after each step of the engine. */
  review(silences: readonly SilentOffer[], hasNews: boolean): void {
    if (silences.length > 0 && !this.#isProbing) {
      this.#isProbing = true;
      this.#probing.runNow();
    }
    if (!hasNews) return;
    for (const [id, { resource, vips }] of this.#standing) {
      if (!this.drainer.isForwarded(id)) continue;
      this.#forget(id);
      this.#endedAt.set(id, bootNow());
      this.#busy.add(id);
      void this.drainer.giveBack(resource, () => vips.forEach(withdraw))
        .finally(() => this.#busy.delete(id));
    }
  }

  /** Wraps an operation of a virtual IP, like `Drainer.around`. */
  async around(
    operation: ResourceAgentOperation,
    run: (isDraining: boolean) => Promise<RawAgentRunResult>,
  ): Promise<RawAgentRunResult> {
    const { action, resource: { id, params } } = operation;
    if (action !== "start" && action !== "stop") {
      const isLent = this.#standing.has(id) || this.drainer.isStandingIn(id);
      return isLent ? NOT_RUNNING : await this.drainer.around(operation, run);
    }
    if (action === "stop") this.#abandon([id], "hb has stopped the resource");
    else if (this.drainer.isStandingIn(id)) {
      this.#forget(id);
      for (const vip of vipsOf(params, this.self)) lend(vip, true);
      this.daemon.setAttribute(drainAttributeName(id), null);
    }
    this.#busy.add(id);
    try {
      return await this.drainer.around(operation, run);
    } finally {
      this.#busy.delete(id);
      this.drainer.unshield(id);
    }
  }

  async #probe(): Promise<Millis> {
    const config = this.config();
    const virtualIps = addressesOfVipResources(config.resources);
    const probes = new Map<string, Promise<boolean>>();
    const isSilent = (holder: NodeName, vip: VipParams, hop: string): Promise<boolean> => {
      const [place, address] = [interfaceOf(vip), parseIp(hop)];
      return getOrInsertComputed(probes, `${place?.index} ${hop}`, async () => {
        if (place === undefined || address === null) return false;
        const neighbours = neighboursOn(place, config, [this.self, holder]);
        return await isHostSilent(place, address, neighbours, virtualIps);
      });
    };
    const silent = await Promise.all(
      this.#candidates().map(async ({ resource, holder, vips, hops }) => {
        const results = vips.map((vip, at) => isSilent(holder, vip, hops[at] ?? ""));
        return (await Promise.all(results)).every(Boolean) ? [resource.id] : [];
      }),
    );
    await this.#begin(new Set(silent.flat()));
    this.#isProbing = this.daemon.silences().length > 0;
    return this.#isProbing ? RETRY : Infinity;
  }

  #candidates(): readonly Candidate[] {
    const [config, now] = [this.config(), bootNow()];
    let view: StandbyView | undefined;
    return this.daemon.silences().flatMap(({ holder, resources, hops: offered }) =>
      resources.flatMap((id) => {
        const [resource, endedAt] = [standInResourcesOf(config).get(id), this.#endedAt.get(id)];
        const isHeldOff = endedAt !== undefined && millisBetween(endedAt, now) < HOLD_OFF;
        if (!resource || isHeldOff || this.#standing.has(id) || this.#busy.has(id)) return [];
        view ??= new StandbyView(this.daemon.snapshot(), config);
        const vips = vipsOf(resource.params, this.self);
        const hops = vips.flatMap((vip) => neighbourAmong(offered, vip) ?? []);
        const isDue = hops.length === vips.length && !vips.some(isAssigned) &&
          view.mayBegin(id, holder);
        return isDue ? { resource, holder, vips, hops } : [];
      })
    );
  }

  /** The rules come first, because the kernel would reset the silent host's connections. */
  async #begin(ids: ReadonlySet<ResourceId>): Promise<void> {
    const due = (): readonly Candidate[] =>
      ids.size === 0 ? [] : this.#candidates().filter(({ resource }) => ids.has(resource.id));
    // This host's own connections to an address would break as soon as it is local.
    const asked = due().filter(({ vips }) => !mayBeClientOf(vips.map(({ address }) => address)));
    const installed = await Promise.all(
      asked.map(({ resource, vips }) => this.drainer.shield(resource.id, vips, true)),
    );
    const ready = asked.length > 0 && installed.every(Boolean) ? due() : [];
    const virtualIps = addressesOfVipResources(this.config().resources);
    for (const one of ready.filter(({ resource }) => this.drainer.isStandingIn(resource.id))) {
      const { resource: { id }, vips } = one;
      const hops = ownHopsFor(vips, virtualIps);
      if (hops === null || vips.some((vip) => lend(vip) !== null)) {
        vips.forEach(withdraw);
        continue;
      }
      const rivals = vips.map(watchRival);
      this.#standing.set(id, { ...one, began: bootNow(), rivals, announced: 0 });
      this.daemon.setAttribute(drainAttributeName(id), formatStandIn(hops));
    }
    const begun = asked.filter(({ resource }) => this.#standing.has(resource.id));
    for (const one of new Set(asked).difference(new Set(begun))) {
      this.drainer.unshield(one.resource.id);
    }
    if (begun.length > 0) this.#serving.runAfter(this.#serve());
    for (const [node, some] of Map.groupBy(begun, ({ holder }) => holder)) {
      const { silent = 0 } = this.daemon.silences().find(({ holder }) => holder === node) ?? {};
      const resources = some.map(({ resource }) => resource.id);
      this.daemon.report({ kind: "stoodIn", node, resources, silent: Math.round(silent) });
    }
  }

  #serve(): Millis {
    const now = bootNow();
    for (const standing of this.#standing.values()) {
      const { vips, rivals, began, announced } = standing;
      const isDue = millisBetween(began, now) >= (REPEATS[announced] ?? Infinity);
      if (isDue) standing.announced += 1;
      vips.filter((_, at) => rivals[at]?.take() || isDue).forEach(advertise);
    }
    if (this.#standing.size === 0) return Infinity;
    if (millisBetween(this.#renewedAt, now) >= RENEWAL) this.#renew(now);
    return POLL;
  }

  #renew(now: Instant): void {
    this.#renewedAt = now;
    const config = this.config();
    const view = new StandbyView(this.daemon.snapshot(), config);
    const problems = Map.groupBy(
      this.#standing,
      ([id, { began, vips }]) =>
        millisBetween(began, now) > 2 * config.deadtime + PATIENCE
          ? "no failover has followed"
          : view.obstacleTo(id) ?? vips.map((vip) => lend(vip)).find(Boolean) ?? null,
    );
    for (const [why, some] of problems) if (why) this.#abandon(some.map(([id]) => id), why);
  }

  #abandon(ids: readonly ResourceId[], why: string): void {
    const resources = ids.filter((id) => this.#standing.has(id));
    for (const id of resources) {
      const vips = this.#standing.get(id)?.vips ?? [];
      resetTcpConnections(vips.map(({ address }) => address));
      vips.forEach(withdraw);
      this.#forget(id);
      this.#endedAt.set(id, bootNow());
      this.drainer.unshield(id);
      this.daemon.setAttribute(drainAttributeName(id), null);
    }
    if (resources.length > 0) this.daemon.report({ kind: "standInAbandoned", resources, why });
  }

  #forget(id: ResourceId): void {
    for (const rival of this.#standing.get(id)?.rivals ?? []) rival?.close();
    this.#standing.delete(id);
  }
}
