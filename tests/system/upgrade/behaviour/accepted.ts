/**
 * The intended differences from the last release. A new release empties these lists. In the first
 * two, an entry that no longer matches fails the test.
 */
import type { IntendedDifference } from "../plans/differences.ts";
import type { AcceptedDifference } from "./differences.ts";

const withoutOldMetric = (...steps: readonly string[]): readonly AcceptedDifference[] =>
  steps.flatMap((step) =>
    ["metrics.# TYPE hb_made_seconds", "metrics.hb_made_seconds"].map((path) => (
      { step, path, after: undefined, reason: "The deprecated alias was undocumented." }
    ))
  );

export const ACCEPTED: readonly AcceptedDifference[] = [
  ...withoutOldMetric("healthy", "drained move", "failed health check", "cleanup"),
  ...withoutOldMetric("failure on one node", "failure on both nodes", "switchover", "switchback"),
  ...withoutOldMetric("crash", "reboot", "first standby"),
  {
    step: "crash",
    path: "status.output.snapshot.units[web].scores[n2].parts[colocation web-with-stateless-proxy]",
    after: undefined,
    reason: "A stateless member ranks the nodes for its group's address, and bans none.",
  },
];

export const ACCEPTED_IN_GUIDE: readonly AcceptedDifference[] = [];

export const ACCEPTED_IN_PLANS: readonly IntendedDifference[] = [];
