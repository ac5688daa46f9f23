/**
 * A partition is forming while a daemon that has just started waits for its peers, and while a
 * majority that has just met elects its DC. It then has neither quorum nor a plan, although the
 * resources may be running. That is no outage, and `initdead` and `deadtime` limit its length.
 */
import type { StatusDocument } from "../document.ts";
import { isNodeUp } from "../queries.ts";

export function isForming({ snapshot, deadtime }: StatusDocument): boolean {
  const { phase, quorum, nodes } = snapshot;
  if (phase === "starting") return true;
  const up = nodes.filter(isNodeUp);
  const votes = up.reduce((sum, node) => sum + node.votes, 0);
  return !quorum.held && votes * 2 > quorum.of &&
    up.some(({ heardFor }) => heardFor !== null && heardFor < deadtime);
}
