/**
 * Decides a resource's permit (`permit.ts`).
 *
 * A resource has its permit while hb starts or runs it here, and never during a stop. Under manual
 * control, as in maintenance, it has the permit if it and its disks are known to be stopped on
 * every other node.
 */
import type { LocalControl } from "../../../engine/node/mod.ts";

/** "unchanged" leaves the file as it is, because the facts do not decide. */
export type Permit = "stopping" | "granted" | "unchanged" | "revoked";

/** If resources share a unit, the earlier value wins. */
const PRECEDENCE: readonly Permit[] = ["stopping", "granted", "unchanged", "revoked"];

type Facts = Pick<LocalControl, "phase" | "live" | "elsewhere">;

/** @param disks the mount resources that run on the same node as these. */
export function permitFor(resources: readonly Facts[], disks: readonly Facts[] = []): Permit {
  // hb keeps a managed disk where it is.
  const places = disks.map(({ phase, elsewhere }) =>
    elsewhere ?? (phase === "active" ? "stopped" : phase === "stopped" ? "running" : "unknown")
  );
  const diskElsewhere = (["running", "unknown"] as const).find((one) => places.includes(one));
  const permits = resources.map((one) =>
    decide(one.elsewhere === "stopped" ? { ...one, elsewhere: diskElsewhere ?? "stopped" } : one)
  );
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
