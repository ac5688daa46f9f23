/**
 * Reduces the number of fault sequences in the simulator's exhaustive search. That number grows
 * with the cube of the number of possible steps.
 *
 * Each fault or command is therefore tried only on a few representative nodes, such as the active
 * node (a symmetry reduction). Randomly sampled sequences may target any node.
 */
import type { NodeName } from "../../../src/model/mod.ts";
import type { SimulatedSite } from "./site.ts";
import type { SequenceStep } from "./steps.ts";

/**
 * Identifies the node that a fault or command targets:
 * - `active`: the online node that runs the database, or else the first online node.
 * - `peer`: another online node, preferably the witness.
 * - `successor`: another reachable node that may run the database.
 * - `behind`: an absent node, which will miss the next changes. If there is none, it is `peer`.
 */
type Role = "active" | "peer" | "successor" | "behind";

/**
 * For each kind of fault or command, the nodes that it may target, given as `Role`s. A kind that is
 * not listed, such as `start`, may target any node.
 */
type Targets = Readonly<Record<string, readonly Role[]>>;

const TARGETS: Targets = {
  "stop": ["active", "peer", "successor"],
  "restart": ["active"],
  "reboot": ["active", "peer"],
  "crash": ["active", "successor"],
  // Do not hang the active node here. If fencing is configured, every fault sequence already ends
  // with that fault.
  "hang": ["peer", "successor"],
  "partition": ["active", "successor"],
  "fill": ["active", "behind"],
  "maintenance": ["active"],
  "ban": ["active", "behind"],
  "move": ["successor"],
  "manual-move": ["successor", "behind"],
  "remove": ["behind"],
};

/** Groups and replicas leave most steps that test the cluster record to the single resource. */
const STACK_TARGETS: Targets = {
  ...TARGETS,
  ...Object.fromEntries(
    [
      "hang",
      "fill",
      "upgrade",
      "set",
      "copy",
      "unmanage",
      "ban",
      "maintenance",
      "cleanup",
      "kill-db",
      "glitch-db",
      "jam-db",
      "break-fs",
      "break-vip",
    ].map((verb) => [verb, []]),
  ),
  "reboot": ["active"],
  "partition": ["active"],
  "sever": ["active", "successor"],
  "break-db": ["active"],
  "glitch-fs": ["successor"],
  "glitch-vip": ["successor"],
  "kill-data": ["active"],
  "glitch-data": ["successor"],
  "break-data": ["active"],
  "jam-data": ["active"],
  "fail-promote": ["successor"],
  "fail-check": ["active"],
  "lag": ["successor"],
  "restore": ["active", "successor"],
  "backlog": ["successor"],
  "lose-ping": ["active"],
};

/**
 * Keeps a fault or command only if its target node has one of the roles that `TARGETS` lists for
 * it. Steps that `TARGETS` omits are kept.
 * @param last the name of the previous step.
 */
export function filterStepsByRole(
  site: SimulatedSite,
  steps: readonly SequenceStep[],
  last: string | undefined,
): readonly SequenceStep[] {
  const up = site.members.filter((name) => site.isUp(name));
  const active = up.find((name) => site.active.includes(name)) ?? up[0];
  const others = up.filter((name) => name !== active);
  const peer = others.find((name) => name === site.shape.witness) ?? others[0];
  const nodes: Record<Role, NodeName | undefined> = {
    active,
    peer,
    successor: others.find((name) => site.connected.includes(name) && site.runners.includes(name)),
    behind: site.absent[0] ?? peer,
  };
  const targets = site.shape.service === "single" ? TARGETS : STACK_TARGETS;
  return steps.filter(({ name, node }) => {
    // Skip a step that frees a disk if the previous step filled it. Nothing would be written in
    // between, so the full disk would have no effect.
    if (name === `free:${node}` && last === `fill:${node}`) return false;
    const roles = targets[name.split(":")[0] ?? ""];
    return roles?.some((role) => node === null || nodes[role] === node) ?? true;
  });
}
