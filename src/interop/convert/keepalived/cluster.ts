/** Writes the cluster name, keepalive and deadtime to [cluster]. */
import { formatMillis } from "../../../model/mod.ts";
import type { Table } from "../draft.ts";
import type { Instance } from "./instance.ts";
import type { Judge } from "./judge.ts";
import { numberOf } from "./tracked.ts";

/** @param instances the VRRP instances of all hosts. */
export function writeCluster(instances: readonly Instance[], judge: Judge): void {
  const table = judge.draft.table("[cluster]");
  const routers = instances.flatMap(({ said }) => said.get("virtual_router_id") ?? []);
  const id = routers[0]?.args[0] ?? "";
  const [own, others] = [true, false].map((isOwn) =>
    routers.filter(({ args }) => (args[0] === id) === isOwn)
  );
  table.set(
    "name",
    /^\d+$/.test(id) ? `vrrp-${id}` : "vrrp",
    own?.length ? judge.cite(own) : "choose any name; it must be the same on all nodes",
  );
  for (const entry of others ?? []) {
    judge.needless(entry, "hb identifies clusters by name");
  }
  writeTimes(instances, table, judge);
}

/** keepalived's defaults for `advert_int`, in seconds, and for `down_timer_adverts`. */
const USUAL_ADVERT = 1;
const USUAL_ADVERTS = 3;

/**
 * Derives keepalive and deadtime. A VRRP backup waits for `down_timer_adverts` intervals, plus up
 * to one more depending on its priority. Source: RFC 5798, section 6.1, "Master_Down_Interval".
 */
function writeTimes(instances: readonly Instance[], table: Table, judge: Judge): void {
  const adverts = instances.map((instance) => ({
    seconds: advertOf(instance, judge) ?? USUAL_ADVERT,
    entry: instance.said.get("advert_int"),
  }));
  const seconds = Math.min(...adverts.map((each) => each.seconds));
  const [fastest, slower] = [true, false].map((isFastest) =>
    adverts.flatMap((each) =>
      each.entry !== undefined && (each.seconds === seconds) === isFastest ? [each.entry] : []
    )
  );
  for (const entry of slower ?? []) {
    judge.left(
      entry,
      `hb has one keepalive interval for the whole cluster; using the shortest, ${seconds} s`,
    );
  }
  const counts = instances.map((instance) =>
    numberOf(instance.said, "down_timer_adverts", [1, 100], judge) ?? USUAL_ADVERTS
  );
  const counted = instances.flatMap(({ said }) => said.get("down_timer_adverts") ?? []);
  table.set(
    "keepalive",
    formatMillis(Math.min(seconds * 1000, MAX_KEEPALIVE)),
    fastest?.length ? judge.cite(fastest) : `keepalived's default advert_int: ${USUAL_ADVERT} s`,
  ).set(
    "deadtime",
    formatMillis(Math.min((Math.max(USUAL_ADVERTS, ...counts) + 1) * seconds * 1000, LONGEST)),
    counted.length > 0
      ? judge.cite(counted)
      : "VRRP declares the master down after 3 to 4 advertisement intervals",
  );
}

/** The upper limits of keepalive and deadtime in cluster.toml, in milliseconds. */
const MAX_KEEPALIVE = 60_000;
const LONGEST = 3_600_000;

function advertOf(instance: Instance, judge: Judge): number | null {
  const seconds = numberOf(instance.said, "advert_int", [0.01, 255], judge);
  const entry = instance.said.get("advert_int");
  if (seconds === null || entry === undefined) return null;
  if (Number.isInteger(seconds) || instance.version === 3) return seconds;
  const rounded = Math.ceil(seconds);
  judge.refused(
    entry,
    `VRRPv2 supports only whole seconds, so keepalived used ${rounded} s; hb also ` +
      `accepts keepalive = "${formatMillis(seconds * 1000)}"`,
  );
  return rounded;
}
