/**
 * Derives from the README's guarantee table what hb must guarantee during a round of random faults.
 * It deliberately shares no code with hb's own implementation of that table.
 */
import type { ClusterShape, NemesisRound, NemesisStep } from "./plan.ts";

/**
 * The guarantee of mutual exclusion during a round:
 * - `strict`: no resource runs on two nodes.
 * - `slowStop`: the same, except while a node that lost quorum is still stopping its resources.
 * - `none`: a split brain is possible until the faults are repaired.
 */
export type MutualExclusion = "strict" | "slowStop" | "none";

/**
 * The required result of the round's move, standby or ban:
 * - `moves`: it exits with 0, and the service runs on another node.
 * - `refuses`: it exits with 1, and nothing stops.
 * - `either`: one of those two.
 * - `any`: the round has no such command, or a fault may interrupt it.
 */
export type CommandOutcome = "moves" | "refuses" | "either" | "any";

export interface RoundGuarantee {
  readonly exclusion: MutualExclusion;
  /** True if the service must run even before the faults are repaired. */
  readonly available: boolean;
  /** True if clients must also reach it. A disconnected node can win the race to fence. */
  readonly reachable: boolean;
  readonly outcome: CommandOutcome;
  /** True if no fault occurs, so that hb may neither fence a host nor end an idle container. */
  readonly isFaultless: boolean;
}

export function guaranteeForRound(shape: ClusterShape, round: NemesisRound): RoundGuarantee {
  return {
    exclusion: exclusionOf(shape, round),
    available: isAvailable(shape, round),
    reachable: isAvailable(shape, round) && !round.some(isPartition),
    outcome: outcomeOf(round),
    isFaultless: round.every(isHarmless),
  };
}

const isFault = ({ kind }: NemesisStep): boolean =>
  ["systemctl", "killDaemon", "partition", "hang", "reboot", "powerLoss"].includes(kind);
const isPartition = ({ kind }: NemesisStep): boolean => kind === "partition";
const isHang = ({ kind }: NemesisStep): boolean => kind === "hang";
const isHarmless = ({ kind }: NemesisStep): boolean => ["user", "job", "command"].includes(kind);
const isNamed = (...names: readonly string[]) => (step: NemesisStep): boolean =>
  "name" in step && names.includes(step.name);
const suspends = ({ kind }: NemesisStep): boolean =>
  kind === "suspend" || kind === "timedMaintenance";

function outcomeOf(round: NemesisRound): CommandOutcome {
  const command = round.find(isNamed("move", "standby", "ban"));
  if (command?.kind !== "command" || !round.every(isHarmless)) return "any";
  if (command.isForced) return "moves";
  if (round.some(isNamed("backup", "logReader", "login"))) return "refuses";
  // The mirror job uses the disk only at times.
  return round.some(isNamed("mirror")) ? "either" : "moves";
}

function exclusionOf({ nodes, fencing }: ClusterShape, round: NemesisRound): MutualExclusion {
  if (fencing) return "strict";
  if (round.some(isHang) || (nodes === 2 && pairCannotDecide(round))) return "none";
  return round.some(isPartition) ? "slowStop" : "strict";
}

/**
 * True if the README allows a split brain in a two-node cluster under these faults. It does so if
 * the nodes have no working link, or if a node starts while it cannot reach its peer.
 */
function pairCannotDecide(round: NemesisRound): boolean {
  const faults = round.filter(isFault);
  const isSplit = faults.some((step) =>
    step.kind === "partition" && (step.drops === "all" || faults.length > 1)
  );
  // A node can miss the start of maintenance mode while it is down. If it then starts while its
  // peer's daemon is down, it cannot learn that the cluster is in maintenance mode.
  const missedMaintenance = round.findIndex(suspends) > round.findIndex(isFault) &&
    targetsOf(faults) > 1;
  return isSplit || missedMaintenance;
}

/**
 * True if hb must keep the service available during this round of faults. This requires that the
 * faults affect only one node, and that hb keeps managing the resources.
 */
function isAvailable({ nodes }: ClusterShape, round: NemesisRound): boolean {
  // Like a fault, a standby or a ban takes its node out of service.
  const faults = [...round.filter(isFault), ...round.filter(isNamed("standby", "ban"))];
  if (round.some(suspends) || targetsOf(faults) > 1) return false;
  // Availability is not guaranteed if a two-node cluster has a partition and another fault. The
  // partition affects both nodes, so the other fault may hit the only node that still runs the
  // service.
  return nodes > 2 || faults.length === 1 || !faults.some(isPartition);
}

const targetsOf = (steps: readonly NemesisStep[]): number =>
  new Set(steps.map(({ target }) => target)).size;
