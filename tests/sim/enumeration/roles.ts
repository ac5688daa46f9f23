/**
 * The symmetry reduction. The number of sequences grows with the cube of the number of steps, so the
 * enumeration applies each step only to the nodes in certain roles. Samples apply it to any node.
 */
import type { NodeName } from "../../../src/model/mod.ts";
import type { SimulatedSite } from "./site.ts";
import type { SequenceStep } from "./steps.ts";

/**
 * - `active`: the running node that has the database, or else the first running node.
 * - `peer`: another running node, preferably the witness.
 * - `successor`: another connected node that may run the database.
 * - `behind`: an absent node, which misses the next changes, or else the peer.
 */
type Role = "active" | "peer" | "successor" | "behind";

/** A step that is not listed applies to every node, such as `start` to every stopped one. */
const TARGETS: Readonly<Record<string, readonly Role[]>> = {
  "stop": ["active", "peer"],
  "restart": ["active"],
  "reboot": ["peer"],
  "crash": ["active"],
  // Each sequence ends with the loss of the active node, which is a hang if fencing is configured.
  "hang": ["peer"],
  "partition": ["active"],
  "fill": ["active", "behind"],
  "maintenance": ["active"],
  "ban": ["active"],
  "move": ["successor"],
  "manual-move": ["successor"],
  "remove": ["behind"],
  "standby": [],
  "power-loss": [],
};

/**
 * Keeps only the steps whose node has one of the step's roles. `last` is the name of the previous
 * step.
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
  return steps.filter(({ name, node }) => {
    // Nothing was written to the full disk, so the pair of steps has no effect.
    if (name === `free:${node}` && last === `fill:${node}`) return false;
    const roles = TARGETS[name.split(":")[0] ?? ""];
    return roles?.some((role) => node === null || nodes[role] === node) ?? true;
  });
}
