/**
 * The part of the status that predicts whether a failover would succeed if an active node failed.
 */
import type { NodeName, UnitName } from "../../model/mod.ts";

export interface FailoverReadinessView {
  /** One entry for each resource, group or clone that the loss of a node would move or stop. */
  readonly units: readonly UnitFailoverPrediction[];
}

export interface UnitFailoverPrediction {
  readonly unit: UnitName;
  /** The node that is assumed to fail. */
  readonly from: NodeName;
  /**
   * The node that would take over by starting or promoting the resources. Null if there is none.
   */
  readonly to: NodeName | null;
  /**
   * The predicted result of the failover:
   * - ready: node `to` would take over, and has passed the checks of whether it can start the
   *   resources.
   * - unverified: node `to` would take over, but those checks are pending or inconclusive, or
   *   another program must first give it a role.
   * - unready: node `to` would be chosen as a last resort, and is expected to fail.
   * - impossible: no node would take over.
   * - pinned: no node would take over, even in a healthy cluster. The resources are unmanaged, or
   *   the configuration allows no other node.
   */
  readonly state: "ready" | "unverified" | "unready" | "impossible" | "pinned";
  /**
   * The reasons why individual nodes cannot take over the resources. The list may have entries even
   * if another node is ready to take over.
   */
  readonly obstacles: readonly FailoverObstacle[];
  /** Set if the takeover only lacks proof of the stop, so that a planned move would work. */
  readonly needsConfirmation?: true;
}

export interface FailoverObstacle {
  /**
   * The node that cannot take over the resources. Null if the problem affects the whole cluster.
   */
  readonly node: NodeName | null;
  /**
   * The reason why the failover is not possible, as a phrase for a message to the administrator.
   */
  readonly reason: string;
  /**
   * Tells the administrator how to make the failover possible. It is part of a message, and usually
   * ends with a command to run.
   */
  readonly remedy: string;
  /**
   * Set if a node cannot take over the resource because the resource is missing from that node's
   * cluster.toml.
   */
  readonly isConfigMismatch?: true;
  /** Set if hb is starting what the node lacks, so that the obstacle normally ends by itself. */
  readonly inProgress?: true;
}
