/**
 * An exemption is a reason to accept an outcome that would otherwise be a violation. Each one lasts
 * only as long as its cause, and is counted only if it excused something.
 */
export type Exemption =
  | `split brain: ${"fault outside the guarantee table" | "limit of the record"}`
  | `lost change: ${"limit of the record" | "stop on an uninformed node" | "forked configuration"}`
  | `lost on_fail: ${"the failed node was lost" | "rename"}`
  | "needless stop: limit of the record"
  | `lost writes: ${"asynchronous replication" | "accepted by the administrator"}`
  | `downtime: ${Obstacle}`;

/** A reason why the cluster, or one node, need not run the service. */
export type Obstacle =
  | "no quorum"
  | "missed addition of a node"
  | "membership change in doubt"
  | "wait_for_all"
  | "maintenance"
  | "absent node may run it"
  | "fencing fails"
  | "failed stop"
  | "on_fail"
  | "limit of the record"
  | "unprobed new name"
  | "ban or standby"
  | "agent fails"
  | "check fails"
  | "network flaw"
  | "stale replica"
  | "lock file"
  | "witness cannot save"
  | "replica catches up"
  | "absent replica may be newer";

export type Excuse = (exemption: Exemption) => void;
