/** Lets a health check that passes on a peer count as proven here (`unproven_check.ts`). */
import { digestListsOverlap, type NodeReport } from "../../model/mod.ts";
import type { Executor } from "../executor/mod.ts";

/** A peer with another configuration may still run the previous check, so it proves nothing. */
export function adoptPassedChecks(
  executor: Executor,
  configDigest: string,
  report: Pick<NodeReport, "configDigest" | "resources"> | null | undefined,
): void {
  if (report && digestListsOverlap(report.configDigest, configDigest)) {
    executor.notePassedChecks(report.resources);
  }
}
