/** Converts `ping`, `ping_group` and `deadping` to [[ping]] tables. */
import { parseIpNetwork, resolvePingIntervalAndDeadping } from "../../../config/mod.ts";
import { formatMillis, type Millis } from "../../../model/mod.ts";
import type { ConvertedConfigBuilder, ConvertedTomlTableBuilder } from "../draft.ts";
import type { HaCfDirectiveLookup } from "./ha_cf.ts";
import { readHaCfDuration } from "./times.ts";

/**
 * Converts the ping directives of ha.cf to [[ping]] tables.
 *
 * @param times the keepalive and deadtime of the converted cluster.
 */
export function convertHaCfPingDirectives(
  settings: HaCfDirectiveLookup,
  draft: ConvertedConfigBuilder,
  times: { readonly keepalive: Millis; readonly deadtime: Millis },
): void {
  const { account } = settings;
  const asked = new Set<string>();
  const isNew = (host: string) => parseIpNetwork(host) !== null && !asked.has(host);
  for (const { name, values, statement } of settings.all("ping", "ping6", "ping_group")) {
    const hosts = name === "ping_group" ? values.slice(1) : values;
    const fit = hosts.filter(isNew);
    for (const host of hosts.filter((each) => !fit.includes(each))) {
      if (asked.has(host)) account.needless(statement, `${host} is already listed`);
      else {
        account.left(
          statement,
          "hb does not ping host names, because a DNS outage would look like a link " +
            `failure; add a [[ping]] with address = "…" for ${host}`,
        );
      }
    }
    fit.forEach((host) => asked.add(host));
    if (name === "ping_group") {
      if (hosts.length === 0) {
        account.refused(statement, "ping_group requires a name and at least one address");
      }
      if (fit.length === 0) continue;
      draft.table("[[ping]]").set("name", values[0] ?? "", statement)
        .set("addresses", fit, statement);
    } else fit.forEach((host) => draft.table("[[ping]]").set("address", host, statement));
  }
  const isUsed = settings.all("respawn")
    .some(({ values }) => /\/(ipfail|pingd)$/.test(values[1] ?? ""));
  for (const { statement } of isUsed ? [] : settings.all("ping", "ping6", "ping_group")) {
    if (!account.outcomesOf(statement).has("carried")) continue;
    account.changed(
      statement,
      "without ipfail, Heartbeat only monitored this ping node; hb moves " +
        "resources to the node that reaches more ping nodes",
    );
  }
  setDeadping(settings, draft.tables("[[ping]]"), times);
}

function setDeadping(
  settings: HaCfDirectiveLookup,
  tables: readonly ConvertedTomlTableBuilder[],
  times: { readonly keepalive: Millis; readonly deadtime: Millis },
): void {
  const configured = readHaCfDuration(settings, "deadping");
  if (configured === null) return;
  const { account } = settings;
  const { statement } = configured;
  if (tables.length === 0) return account.needless(statement, "no ping node is configured");
  const usual = resolvePingIntervalAndDeadping(
    { interval: null, deadping: null },
    { ...times, ...UNSET_TIMES },
  );
  const isEnough = configured.value > 2 * usual.interval;
  const deadping = isEnough ? Math.round(configured.value) : 3 * usual.interval;
  if (!isEnough) {
    account.changed(
      statement,
      `hb pings every ${formatMillis(usual.interval)}, and ` +
        "deadping must cover at least three pings",
    );
  }
  const text = formatMillis(deadping);
  tables.forEach((table) =>
    table.setUnless(formatMillis(usual.deadping), "deadping", text, statement)
  );
}

const UNSET_TIMES = { warntime: undefined, initdead: undefined };
