/**
 * Decides a resource's permit (`permit.ts`).
 *
 * A resource has its permit while hb starts or runs it here, and never during a stop. Under manual
 * control, as in maintenance, it has the permit if it is known to be stopped on every other node.
 */
import type { LocalControl } from "../../../engine/node/mod.ts";

/** "unchanged" leaves the file as it is, because the facts do not decide. */
export type Permit = "stopping" | "granted" | "unchanged" | "revoked";

/** If resources share a unit, the earlier value wins. */
const PRECEDENCE: readonly Permit[] = ["stopping", "granted", "unchanged", "revoked"];

type Facts = Pick<LocalControl, "phase" | "live" | "elsewhere">;

export function permitFor(resources: readonly Facts[]): Permit {
  const permits = resources.map(decide);
  return PRECEDENCE.find((one) => permits.includes(one)) ?? "revoked";
}

function decide({ phase, live, elsewhere }: Facts): Permit {
  if (phase === "stopping") return "stopping";
  if (phase === "starting") return "granted";
  if (elsewhere === null) {
    return phase === "probing" ? "unchanged" : phase === "active" ? "granted" : "revoked";
  }
  if (elsewhere === "stopped") return "granted";
  // A copy that runs keeps its permit for a restart, but a stray gains none.
  if (live === "running") return "unchanged";
  if (live === "stopped" && elsewhere === "running") return "revoked";
  return phase === "stopped" ? "revoked" : "unchanged";
}
