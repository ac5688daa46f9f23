/** Finds out whether BIND's preflight can load the zones, for the set-up and `hb check`. */
import { shellCommand } from "../../base/mod.ts";
import { preflightShellCode } from "../../daemon/mod.ts";
import { type AgentRef, LOAD_ZONES, type UserInfluence } from "../../model/mod.ts";

/** Both tests must fit into the time that a daemon gives `hb check` before it restarts. */
const SECONDS = 5;

/**
 * A script that succeeds if a zone does not load, and the unit starts BIND nevertheless. RHEL's unit
 * does not, unless the administrator has disabled its test.
 */
export function toleratesBadZone(
  agent: AgentRef,
  test: readonly string[],
  influence: UserInfluence,
): string {
  const confined = (words: readonly string[]): string =>
    preflightShellCode(agent, words, influence, SECONDS);
  return `{ grep -Eqs "^DISABLE_ZONE_CHECKING=.?yes" /etc/sysconfig/named ||
  ! ${shellCommand(["systemctl", "cat", agent.type])} | grep -q "checkconf -z"; } &&
  { ! ${confined(test)} &&
    ${confined(test.filter((word) => word !== LOAD_ZONES))}; } >/dev/null 2>&1`;
}
