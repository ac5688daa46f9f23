/**
 * Lists what a change of each field of the cluster state invalidates. A new field does not compile
 * until it has a row, because a forgotten field would leave an outdated plan in use.
 */
import type { ClusterNodeState, ClusterState, ResourceReport } from "../../../../model/mod.ts";

/**
 * - `plan`: the DC's cached plan.
 * - `forecast`: the prediction of failover readiness.
 * - `targets`: the destinations that earlier plans chose, and the history that detects cycles.
 * - `failback`: the time for which the nodes have been stable.
 */
type Derived = "plan" | "forecast" | "targets" | "failback";

type Node = Omit<ClusterNodeState, "ordered">;
type Key = (node: Node) => string | number | boolean | null | undefined;
type Row = Partial<Record<Derived, Key>>;

const plans = (key: Key): Row => ({ plan: key, forecast: key });
const targets = (key: Key): Row => ({ ...plans(key), targets: key });
const everything = (key: Key): Row => ({ ...targets(key), failback: key });

const namesIn = (record: object = {}): string => Object.keys(record).join();

const dataKeyOf = (readiness: Node["readiness"]): string =>
  JSON.stringify([readiness?.otherData, readiness?.unsurveyed]);

const NODE: Readonly<Record<keyof Node, Row>> = {
  name: targets((node) => node.name),
  standing: everything((node) => node.standing),
  sameConfig: targets((node) => node.sameConfig),
  outdated: targets((node) => node.outdated),
  departure: plans((node) => JSON.stringify(node.departure)),
  unclean: plans((node) => node.unclean?.kind),
  fenceProblem: { plan: (node) => node.fenceProblem },
  unfencing: targets((node) => node.unfencing),
  reach: everything((node) => node.reach),
  readiness: {
    ...everything(({ readiness: r }) =>
      `${r?.state === "starting" ? "*" : namesIn(r?.failed)} ${dataKeyOf(r)}`
    ),
    forecast: ({ readiness: r }) =>
      `${r?.state} ${namesIn(r?.failed)} ${namesIn(r?.inconclusive)} ${dataKeyOf(r)}`,
  },
  differences: everything((node) => JSON.stringify(node.differences)),
  unequalFiles: plans((node) => JSON.stringify(node.unequalFiles)),
  // They follow hb's own starts and stops, and their bans outrank a target.
  disks: plans((node) => JSON.stringify(node.disks)),
  // Agents rewrite attributes all the time, so `targets` and `failback` each select their own.
  attributes: plans((node) => JSON.stringify(node.attributes)),
  // `REPORT` covers the contents.
  resources: plans((node) => node.resources === null),
};

/** Returns a function whose values change if a change of the node invalidates `derived`. */
export function nodeKeyFor(derived: Derived): (node: Node) => readonly ReturnType<Key>[] {
  const keys = Object.values(NODE).flatMap((row) => row[derived] ?? []);
  return (node) => keys.map((key) => key(node));
}

/** `progress` fields change when an ordered action begins, which the plan has foreseen. */
const REPORT: Readonly<Record<keyof ResourceReport, "plan" | "progress" | "display">> = {
  state: "plan",
  promoted: "plan",
  migration: "plan",
  failcount: "plan",
  failures: "plan",
  lastFailure: "plan",
  check: "plan",
  checkFault: "plan",
  outdoes: "plan",
  lockedOut: "plan",
  provisional: "plan",
  promotionBackoff: "plan",
  retry: "plan",
  manualControl: "plan",
  interrupted: "plan",
  busy: "progress",
  instruction: "progress",
  definition: "progress",
  reloadsTo: "progress",
  checkErrors: "display",
  live: "display",
  stoppedByReboot: "display",
  agentProblem: "display",
  history: "display",
  startedFor: "display",
  remark: "display",
};

export const invalidatesPlan = (
  old: ResourceReport,
  now: ResourceReport,
  hasBegun: boolean,
): boolean =>
  (Object.keys(REPORT) as (keyof ResourceReport)[]).some((field) =>
    (REPORT[field] === "plan" || (REPORT[field] === "progress" && !hasBegun)) &&
    differ(old[field], now[field])
  );

/** True for the fields whose change invalidates the targets. */
const CLUSTER: Readonly<Record<Exclude<keyof ClusterState, "config" | "nodes">, boolean>> = {
  quorum: true,
  wishes: true,
  bans: true,
  moves: true,
  lastingMoves: true,
  kept: true,
  coordinator: false,
  hadQuorum: false,
  now: false,
  definitions: false,
  lastHolders: false,
  announce: false,
  isFailbackDue: false,
  // It follows hb's own starts and stops, and its bans outrank a target.
  outdatedReplicas: false,
  hinderedReplicas: false,
  positions: false,
};

export const invalidatesTargets = (old: ClusterState, now: ClusterState): boolean =>
  old.config !== now.config ||
  (Object.keys(CLUSTER) as (keyof typeof CLUSTER)[])
    .some((field) => CLUSTER[field] && differ(old[field], now[field]));

const differ = (one: unknown, other: unknown): boolean =>
  one !== other && JSON.stringify(one) !== JSON.stringify(other);
