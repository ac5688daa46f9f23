/** What the replicated databases report about themselves, and the warnings that follow from it. */
import type { ClusterStatusSnapshot } from "../../../engine/node/mod.ts";
import {
  compareCopies,
  type Condition,
  conditionOf,
  type DatabaseReport,
  dataStatusName,
  describeLoweredLimits,
  isDrbd,
  isPgsql,
  type NodeName,
  PENDING_MARK,
} from "../../../model/mod.ts";
import { allReportedResources, isNodeUp, type ReportedResource, upNodeNames } from "../queries.ts";

export interface DatabaseInstance extends ReportedResource {
  readonly facts: DatabaseReport;
  /** The facts of the promoted instance, if one runs. */
  readonly primary?: DatabaseReport;
}

const OLDER_RELEASE: DatabaseReport = { problem: "that node reports no positions; upgrade its hb" };

export function databaseInstancesOf(snapshot: ClusterStatusSnapshot): readonly DatabaseInstance[] {
  const nodes = snapshot.nodes.filter(isNodeUp);
  if (!nodes.some(({ databases }) => databases)) return [];
  const viewOf = (node: NodeName) => nodes.find(({ name }) => name === node);
  return allReportedResources(snapshot).flatMap((one) => {
    const { resource: { id, on, agent }, here } = one;
    const view = viewOf(here.node);
    const isSilent = !isDrbd(agent) && view && !view.databases &&
      nodes.some(({ databases }) => databases?.[id]);
    const facts = isSilent ? OLDER_RELEASE : view?.databases?.[id];
    const [primary] = on.filter(({ promoted, state }) => promoted && state === "started")
      .flatMap(({ node }) => viewOf(node) ?? []);
    return facts ? { ...one, facts, primary: primary && (primary.databases?.[id] ?? {}) } : [];
  });
}

/** The bytes that a replica has yet to apply, or null if that is unknown. */
export function lagOf({ facts, primary }: DatabaseInstance): number | null {
  if (facts.isPrimary !== false || primary?.position === undefined) return null;
  if (facts.position === undefined || facts.history !== primary.history) return null;
  return Math.max(0, primary.position - facts.position);
}

export function warnOfFailingAgents(snapshot: ClusterStatusSnapshot): readonly Condition[] {
  const up = upNodeNames(snapshot);
  return allReportedResources(snapshot).flatMap(({ resource: { id }, here }) =>
    here.agentProblem === undefined || !up.has(here.node) ? [] : conditionOf(
      "database_agent_failing",
      `Database agent failing: ${id} on ${here.node} answers, so hb keeps it running, but its ` +
        `agent could neither start nor promote it: ${here.agentProblem}`,
      { node: here.node, resource: id },
    )
  );
}

export const warnOfDatabases = (snapshot: ClusterStatusSnapshot): readonly Condition[] =>
  databaseInstancesOf(snapshot).flatMap((instance) => {
    const { resource: { id }, here, here: { node, state }, facts } = instance;
    const running: DatabaseReport = state === "started" ? facts : {};
    const { isBroken, isFull, isPrimary, problem, lowered = [] } = running;
    const where = `${id} on ${node}`;
    return ([
      ["replication_broken", isBroken && `Replication broken: ${where} ${describeBreak(instance)}`],
      ["commits_waiting", here.promoted && describeWait(instance, running, snapshot)],
      ["database_full", isFull && `Database full: ${where} has no free connection slot`],
      [
        "replication_unverified",
        problem &&
        `Replication not verified: hb cannot query ${where}, so no replica becomes current: ` +
          problem,
      ],
      ["replication_unprotected", describeWeakSettings(where, running)],
      [
        "database_limit_lowered",
        isPrimary && lowered.length > 0 &&
        `Database cannot restart: ${where}: ${describeLoweredLimits(lowered)}`,
      ],
      ["database_missing", describeMissingData(instance, snapshot)],
      [
        "wal_unarchived",
        facts.unarchived &&
        `WAL not archived: archive_command failed before the rewind of ${where}. Archive the ` +
          `files in ${facts.unarchived} there, and delete that directory`,
      ],
    ] as const).flatMap(([kind, text]) =>
      text ? conditionOf(kind, text, { node, resource: id }) : []
    );
  });

/** Without a waiting client, only the missing connection shows that a commit would wait. */
function describeWait(
  { resource: { id }, here }: DatabaseInstance,
  { awaited, isWaiting, isFull, synchronized }: DatabaseReport,
  { nodes, maintenance, conditions = [] }: ClusterStatusSnapshot,
): string | null {
  const standby = nodes.find(({ name }) => name.toLowerCase() === awaited);
  if (standby === undefined || !(isWaiting || isFull || synchronized?.length === 0)) return null;
  const { name, standing, mayRun, attributes } = standby;
  const start = `Commits waiting: ${id} on ${here.node} waits for its standby ${name}`;
  const unable = conditions.flatMap(({ code, node }) =>
    code === "state_not_saved" ? node ?? [] : []
  );
  if (attributes.permanent[dataStatusName(id)] === PENDING_MARK && unable.length > 0) {
    return `${start}, because ${unable.join(", ")} cannot save that the standby is outdated. ` +
      "Repair the state directory there";
  }
  if (!isNodeUp(standby) && (standing !== "offline" || mayRun?.includes(id))) {
    return `${start}, which is unreachable and may still be promoted. To commit alone now, power ` +
      `off ${name} and run: hb fence confirm ${name}`;
  }
  return isWaiting && synchronized?.length === 0
    ? `${start}, which does not replicate. ` +
      (maintenance
        ? "Start that server, or run: hb maintenance off"
        : "If that lasts, see hb's log")
    : null;
}

function describeWeakSettings(
  where: string,
  { weakCommit, conninfoFile, recoveryTarget, nextTarget, isFenced, peerDisks }: DatabaseReport,
): string | null {
  const target = recoveryTarget ?? nextTarget;
  const causes = [
    target &&
    `${target} is set, so its next promotion would discard all later commits. Run there: ` +
      `ALTER SYSTEM RESET ${target}${recoveryTarget ? ". Then restart it with hb restart" : ""}`,
    weakCommit &&
    `synchronous_commit is ${weakCommit}, so a failover can lose commits. Set it to on, or ` +
      'accept that with rep_mode = "async"',
    conninfoFile &&
    `${conninfoFile} overrides the agent's primary_conninfo, so this node may never become ` +
      "eligible as a standby. Delete that line, and reload PostgreSQL",
    (isFenced === false || (!isFenced && Boolean(peerDisks?.length))) &&
    "DRBD has no fencing policy or no fence-peer handler, so a failover waits for " +
      "hb accept-data-loss. Run there: hb check",
  ].filter((cause) => cause);
  return causes.length > 0 ? `Replication not protected: ${where}: ${causes.join(". ")}` : null;
}

function describeMissingData(
  instance: DatabaseInstance,
  snapshot: ClusterStatusSnapshot,
): string | null {
  const { resource, here, facts: { copy }, primary } = instance;
  // PostgreSQL's agent marks the nodes that need the data. Redis copies its primary by itself.
  const mark = snapshot.nodes.find(({ name }) => name === here.node)
    ?.attributes.permanent[dataStatusName(resource.id)];
  if (!copy || !primary?.copy || mark === undefined) return null;
  if (!["empty", "unrelated"].includes(compareCopies(copy, primary.copy))) return null;
  return `Database missing: the data directory of ${resource.id} on ${here.node} does not contain ` +
    `the primary's database. Mount its volume, or run there: hb rejoin ${resource.id} --base-backup`;
}

function describeBreak({ resource: { id, agent }, facts }: DatabaseInstance): string {
  if (facts.mariadb) {
    return "has stopped a replication thread; run there: SHOW REPLICA STATUS (before MariaDB 10.5: SHOW SLAVE STATUS)";
  }
  if (facts.isPaused) return "has paused its replay, so a promotion may fail; see the server's log";
  const remedy = isPgsql(agent)
    ? `. If its timeline has diverged, or the primary has removed the WAL that it needs, run ` +
      `there: hb rejoin ${id} --base-backup`
    : "";
  return `does not follow the primary; see the server's log${remedy}`;
}
