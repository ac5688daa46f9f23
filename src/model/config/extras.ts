/**
 * A group's *core* ends with the address that follows its services. The members after it are its
 * *extras*, as are the timers at the end of any group. Clients are served without them.
 */
import { type AgentRef, isIpAddressAgent, isServiceAgent, isTimer } from "./agent_ref.ts";

interface Member {
  readonly agent: AgentRef;
}

export function coreOf<Each extends Member>(members: readonly Each[]): readonly Each[] {
  const first = members.findIndex(({ agent }) => isIpAddressAgent(agent));
  const isAddressLast = members.slice(0, Math.max(0, first)).some(({ agent }) =>
    isServiceAgent(agent)
  );
  const last = members.findLastIndex(({ agent }) =>
    isAddressLast ? isIpAddressAgent(agent) : !isTimer(agent)
  );
  return last < 0 ? members : members.slice(0, last + 1);
}

/**
 * Returns the members that must run where the group counts as active. That omits the timers among
 * the extras, and the extras from the first disabled one on.
 */
export function servingMembers<Each extends Member>(
  members: readonly Each[],
  isDisabled: (member: Each) => boolean,
): readonly Each[] {
  const core = coreOf(members);
  const extras = members.slice(core.length);
  return [
    ...core,
    ...extras.filter((one, at) => !isTimer(one.agent) && !extras.slice(0, at + 1).some(isDisabled)),
  ];
}
