/**
 * Derives from a verdict what each node must do for its PostgreSQL instance, besides running the
 * agent. `daemon/databases/pgsql/duty_runner.ts` performs a duty, and the status explains it.
 *
 * Invariant: a lock file is deleted only on a node that hb would promote, and no other.
 */
import {
  banAppliesToNode,
  type ClusterConfig,
  dataStatusName,
  isFencingEnabled,
  isPgsql,
  isSynchronousPgsql,
  type NodeName,
  rejoinBanId,
  type ResourceConfig,
  type ResourceId,
  SYNCHRONOUS_STANDBY,
} from "../../../model/mod.ts";
import {
  type ClusterStatusSnapshot,
  isNodeUp,
  type NodeView,
  type ResourceStatusOnNode,
  type ResourceView,
} from "../snapshot/snapshot.ts";
import { isLockedOut } from "./locked_out.ts";
import type { Verdict } from "./verdict.ts";

type Task =
  /** Another node is the primary, and has all commits that this former primary acknowledged. */
  | { readonly kind: "rejoin" }
  /**
   * This former primary is the only node that can be promoted, so its lock file protects nothing.
   * Neither does the mark that a peer's failed promotion has left.
   */
  | { readonly kind: "unlock"; readonly hasStaleMark: boolean }
  /** This primary still waits for a standby whose node is known to be off. */
  | { readonly kind: "detach"; readonly standby: NodeName };

export type PgsqlDuty = Task & {
  readonly resource: ResourceId;
  readonly node: NodeName;
  /** False if the duty is left to an administrator. */
  readonly isAutomatic: boolean;
};

type Cluster = Pick<ClusterStatusSnapshot, "nodes" | "units" | "quorum" | "maintenance" | "bans">;

/** The agent may elect a node with one of these marks. The last needs asynchronous replication. */
const FIT_MARKS: readonly (string | undefined)[] = [
  undefined,
  "LATEST",
  SYNCHRONOUS_STANDBY,
  "STREAMING|ASYNC",
];

export const dutiesOf = (
  verdict: Verdict,
  cluster: Cluster,
  config: ClusterConfig,
): readonly PgsqlDuty[] =>
  cluster.units.filter(({ name }) => name === verdict.unit).flatMap(({ resources }) => resources)
    .flatMap((view) => {
      const resource = config.resources.find(({ id, agent }) => id === view.id && isPgsql(agent));
      if (resource === undefined) return [];
      const clone = new PgsqlClone(verdict, view, resource, cluster, config);
      return view.on.flatMap((here) => clone.dutyOf(here) ?? []);
    });

class PgsqlClone {
  constructor(
    private readonly verdict: Verdict,
    private readonly view: ResourceView,
    private readonly resource: ResourceConfig,
    private readonly cluster: Cluster,
    private readonly config: ClusterConfig,
  ) {}

  dutyOf(here: ResourceStatusOnNode): PgsqlDuty | null {
    const task = this.#taskOf(here);
    if (task === null) return null;
    const isAutomatic = this.#isManaged(here) && this.#isEnabled(task, here);
    return { ...task, resource: this.view.id, node: here.node, isAutomatic };
  }

  #taskOf(here: ResourceStatusOnNode): Task | null {
    const primary = this.view.on.find(({ node, state, promoted }) =>
      promoted && state !== "stopped" &&
      this.#nodes.some((one) => one.name === node && isNodeUp(one))
    );
    if (primary === undefined) return this.#unlock(here);
    return primary === here ? this.#detach() : this.#rejoin(here);
  }

  #isManaged({ node, failures }: ResourceStatusOnNode): boolean {
    const { quorum, maintenance } = this.cluster;
    // A cleanup would end the hold of `on_fail`.
    const isHeld = failures.some(({ unresolved }) => unresolved);
    return this.#nodes.some(({ name, standing }) => name === node && standing === "online") &&
      quorum.held && !maintenance && this.view.managed && !isHeld;
  }

  #isEnabled({ kind }: Task, { node, state, busy }: ResourceStatusOnNode): boolean {
    const { unit, winners } = this.verdict;
    const isOn = this.config.clones.some(({ name, meta }) => name === unit && meta.autoRejoin);
    if (kind !== "unlock") return isOn;
    if (state !== "stopped" || busy !== null) return false;
    // hb itself keeps the standby from replacing a winner, so that needs no `auto_rejoin`.
    return winners.includes(node) || (isOn && isSynchronousPgsql(this.resource));
  }

  #detach(): Task | null {
    const standby = this.#nodes.find((one) =>
      one.standing === "offline" && this.#markOn(one) === SYNCHRONOUS_STANDBY
    );
    return standby && isFencingEnabled(this.config.fencing)
      ? { kind: "detach", standby: standby.name }
      : null;
  }

  #rejoin(here: ResourceStatusOnNode): Task | null {
    const { unit, outdated } = this.verdict;
    // An interrupted rejoin leaves its ban.
    const isDue = isLockedOut(here) ||
      this.cluster.bans?.some(({ id }) => id === rejoinBanId(unit, here.node));
    const hasOwnWrites = outdated.some(({ node, cause }) =>
      node === here.node && cause === "diverged"
    );
    return isDue && !hasOwnWrites ? { kind: "rejoin" } : null;
  }

  #unlock(here: ResourceStatusOnNode): Task | null {
    const own = this.#nodes.find(({ name }) => name === here.node);
    if (own === undefined || !isLockedOut(here) || !this.#isAllowed(own)) return null;
    if (this.#nodes.some((one) => one !== own && this.#mayTakeOver(one))) return null;
    // If the saved state was lost, the lock file is the only sign that the data may be old.
    const hasMarks = this.#nodes.some((one) => this.#markOn(one) !== undefined);
    return this.verdict.winners.includes(own.name) || (hasMarks && this.#isElectable(own))
      ? { kind: "unlock", hasStaleMark: !FIT_MARKS.includes(this.#markOn(own)) }
      : null;
  }

  #mayTakeOver(node: NodeView): boolean {
    if (node.standing === "offline" || !this.#isElectable(node)) return false;
    const there = this.view.on.find((one) => one.node === node.name);
    if (node.standing !== "online" || there?.state !== "stopped" || there.busy !== null) {
      return true;
    }
    return this.#isAllowed(node) && there.lastFailure?.action !== "start";
  }

  #isElectable(node: NodeView): boolean {
    return this.verdict.eligible.includes(node.name) && FIT_MARKS.includes(this.#markOn(node));
  }

  #isAllowed({ name, standby }: NodeView): boolean {
    return !standby &&
      !this.cluster.bans?.some((ban) =>
        ban.resource === this.verdict.unit && banAppliesToNode(ban, name)
      );
  }

  #markOn({ attributes }: NodeView): string | undefined {
    return attributes.permanent[dataStatusName(this.view.id)];
  }

  get #nodes(): readonly NodeView[] {
    return this.cluster.nodes.filter(({ witness }) => !witness);
  }
}
