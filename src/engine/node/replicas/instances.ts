/** What this node knows about the instances of a clone, from its executor and its peers' reports. */
import {
  type ClusterConfig,
  type Database,
  databaseOf,
  type DatabaseReports,
  type Holder,
  type Instant,
  isWitness,
  type NodeName,
  type ResourceId,
  type ResourceReport,
  type Unit,
} from "../../../model/mod.ts";
import type { Executor } from "../../executor/mod.ts";
import type { ActiveConfig } from "../../reconfiguration/mod.ts";
import { promotionScoreOf } from "../../scheduler/mod.ts";
import type { ReplicaRecord } from "../../settings/mod.ts";
import type { NodeEntriesDependencies } from "../node_entries.ts";
import { attributesOf } from "../node_states.ts";
import { afterFailure } from "./survivors.ts";

export interface InstancesParts extends NodeEntriesDependencies {
  readonly executor: Executor;
}

export type View = ActiveConfig & Parameters<typeof attributesOf>[1];

export const dataNodesOf = (config: ClusterConfig): readonly NodeName[] =>
  config.nodes.flatMap(({ name }) => isWitness(config, name) ? [] : name);

/** The record's resource may have been renamed. */
export const resourceOf = ({ members }: Unit, { resource }: ReplicaRecord): string =>
  (members.find(({ id }) => id === resource) ?? members[0])?.id ?? resource;

export class Instances {
  ownReports: DatabaseReports | undefined;

  constructor(private readonly parts: InstancesParts) {}

  reportsOn(node: NodeName): DatabaseReports | undefined {
    return node === this.parts.self ? this.ownReports : this.parts.reports.of(node)?.databases;
  }

  /** Undefined if the node is unreachable. */
  on(node: NodeName, id: string, now: Instant): ResourceReport | undefined {
    const { self, executor, membership, reports } = this.parts;
    return node === self
      ? executor.reportOf(id as ResourceId, now)
      : reports.latestOf(node, membership.peer(node))?.resources[id as ResourceId];
  }

  isProbed(node: NodeName, id: string, now: Instant): boolean {
    return (this.on(node, id, now)?.state ?? "unknown") !== "unknown";
  }

  holderOn(node: NodeName, { id }: Pick<Database, "id">, now: Instant): Holder {
    const isStarted = this.on(node, id, now)?.state === "started";
    return { node, isStarted, report: this.reportsOn(node)?.[id] };
  }

  /** Applies `survivors.ts` to the present reports. */
  afterFailure(
    unit: Unit,
    record: ReplicaRecord,
    view: View,
    now: Instant,
  ): ReturnType<typeof afterFailure> {
    const database = databaseOf(unit.members);
    const trails = (node: NodeName): boolean =>
      database?.memory?.trailsFiles(
        this.holderOn(record.primary, database, now),
        this.holderOn(node, database, now),
      ) ?? false;
    return afterFailure(
      record,
      (node) => this.on(node, resourceOf(unit, record), now),
      (node) => (promotionScoreOf(unit, attributesOf(node, view)) ?? 0) >= 0 && !trails(node),
    );
  }
}
