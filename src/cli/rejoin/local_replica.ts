/** Decides from the cluster status whether this node's PostgreSQL data may be replaced. */
import { ok, refuse, type Result } from "../../base/mod.ts";
import type { NodeView, ResourceStatusOnNode } from "../../engine/node/mod.ts";
import {
  dataStatusName,
  describeOutdatedReplica,
  findOutdatedReplica,
  includesCopy,
  isPgsql,
  type NodeName,
  type ResourceConfig,
  standbyRemedy,
  type UnitName,
  UNKNOWN_COPY,
} from "../../model/mod.ts";
import {
  describeMissingQuorum,
  promotedNodesOf,
  type StatusDocument,
} from "../../views/status/mod.ts";
import { explainWhyUnmanaged, resolveResourceOperand } from "../target.ts";

/** This node's instance of a pgsql clone whose only primary runs on another node. */
export interface LocalReplica {
  readonly clone: UnitName;
  readonly resource: ResourceConfig;
  readonly here: ResourceStatusOnNode;
  readonly primary: NodeName;
  /** True if it streams from the primary, and the clone has the synchronous standby it needs. */
  readonly replicates: boolean;
  /** The setting of the running standby with which a promotion would lose commits, or null. */
  readonly whyUnfit: string | null;
  /** Why it may have acknowledged commits that the primary lacks, or null. */
  readonly whyNewer: string | null;
  /** True if the primary's server has kept running since it was this node's synchronous standby. */
  readonly isVerified: boolean;
  /** True if the primary has all WAL of this node's stopped server. */
  readonly isIncluded: boolean;
}

export function findLocalReplica(
  name: string,
  resources: readonly ResourceConfig[],
  document: StatusDocument,
): Result<LocalReplica, string> {
  const { snapshot, madeBy: node } = document;
  const target = resolveResourceOperand(name, document);
  if (target === null) return refuse("there is no such resource or clone");
  const [view, second] = target.resources
    .filter(({ agent }) => isPgsql(agent));
  const resource = resources.find(({ id }) => id === view?.id);
  if (!view || second || !resource || !target.unit.clone?.promotable) {
    return refuse("specify one ocf:heartbeat:pgsql resource in a promotable clone");
  }
  const obstacle = describeMissingQuorum(snapshot) ?? explainWhyUnmanaged(target, document);
  if (obstacle !== null) return refuse(obstacle);

  const primaries = promotedNodesOf(target.unit, snapshot);
  if (primaries.includes(node)) {
    return refuse(`${node} is the primary; run hb rejoin on the former primary`);
  }
  if (primaries.length > 1) return refuse(`it is promoted on ${primaries.join(" and ")}`);
  const primary = view.on.find((one) => one.node === primaries[0]);
  if (primary?.state !== "started" || primary.busy === "demote") {
    return refuse(`no primary is running, so ${node} may have the newest data; see hb status`);
  }
  const local = snapshot.nodes.find((one) => one.name === node);
  const here = view.on.find((one) => one.node === node);
  if (local?.standby) return refuse(`${node} is in standby; first run: hb online`);
  if (local?.standing !== "online" || local.witness || here === undefined) {
    return refuse(`hb cannot start it on ${node}; see hb explain ${name}`);
  }

  const clone = target.unit.name;
  const isSync = resource.params["rep_mode"] === "sync";
  const statusOf = (one: NodeView): string => one.attributes.transient[`${view.id}-status`] ?? "";
  const outdated = findOutdatedReplica(snapshot, clone, node);
  const replicates = here.state === "started" && !outdated?.objection?.isBesidePrimary &&
    /^HS:(sync|async|potential)$/.test(statusOf(local)) &&
    (!isSync || snapshot.nodes.some((one) => statusOf(one) === "HS:sync"));
  const whyNewer = outdated?.cause === "diverged"
    ? "an outdated replica was promoted"
    : local.attributes.permanent[dataStatusName(view.id)] === "LATEST"
    ? `its ${view.id}-data-status is LATEST`
    : isSync
    ? null
    : "replication is asynchronous";
  const isVerified = (snapshot.verifiedReplicas ?? [])
    .some((one) => one.unit === clone && one.node === primary.node);
  const [own, source] = [node, primary.node]
    .map((one) => snapshot.nodes.find(({ name }) => name === one)?.databases?.[view.id]);
  // Only a sample of the stopped server has a checkpoint, and the final position.
  const isIncluded = own?.checkpoint !== undefined &&
    includesCopy(source?.copy ?? UNKNOWN_COPY, own.copy ?? UNKNOWN_COPY);
  return ok({
    clone,
    resource,
    here,
    primary: primary.node,
    replicates,
    whyUnfit: outdated?.objection?.setting === undefined
      ? null
      : `${describeOutdatedReplica(outdated)}; ${standbyRemedy(outdated)}`,
    whyNewer,
    isVerified,
    isIncluded,
  });
}
