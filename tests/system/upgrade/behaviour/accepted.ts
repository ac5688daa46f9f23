/**
 * The intended differences from the last release. An entry that no longer matches fails the test,
 * so a new release empties this list.
 */
import type { AcceptedDifference } from "./differences.ts";

export const ACCEPTED: readonly AcceptedDifference[] = [];

export const ACCEPTED_IN_GUIDE: readonly AcceptedDifference[] = [
  {
    step: "restart with a timeout",
    path: "exit.hb restart nginx --timeout 30s",
    after: [0],
    reason: "A drain does not count against the timeout, as in 0.5.0.",
  },
  ...["hb deploy nginx --yes", "grep mine /etc/nginx/conf.d/site.conf"].map((command) => ({
    step: "edit of both nodes",
    path: `exit.${command}`,
    after: [0],
    reason: "The same edit on all nodes is no conflict.",
  })),
  {
    step: "conflict",
    path: "exit.test -e /etc/nginx/conf.d/other.conf",
    after: [1],
    reason: "The deployment fails as before, but no longer leaves half of a change on the peer.",
  },
  {
    step: "rejected reload",
    path: "exit.hb deploy nginx --yes",
    after: [1],
    reason:
      "The success was wrong, because nginx had rejected the files and could not start again.",
  },
];
