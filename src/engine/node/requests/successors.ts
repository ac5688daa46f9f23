/** Finds out why the other nodes cannot take a service over, for the guard. */
import { getOrInsertComputed } from "../../../base/mod.ts";
import {
  type ClusterNodeState,
  type ClusterState,
  describeFlaw,
  describeOutdatedReplica,
  findOutdatedReplica,
  type Flaw,
  FLAWS,
  formatReasonClause,
  formatScore,
  isTimer,
  isWitness,
  needsRepair,
  type NodeName,
  type ResourceId,
  standbyRemedy,
  type Unit,
} from "../../../model/mod.ts";
import { resourceIdWithoutInstanceNumber } from "../../executor/mod.ts";
import type { ActiveConfigWithRuntimeState } from "../../reconfiguration/mod.ts";
import {
  diskConflictOf,
  disksOn,
  fatalFlawOf,
  isDispensable,
  otherDataOf,
  promotionScoreOf,
  type Reason,
  type RunningService,
  type Schedule,
  takeoverFlawsOf,
} from "../../scheduler/mod.ts";
import { nodeAttributesIfHealthy, resourcesExcludedFromNode } from "../readiness/exclusions.ts";
import { isUp } from "./outcome.ts";

/** The causes for which a service may stop with a warning: the administrator has chosen them. */
const isIntended = (reason: Reason): boolean =>
  reason.kind === "constraint"
    ? reason.shortage === undefined
    : ["standing", "runtimeBan", "unrunnable", "operator", "targetRole"].includes(reason.kind);

export class Successors {
  readonly #excluded = new Map<string, ReadonlySet<ResourceId>>();

  constructor(
    private readonly view: ActiveConfigWithRuntimeState,
    private readonly cluster: ClusterState,
  ) {}

  /** False if the service would not work on the node, although a plan may use it as a last resort. */
  canServe({ unit, id }: RunningService, name: NodeName): boolean {
    const members = unit.members.filter((one) =>
      one.id === id || !isTimer(one.agent) || !isDispensable({ unit, id: one.id })
    );
    return fatalFlawOf({ ...unit, members }, this.#node(name), this.cluster) === null;
  }

  /** The flaw with which the unit would serve worse on `to` than on `from`. */
  newFlawOf(unit: Unit, from: NodeName, to: NodeName): Flaw | undefined {
    const keyOf = ({ kind, resource, detail, better }: Flaw): string =>
      [kind, resource, detail, better].join();
    const present = takeoverFlawsOf(unit, this.#node(from), this.cluster).map(keyOf);
    return takeoverFlawsOf(unit, this.#node(to), this.cluster)
      .find((flaw) => FLAWS[flaw.kind].refuses && !present.includes(keyOf(flaw)));
  }

  /** Why the node must not use a disk or the data of the unit now. */
  diskConflictOf(unit: Unit, name: NodeName): string | null {
    const [node, { members }] = [this.#node(name), unit];
    const [reason = otherDataOf(unit, node)] = disksOn(node, this.cluster)
      .filter(({ resource }) => members.some(({ id }) => id === resource))
      .flatMap((disk) => diskConflictOf(disk, node, this.cluster) ?? []);
    return reason && formatReasonClause(reason);
  }

  /** Why the node's replica must not become the primary now. */
  lagOf(unit: Unit, name: NodeName): string | null {
    const replica = findOutdatedReplica(this.cluster, unit.name, name);
    const score = unit.clone?.meta.promotable
      ? promotionScoreOf(unit, this.#node(name).attributes) ?? 0
      : 0;
    if (score < 0 && !(replica && needsRepair(replica))) {
      return `its agent does not allow a promotion on ${name} (promotion score ${
        formatScore(score)
      }); check the replication`;
    }
    if (replica === undefined) return null;
    const remedy = standbyRemedy(replica) ?? "wait until it has caught up";
    return `${describeOutdatedReplica(replica)}; ${remedy}`;
  }

  /** What the node still has to do before it can take over. */
  delayOf(service: RunningService, name: NodeName): string {
    const [{ unit }, node] = [service, this.#node(name)];
    if (node.standing === "joining") return `${name} is still joining the cluster`;
    return unit.clone !== null && !isUp(service, node)
      ? `${unit.name} is still starting on ${name}`
      : this.lagOf(unit, name) ?? `${name} is not ready to take over ${unit.name} yet`;
  }

  /**
   * The obstacle on an online node that is meant to take over from the node `from`. Null if there is
   * no such node, or if only the configuration is in the way.
   * @param schedule the placement after the command.
   */
  obstacleFor({ unit, id }: RunningService, from: NodeName, schedule: Schedule): string | null {
    const { cluster } = this;
    const excludes = (name: NodeName, like: NodeName | null): boolean =>
      this.#excludes(name, like, id);
    const unknown = cluster.nodes.find(({ standing }) => ["silent", "unclean"].includes(standing));
    for (const { name, standing, sameConfig, outdated, unfencing } of this.#others(from)) {
      if (standing !== "online" || excludes(name, from)) continue;
      const flaw = fatalFlawOf(unit, this.#node(name), cluster);
      if (flaw !== null) return this.#describe(flaw);
      const replica = findOutdatedReplica(cluster, unit.name, name);
      if (replica && needsRepair(replica)) return this.lagOf(unit, name);
      if (!sameConfig || outdated === "failed") return `${name} has a different configuration`;
      if (unfencing === "blocked") return `${name} has no access to the shared storage`;
      if (excludes(name, null)) return `the node attributes of ${name} exclude ${unit.name}`;
      if (unknown) return `${unknown.name} is unreachable and may still run resources`;
    }
    const copies = schedule.services.filter(({ roleOf }) => roleOf === null)
      .flatMap(({ copies }) => copies.filter((copy) => copy.id === id));
    const reason = copies.filter(({ host }) =>
      host.standing === "online" && !excludes(host.name, from)
    )
      .flatMap((copy) => schedule.verdictOf(copy).against ?? []).find((one) => !isIntended(one));
    return reason === undefined ? null : formatReasonClause(reason);
  }

  /** Describes the best of the other nodes, if none has an obstacle. */
  explain({ unit, promoted }: RunningService, from: NodeName): string {
    const others = this.#others(from);
    const [only] = others;
    if (only === undefined || others.some(({ standing }) => standing === "online")) {
      return promoted
        ? `no other node may promote ${unit.name} (for details, run: hb explain ${unit.name})`
        : `${unit.name} could not run afterwards (for details, run: hb explain ${unit.name})`;
    }
    if (others.length > 1) return "no other node is online";
    const isSet = only.standing === "standby" || only.standing === "maintenance";
    return `${only.name} is ${isSet ? `in ${only.standing}` : "not online"}`;
  }

  /** Adds the details that the status has in other warnings. */
  #describe(flaw: Flaw): string {
    const { kind, resource, node } = flaw;
    if (kind === "unready") {
      return `${node} is not ready to run ${resource}: ${
        this.#node(node).readiness?.failed[resource]
      }`;
    }
    const cleanup = ` (to clear that, run: hb cleanup ${resource} --node ${node})`;
    return describeFlaw(flaw).reason + (kind === "failedOut" ? cleanup : "");
  }

  /** @param like the node whose attributes this one would have if it were healthy. */
  #excludes(name: NodeName, like: NodeName | null, id: ResourceId): boolean {
    const { view, cluster } = this;
    return getOrInsertComputed(this.#excluded, `${name}/${like}`, () => {
      const attributes = like === null
        ? this.#node(name).attributes
        : nodeAttributesIfHealthy(name, like, { view, cluster });
      return resourcesExcludedFromNode({ name, attributes }, view, cluster.now);
    }).has(resourceIdWithoutInstanceNumber(id));
  }

  #others(from: NodeName): readonly ClusterNodeState[] {
    const { nodes, config } = this.cluster;
    return nodes.filter(({ name }) => name !== from && !isWitness(config, name));
  }

  #node(name: NodeName): ClusterNodeState {
    return this.cluster.nodes.find((one) => one.name === name)!;
  }
}
