/**
 * The picture is the public part of the cluster state.
 *
 * A released field can never be removed, so a new field is "internal" unless a client other than hb
 * needs it. hb's own commands receive the internal fields too. A public field is published with
 * everything that it contains.
 */
import type { ClusterNodeState, ClusterState, ResourceReport } from "../../../model/mod.ts";

type Visibility<Value> = Readonly<Record<keyof Value, "public" | "internal">>;

const CLUSTER = {
  config: "public",
  coordinator: "public",
  nodes: "public",
  quorum: "public",
  hadQuorum: "public",
  now: "public",
  definitions: "public",
  wishes: "public",
  bans: "public",
  outdatedReplicas: "internal",
  hinderedReplicas: "internal",
  positions: "internal",
  moves: "public",
  lastingMoves: "internal",
  kept: "public",
  lastHolders: "public",
  announce: "public",
  isFailbackDue: "public",
} as const satisfies Visibility<ClusterState>;

const NODE = {
  name: "public",
  standing: "public",
  sameConfig: "public",
  outdated: "public",
  resources: "public",
  departure: "public",
  unclean: "public",
  fenceProblem: "public",
  unfencing: "public",
  readiness: "public",
  differences: "internal",
  unequalFiles: "internal",
  disks: "internal",
  reach: "public",
  attributes: "public",
  ordered: "public",
} as const satisfies Visibility<ClusterNodeState>;

const RESOURCE = {
  state: "public",
  promoted: "public",
  migration: "public",
  busy: "public",
  instruction: "public",
  failcount: "public",
  failures: "public",
  lastFailure: "public",
  history: "public",
  definition: "public",
  reloadsTo: "public",
  startedFor: "public",
  remark: "public",
  check: "public",
  checkFault: "internal",
  outdoes: "internal",
  checkErrors: "internal",
  live: "internal",
  stoppedByReboot: "internal",
  lockedOut: "internal",
  agentProblem: "internal",
  provisional: "internal",
  promotionBackoff: "internal",
  interrupted: "internal",
  retry: "public",
  manualControl: "public",
} as const satisfies Visibility<ResourceReport>;

type Public<Value, Table extends Visibility<Value>> = {
  [Key in keyof Value as Table[Key] extends "public" ? Key : never]: Value[Key];
};

interface NodePicture extends Omit<Public<ClusterNodeState, typeof NODE>, "resources"> {
  readonly resources: Readonly<Record<string, Public<ResourceReport, typeof RESOURCE>>> | null;
}

interface Picture extends Omit<Public<ClusterState, typeof CLUSTER>, "nodes"> {
  readonly nodes: readonly NodePicture[];
}

export const pictureOf = (state: ClusterState): Picture => ({
  ...publicFields(state, CLUSTER),
  nodes: state.nodes.map(nodePicture),
});

const nodePicture = (node: ClusterNodeState): NodePicture => ({
  ...publicFields(node, NODE),
  resources: node.resources && Object.fromEntries(
    Object.entries(node.resources).map(([id, report]) => [id, publicFields(report, RESOURCE)]),
  ),
});

const publicFields = <Value extends object, Table extends Visibility<Value>>(
  value: Value,
  table: Table,
): Public<Value, Table> =>
  Object.fromEntries(
    Object.entries(value).filter(([key]) => table[key as keyof Value] === "public"),
  ) as Public<Value, Table>;
