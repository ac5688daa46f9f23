/** Converts diskless SBD to hb's watchdog fencing, if an isolated node would lose quorum. */
import { isSbdAgent } from "../../../model/mod.ts";
import { parseCibDurationMillis } from "../../cib/mod.ts";
import type { ClusterTomlEditBuffer } from "../edit/edited_file.ts";
import { keepsResourcesWithoutQuorum, quorumPolicyOf } from "../edit/unfenced_takeover.ts";
import type { SourceStatement, StatementConversionTracker } from "../statement.ts";
import { CibIdToNameMap } from "./names.ts";

/** The property `stonith-watchdog-timeout`. With a negative value, Pacemaker derives it from sbd. */
export interface WatchdogTimeout {
  readonly value: string;
  readonly statement: SourceStatement;
}

export const isWatchdogProperty = (name: string): boolean =>
  /^(stonith|fencing)-watchdog-timeout$/.test(name);

export function convertWatchdogFencing(
  file: ClusterTomlEditBuffer,
  { value, statement }: WatchdogTimeout,
  account: StatementConversionTracker,
): void {
  const devices = file.entries("fence");
  if ((parseCibDurationMillis(value) ?? 0) === 0) {
    return account.needless(statement, "the watchdog is disabled unless [watchdog] is configured");
  }
  if (devices.some(({ table }) => isSbdAgent(String(table["agent"])))) {
    return account.left(statement, "sbd uses the watchdog, so hb fences only by poison pill");
  }
  if (file.nodes.length < 3) return account.left(statement, TWO_NODES);
  const names = new CibIdToNameMap();
  for (const { name } of devices) names.make(name);
  const name = names.make("watchdog");
  const last = Math.max(0, ...devices.map(({ table }) => Number(table["level"] ?? 1)));
  file.put("fence", { name, agent: "watchdog", ...last > 0 ? { level: last + 1 } : {} });
  file.describe(name, account.quote(statement));
  file.set(["watchdog", "require_quorum"], true);
  account.changed(statement, "hb feeds the watchdog itself; disable sbd.service on each node");
  if (!keepsResourcesWithoutQuorum(file)) return;
  account.changed(
    statement,
    `no-quorum-policy=${quorumPolicyOf(file)} became stop, because watchdog fencing relies on ` +
      "the reset of a node that loses quorum",
  );
  file.set(["cluster", "no_quorum"], "stop");
}

const TWO_NODES = "watchdog fencing does not reset an isolated node in a two-node cluster; add a " +
  "witness and a [watchdog] as in config/witness.toml";
