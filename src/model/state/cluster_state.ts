/**
 * All that is known of a cluster at one moment, as plain data. Plans are made from it, also by `hb explain`
 * and `hb simulate`. It can be written as JSON and read back.
 */
import type { ResourceBan } from "./ban.ts";
import type { ClusterConfig } from "../config/cluster.ts";
import type { NodeName, ResourceId, UnitName } from "../names.ts";
import type { NodeState } from "./node_state.ts";
import type { Overrides } from "./overrides.ts";
import type { ReadinessReport } from "./readiness.ts";
import type { UncleanReason } from "../reason.ts";
import type { OrderAction, ResourceReport } from "./report.ts";
import type { Departure } from "./stop_evidence.ts";

export interface ClusterState {
  readonly config: ClusterConfig;
  /** The coordinator, which is fenced after all other nodes; null: there is none. */
  readonly coordinator: NodeName | null;
  /** In the order of the configuration, which breaks ties. */
  readonly nodes: readonly ClusterNodeState[];
  readonly quorum: boolean;
  /** Whether this partition has ever had quorum; only then does losing it ask for fencing (no_quorum = "fence"). */
  readonly hadQuorum: boolean;
  /** Wall clock, in seconds since 1970, for rules on dates. */
  readonly now: number;
  /** The digest of each resource's definition as configured now. */
  readonly definitions: Readonly<Record<ResourceId, string>>;
  readonly wishes: Overrides;
  /** Absent: none. */
  readonly bans?: readonly ResourceBan[];
  readonly moves: Readonly<Record<UnitName, Move>>;
  /** By unit that several nodes hold the node that keeps it. */
  readonly kept: Readonly<Record<UnitName, NodeName>>;
  /**
   * By resource the node on which it was last active in this coordinator's epoch. No other node can have
   * started it since, so a node whose resources are not known does not block it.
   */
  readonly lastHolders: Readonly<Record<ResourceId, NodeName>>;
  /** Units whose holder is to announce its addresses once there is only one. */
  readonly announce: readonly UnitName[];
  /** The nodes have been stable for `failback_delay`. Only the DC knows this. */
  readonly isFailbackDue?: true;
}

/** True if a running resource may move to a node with a better score now. */
export const failsBack = ({ config, isFailbackDue }: ClusterState): boolean =>
  config.autoFailback && (!config.failbackDelay || isFailbackDue === true);

/** An operator's wish to move a unit once; `to` null: to any other node. */
export interface Move {
  readonly to: NodeName | null;
}

/** One node, as the node that made the picture sees it. */
export interface ClusterNodeState {
  readonly name: NodeName;
  readonly standing: NodeState;
  /** Whether it has the same configuration. */
  readonly sameConfig: boolean;
  /** The node's configuration is older than the committed revision, so it must not start resources. */
  readonly outdated?: "installing" | "failed";
  /** Its last report; empty for a node that is off; null: there is none that can be trusted. */
  readonly resources: Readonly<Record<ResourceId, ResourceReport>> | null;
  /** The evidence that resources are stopped, if the node no longer sends reports. */
  readonly departure?: Departure;
  /** Why it must be fenced; null: it need not be. */
  readonly unclean: UncleanReason | null;
  /** Why fencing it has failed so far; null: it has not. */
  readonly fenceProblem: string | null;
  /** The node is reachable but not unfenced, so it must not start resources. */
  readonly unfencing?: "pending" | "blocked";
  /** Absent if it is unknown. */
  readonly readiness?: ReadinessReport;
  /** How many ping nodes it reaches; null: there are none, or the nodes' numbers cannot be compared now. */
  readonly reach: number | null;
  /** Permanent and transient attributes. */
  readonly attributes: Readonly<Record<string, string>>;
  /** The orders to it that are under way. */
  readonly ordered: Readonly<Record<ResourceId, OrderAction>>;
}
