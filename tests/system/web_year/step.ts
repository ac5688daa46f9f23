/** The kinds of steps. `judge.ts` has the rules for each kind. */
import type { BootedHost } from "../../support/lab/booted_host.ts";
import type { Cluster } from "./cluster.ts";
import type { Shape } from "./shapes.ts";

export const ROLES = ["active", "standby"] as const;
export type Role = typeof ROLES[number];

export type Action = (cluster: Cluster, node: BootedHost) => Promise<unknown>;

/** An addition to the site. */
export interface Growth {
  readonly add: Action;
  readonly remove: Action;
}

export interface Step {
  /** It is added before the step, and removed afterwards. */
  readonly growth?: Growth;
  readonly play: Action;
  /** Without it, the step applies to every shape and role. */
  readonly appliesTo?: (shape: Shape, role: Role) => boolean;
}

export interface Routine extends Step {
  /** A node is out of service for a while, so hb may send its warning of the lost redundancy. */
  readonly removesNode?: true;
}

export interface Mistake extends Step {
  /** The seconds within which hb notices the mistake, according to the manual. */
  readonly noticedIn: number;
  /** The node cannot serve the sites, so no view may call it ready. */
  readonly disqualifies?: true;
  /** The node has the files that the administrator wants. Otherwise its peer has them. */
  readonly hasCorrectFiles?: true;
  /** A repair for which hb can print no command. The status must match this to prompt `undo`. */
  readonly cause?: RegExp;
  /** Also runs at the end of a step in which the status has stayed OK. */
  readonly undo?: Action;
}

/** Runs a script on the node, with the variables `node`, `peer`, `unit` and `file`. */
export const sh = (script: string): Action => (cluster, node) =>
  node.shell(
    `set -e; node=${node.name} peer=${cluster.peerOf(node).name} unit=${cluster.unit} ` +
      `file=${cluster.server.file}\n${script}`,
  );

export const inOrder = (...actions: readonly Action[]): Action => async (cluster, node) => {
  for (const action of actions) await action(cluster, node);
};

export const onPeer = (action: Action): Action => (cluster, node) =>
  action(cluster, cluster.peerOf(node));

export const onAll = (action: Action): Action => async (cluster) => {
  for (const node of cluster.nodes) await action(cluster, node);
};

export const editPage: Action = (cluster, node) => cluster.editPage(node);
export const restorePage: Action = (cluster, node) => cluster.writeSites(node);
export const writeWrongPage: Action = (cluster, node) => cluster.writeSites(node, "wrong");
export const renew: Action = (cluster, node) => cluster.renew(node);
export const copyFiles: Action = (cluster, node) => cluster.copyFiles(node);
export const reload: Action = sh("systemctl try-reload-or-restart $unit");
export const deploy: Action = sh("hb deploy $unit --yes");
export const deployInVain: Action = sh("! hb deploy $unit --yes");

export const isActive = (_: Shape, role: Role): boolean => role === "active";
export const isStandby = (_: Shape, role: Role): boolean => role === "standby";
export const runsServer = ({ mode }: Shape, role: Role): boolean =>
  mode === "stateless" || role === "active";
