/**
 * Executes operator requests, such as `hb standby` and `hb move`, in a Heartbeat 3 cluster. A move
 * works like Heartbeat's hb_standby or hb_takeover command, so it creates no runtime setting.
 */
import type { Instant, NodeName } from "../../../model/mod.ts";
import type { AdminOrAgentRequest } from "../../../engine/node/mod.ts";
import { OWNS_ALL_RESOURCE_GROUPS } from "./group_ownership.ts";
import type { Heartbeat3MemberState } from "./member_view.ts";

/**
 * Executes an operator's request. Returns null if it was accepted, or the reason for the refusal.
 */
export function executeHeartbeat3AdminRequest(
  request: AdminOrAgentRequest,
  sources: Heartbeat3MemberState,
  now: Instant,
): string | null {
  const { self, takeover, partner: { name: partner } } = sources;
  switch (request.kind) {
    case "standby":
      if (!request.on) return NOTHING_LASTS;
      if (request.lasts !== undefined) return NOTHING_ENDS;
      if (request.node === self) return takeover.give(OWNS_ALL_RESOURCE_GROUPS, now);
      return request.node === partner
        ? takeover.take(OWNS_ALL_RESOURCE_GROUPS)
        : `there is no node ${request.node}`;
    case "move":
      return move(request.unit, request.to, sources, now);
    case "cleanup":
      if (request.node !== null && request.node !== self) {
        return `the fail counts of ${partner} can only be cleared on that node`;
      }
      sources.executor.cleanUp(request.resource);
      sources.groups.retryGivenUp();
      return null;
    default:
      return "this operation is not supported in a Heartbeat 3 cluster (heartbeat3 in [compat])";
  }
}

const NOTHING_LASTS =
  "Heartbeat 3 has no persistent standby mode to end. To move a group back, run: hb " +
  "move GROUP NODE";

const NOTHING_ENDS = "Heartbeat 3 has no persistent standby mode, so --for is not supported";

function move(
  name: string,
  to: NodeName | null,
  { self, partner: { name: partner }, lines, groups, takeover }: Heartbeat3MemberState,
  now: Instant,
): string | null {
  const line = lines.find(({ unit }) =>
    unit.name === name || unit.members.some(({ id }) => id === name)
  );
  if (line === undefined) return `there is no group or resource ${name}`;
  const isHere = groups.wanted.has(line.unit.name);
  const target = to ?? (isHere ? partner : self);
  if (target !== self && target !== partner) return `there is no node ${target}`;
  if (isHere === (target === self)) return `${name} is already on ${target}`;
  return isHere ? takeover.give(line.side, now) : takeover.take(line.side);
}
