/** Writes the cluster name, keepalive and deadtime to [cluster]. */
import { formatMillis, type Millis } from "../../../model/mod.ts";
import type { ConvertedTomlTableBuilder } from "../draft.ts";
import type { VrrpInstance } from "./instance.ts";
import type { KeepalivedConversionReporter } from "./reporter.ts";
import { readKeepalivedNumberInRange } from "./tracked.ts";

/**
 * Writes the [cluster] table of cluster.toml, and returns its deadtime.
 * @param instances the VRRP instances of all hosts.
 */
export function convertVrrpToClusterTable(
  instances: readonly VrrpInstance[],
  reporter: KeepalivedConversionReporter,
): Millis {
  const table = reporter.draft.table("[cluster]");
  const routers = instances.flatMap(({ directives }) => directives.get("virtual_router_id") ?? []);
  const id = routers[0]?.args[0] ?? "";
  const [own, others] = [true, false].map((isOwn) =>
    routers.filter(({ args }) => (args[0] === id) === isOwn)
  );
  table.set(
    "name",
    /^\d+$/.test(id) ? `vrrp-${id}` : "vrrp",
    own?.length ? reporter.cite(own) : "choose any name; it must be the same on all nodes",
  );
  for (const entry of others ?? []) {
    reporter.needless(entry, "hb identifies clusters by name");
  }
  return writeTimes(instances, table, reporter);
}

/** keepalived's defaults for `advert_int`, in seconds, and for `down_timer_adverts`. */
const DEFAULT_ADVERT_INT = 1;
const DEFAULT_DOWN_TIMER_ADVERTS = 3;

/**
 * Derives keepalive and deadtime from the VRRP timers. A VRRP backup takes over after
 * `down_timer_adverts` advertisement intervals, plus up to one more interval that depends on its
 * priority. Source: RFC 5798, section 6.1, "Master_Down_Interval".
 */
function writeTimes(
  instances: readonly VrrpInstance[],
  table: ConvertedTomlTableBuilder,
  reporter: KeepalivedConversionReporter,
): Millis {
  const adverts = instances.map((instance) => ({
    seconds: advertOf(instance, reporter) ?? DEFAULT_ADVERT_INT,
    entry: instance.directives.get("advert_int"),
  }));
  const seconds = Math.min(...adverts.map((each) => each.seconds));
  const [fastest, slower] = [true, false].map((isFastest) =>
    adverts.flatMap((each) =>
      each.entry !== undefined && (each.seconds === seconds) === isFastest ? [each.entry] : []
    )
  );
  for (const entry of slower ?? []) {
    reporter.left(
      entry,
      `hb has one keepalive interval for the whole cluster; using the shortest, ${seconds} s`,
    );
  }
  const counts = instances.map((instance) =>
    readKeepalivedNumberInRange(instance.directives, "down_timer_adverts", [1, 100], reporter) ??
      DEFAULT_DOWN_TIMER_ADVERTS
  );
  const counted = instances.flatMap(({ directives }) => directives.get("down_timer_adverts") ?? []);
  const deadtime = Math.min(
    (Math.max(DEFAULT_DOWN_TIMER_ADVERTS, ...counts) + 1) * seconds * 1000,
    MAX_DEADTIME,
  );
  table.set(
    "keepalive",
    formatMillis(Math.min(seconds * 1000, MAX_KEEPALIVE)),
    fastest?.length
      ? reporter.cite(fastest)
      : `keepalived's default advert_int: ${DEFAULT_ADVERT_INT} s`,
  ).set(
    "deadtime",
    formatMillis(deadtime),
    counted.length > 0
      ? reporter.cite(counted)
      : "VRRP declares the master down after 3 to 4 advertisement intervals",
  );
  return deadtime;
}

/** The upper limits of keepalive and deadtime in cluster.toml, in milliseconds. */
const MAX_KEEPALIVE = 60_000;
const MAX_DEADTIME = 3_600_000;

function advertOf(instance: VrrpInstance, reporter: KeepalivedConversionReporter): number | null {
  const seconds = readKeepalivedNumberInRange(
    instance.directives,
    "advert_int",
    [0.01, 255],
    reporter,
  );
  const entry = instance.directives.get("advert_int");
  if (seconds === null || entry === undefined) return null;
  if (Number.isInteger(seconds) || instance.version === 3) return seconds;
  const rounded = Math.ceil(seconds);
  reporter.refused(
    entry,
    `VRRPv2 supports only whole seconds, so keepalived used ${rounded} s; hb also ` +
      `accepts keepalive = "${formatMillis(seconds * 1000)}"`,
  );
  return rounded;
}
