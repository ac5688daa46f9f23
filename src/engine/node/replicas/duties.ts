/**
 * Derives from a verdict what each node must do for its PostgreSQL instance, besides running the
 * agent. `daemon/databases/pgsql/duty_runner.ts` performs a duty, and the status explains it.
 *
 * Invariants:
 * - A lock file is deleted only on a node that hb would promote, and no other.
 * - A primary with standbys gets its turn in a restart only while one has the data to replace it.
 */
import {
  banAppliesToNode,
  type ClusterConfig,
  dataStatusName,
  ELECTABLE_MARKS,
  isFencingEnabled,
  isPgsql,
  isSynchronousPgsql,
  type NodeName,
  type PgsqlReport,
  rejoinBanId,
  type ResourceConfig,
  type ResourceId,
  RESTART,
  restartAttributeName,
} from "../../../model/mod.ts";
import { parseScoreText } from "../../scheduler/mod.ts";
import type { PgsqlDuty, Task } from "../snapshot/duty.ts";
import {
  type ClusterStatusSnapshot,
  isNodeUp,
  type NodeView,
  type ResourceStatusOnNode,
  type ResourceView,
} from "../snapshot/snapshot.ts";
import { isLockedOut } from "./locked_out.ts";
import { restartOrder } from "./restart_order.ts";
import { type RestartProgress, STANDBY_WAIT } from "./restart_progress.ts";
import { findStartObstacle } from "./start_obstacle.ts";
import type { Verdict } from "./verdict.ts";

type Cluster = Pick<ClusterStatusSnapshot, "nodes" | "units" | "quorum" | "maintenance" | "bans">;

/** The last needs asynchronous replication. */
const FIT_MARKS: readonly (string | undefined)[] = [...ELECTABLE_MARKS, "STREAMING|ASYNC"];

const CHANGED: Task = { kind: "cancel", reason: "the state of the clone has changed" };

export const dutiesOf = (
  verdict: Verdict,
  cluster: Cluster,
  config: ClusterConfig,
  progressOf: (id: ResourceId) => RestartProgress,
): readonly PgsqlDuty[] =>
  cluster.units.filter(({ name }) => name === verdict.unit).flatMap(({ resources }) => resources)
    .flatMap((view) => {
      const resource = config.resources.find(({ id, agent }) => id === view.id && isPgsql(agent));
      if (resource === undefined) return [];
      const clone = new PgsqlClone(verdict, view, resource, cluster, config, progressOf(view.id));
      return view.on.flatMap((here) => clone.dutyOf(here) ?? []);
    });

class PgsqlClone {
  constructor(
    private readonly verdict: Verdict,
    private readonly view: ResourceView,
    private readonly resource: ResourceConfig,
    private readonly cluster: Cluster,
    private readonly config: ClusterConfig,
    private readonly progress: RestartProgress,
  ) {}

  dutyOf(here: ResourceStatusOnNode): PgsqlDuty | null {
    const task = this.#taskOf(here);
    if (task === null) return null;
    const isAutomatic = task.kind === "cancel" ||
      (this.#isManaged(here) && this.#isEnabled(task, here));
    return { ...task, resource: this.view.id, node: here.node, isAutomatic };
  }

  #taskOf(here: ResourceStatusOnNode): Task | null {
    const primary = this.view.on.find(({ node, state, promoted }) =>
      promoted && state !== "stopped" &&
      this.#nodes.some((one) => one.name === node && isNodeUp(one))
    );
    const restart = this.#restart(here, primary);
    if (restart !== null) return restart;
    if (primary === undefined) return this.#unlock(here) ?? this.#elect(here);
    return primary === here ? this.#detach(here) : this.#rejoin(here);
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
    if (kind === "rejoin") return isOn;
    if (kind !== "unlock") return true;
    if (state !== "stopped" || busy !== null) return false;
    // hb itself keeps the standby from replacing a winner, so that needs no `auto_rejoin`.
    return winners.includes(node) || (isOn && isSynchronousPgsql(this.resource));
  }

  /** The agent notices a dead connection late, and can do nothing while the server is full. */
  #detach({ node }: ResourceStatusOnNode): Task | null {
    const { awaited, isFull } = this.#factsOn(this.#nodes.find(({ name }) => name === node));
    const standby = this.#nodes.find(({ name }) => name.toLowerCase() === awaited);
    if (standby === undefined) return null;
    const isOff = standby.standing === "offline" && isFencingEnabled(this.config.fencing);
    const { isLinked, isPending, problem, isFull: isBusy } = this.#factsOn(standby);
    const isLost = !isNodeUp(standby) || !(isLinked || isPending || problem || isBusy);
    return isOff || (isFull && isLost) ? { kind: "detach", standby: standby.name } : null;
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
    return this.verdict.winners.includes(own.name) || (hasMarks && this.#isCandidate(own))
      ? { kind: "unlock", hasStaleMark: !FIT_MARKS.includes(this.#markOn(own)) }
      : null;
  }

  #elect({ node, state, busy }: ResourceStatusOnNode): Task | null {
    const own = this.#nodes.find(({ name }) => name === node);
    if (!own || !this.verdict.complete.includes(node) || !this.#isElectable(own)) return null;
    const isSettled = state === "started" && busy !== "start" && busy !== "stop" &&
      this.#factsOn(own).isPrimary === false &&
      !this.#nodes.some((one) => this.#factsOn(one).isPrimary) &&
      !this.view.on.some((one) => one.busy === "promote");
    const score = own.attributes.transient[`master-${this.view.id}`];
    return isSettled && score !== undefined && parseScoreText(score, null) < 0
      ? { kind: "elect" }
      : null;
  }

  #restart(here: ResourceStatusOnNode, primary: ResourceStatusOnNode | undefined): Task | null {
    const servers = this.view.on.filter((one) => one === here || one.state !== "stopped")
      .map((instance) => {
        const node = this.#nodes.find(({ name }) => name === instance.node);
        const request = node?.attributes.transient[restartAttributeName(this.view.id)];
        const isDue = request === RESTART.due;
        return {
          ...node?.databases?.[this.view.id],
          instance,
          node: instance.node,
          request,
          isDue,
        };
      });
    const own = servers.find(({ instance }) => instance === here);
    const first = servers.find(({ instance }) => instance === primary);
    // The daemon reads no duty during a restart, so only an earlier daemon can have left this.
    if (own?.request === RESTART.running) return { kind: "cancel", reason: "hb has restarted" };
    const hasLostServer = this.progress.participants.some((node) =>
      !servers.some((one) => one.node === node) ||
      !this.#nodes.some((one) => one.name === node && isNodeUp(one))
    );
    if (own?.isDue && hasLostServer) return CHANGED;
    const running = servers.find(({ request }) => request === RESTART.running);
    if (running) {
      return running === first && here.state === "started" ? { kind: "reconnect" } : null;
    }
    if (!own?.isDue) return null;
    const isIntact = servers.every(({ instance, limits }) =>
      instance.state === "started" && limits
    );
    if (!first || !isIntact || !this.#isManaged(here)) return CHANGED;
    const obstacle = findStartObstacle([this.view], this.#nodes);
    if (obstacle !== null) return { kind: "cancel", reason: obstacle };
    const standbys = servers.filter((one) => one !== first);
    const order = restartOrder(first, standbys);
    if (!order.ok) return { kind: "cancel", reason: order.problem };
    if (order.value[0] !== here.node) return null;
    return own === first && standbys.length > 0
      ? this.#awaitStandby(standbys)
      : { kind: "restart" };
  }

  /** Holds the primary's turn back until a standby could replace it, because it may not start again. */
  #awaitStandby(standbys: readonly (PgsqlReport & { readonly node: NodeName })[]): Task | null {
    const { isOverdue, isMonitoring } = this.progress;
    // Without a link, the mark lasts only until the primary's next monitor.
    const hasSuccessor = standbys.some(({ node, isLinked }) =>
      isLinked && this.#nodes.some((one) => one.name === node && this.#isElectable(one))
    );
    if (hasSuccessor) return isMonitoring && !isOverdue ? null : { kind: "restart" };
    const reason = `no standby could be promoted within ${STANDBY_WAIT / 1000} s, so the primary ` +
      "has not restarted; see hb status";
    return isOverdue ? { kind: "cancel", reason } : null;
  }

  #mayTakeOver(node: NodeView): boolean {
    if (node.standing === "offline" || !this.#isCandidate(node)) return false;
    const there = this.view.on.find((one) => one.node === node.name);
    if (node.standing !== "online" || there?.state !== "stopped" || there.busy !== null) {
      return true;
    }
    return this.#isAllowed(node) && there.lastFailure?.action !== "start";
  }

  /** A former primary that still has all data was never replaced, whatever its mark says. */
  #isCandidate(node: NodeView): boolean {
    const isLocked = this.view.on.some((one) => one.node === node.name && isLockedOut(one));
    return this.#isElectable(node) || (isLocked && this.verdict.complete.includes(node.name));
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

  #factsOn(node: NodeView | undefined): PgsqlReport {
    return node?.databases?.[this.view.id] ?? {};
  }

  #markOn({ attributes }: NodeView): string | undefined {
    return attributes.permanent[dataStatusName(this.view.id)];
  }

  get #nodes(): readonly NodeView[] {
    return this.cluster.nodes.filter(({ witness }) => !witness);
  }
}
