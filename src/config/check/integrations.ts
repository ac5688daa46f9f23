/** Checks [watchdog], [arbiter] and [[ping]] for inconsistent keys. */
import { formatMillis } from "../../model/mod.ts";
import {
  pingAddressesOf,
  resolveArbiterTtlAndTimeout,
  resolvePingIntervalAndDeadping,
} from "../build/integrations.ts";
import {
  type ConfigValidationContext,
  type ConfigValidationRule,
  definedEntriesWithIndex,
} from "./checking.ts";
import type { ParsedPingTable } from "../schema/integration_schema.ts";
import { heartbeatTimingWithDefaults } from "../build/times.ts";
import type { TomlPath } from "../toml/tree.ts";

export const checkWatchdogConfig: ConfigValidationRule = (checking) => {
  const timeout = checking.draft.watchdog?.timeout;
  if (timeout) refuseFractions(checking, "watchdog", "timeout", timeout);
};

/**
 * Rejects a duration that is not a whole number of seconds. Watchdog devices and etcd leases
 * support only whole seconds.
 */
function refuseFractions(
  checking: ConfigValidationContext,
  table: string,
  key: string,
  millis: number,
): void {
  if (millis % 1000 === 0) return;
  checking.error(
    [table, key],
    `Cannot use ${key} = "${formatMillis(millis)}": it must be a whole number of seconds; ` +
      `use "${Math.ceil(millis / 1000)}s"`,
  );
}

export const checkArbiterConfig: ConfigValidationRule = (checking) => {
  const { arbiter, cluster } = checking.draft;
  if (!arbiter || !cluster) return;
  const { endpoints } = arbiter;
  if (endpoints?.length === 0) {
    checking.error(
      ["arbiter", "endpoints"],
      'Cannot use the arbiter: it has no endpoint; write endpoints = ["http://10.0.0.1:2379"]',
    );
  }
  checking.refuseRepeated(["arbiter", "endpoints"], "use endpoint", endpoints ?? []);
  checkLease(checking);
  refuseAlone(checking, "username", "password_file");
  refuseAlone(checking, "password_file", "username");
  refuseAlone(checking, "cert_file", "key_file");
  refuseAlone(checking, "key_file", "cert_file");
};

function checkLease(checking: ConfigValidationContext): void {
  const { arbiter, cluster } = checking.draft;
  const deadtime = cluster?.deadtime;
  if (!arbiter || arbiter.ttl === undefined || arbiter.timeout === undefined) return;
  if (deadtime === undefined) return;
  const { ttl, timeout } = resolveArbiterTtlAndTimeout(arbiter, deadtime);
  if (arbiter.ttl) refuseFractions(checking, "arbiter", "ttl", ttl);
  if (4 * timeout <= ttl) return;
  checking.error(
    checking.firstSetPath("arbiter", "timeout", "ttl"),
    `Cannot use timeout = "${formatMillis(timeout)}": it must be at most a quarter of ttl ` +
      `(${formatMillis(ttl)}), or one lost response forfeits the arbiter's vote; use ` +
      `"${formatMillis(Math.floor(ttl / 4))}" or less`,
  );
}

type Paired = "username" | "password_file" | "cert_file" | "key_file";

function refuseAlone(checking: ConfigValidationContext, key: Paired, other: Paired): void {
  const { arbiter } = checking.draft;
  if (!arbiter?.[key] || arbiter[other] !== null) return;
  checking.error(
    ["arbiter", key],
    `Cannot use ${key}: it requires ${other}; add ${other} = "…"`,
  );
}

export const checkPingConfig: ConfigValidationRule = (checking) => {
  const own = new Map<string, string>();
  for (const { value: { addresses } } of definedEntriesWithIndex(checking.draft.link)) {
    for (const [node, address] of Object.entries(addresses ?? {})) {
      if (address !== undefined) own.set(address, node);
    }
  }
  const lines = new Map<string, number>();
  const names = new Map<string, number>();
  for (const { index, value: ping } of definedEntriesWithIndex(checking.draft.ping)) {
    checkAddresses(checking, index, ping, own, lines);
    checkName(checking, index, ping, names);
    checkPingTimes(checking, index, ping);
  }
};

function checkAddresses(
  checking: ConfigValidationContext,
  index: number,
  { address, addresses }: ParsedPingTable,
  own: ReadonlyMap<string, string>,
  lines: Map<string, number>,
): void {
  const path: TomlPath = ["ping", index];
  if (address === undefined || addresses === undefined) return;
  if ((address === null) === (addresses === null) || addresses?.length === 0) {
    checking.error(
      path,
      'Cannot use this [[ping]]: set either address = "192.168.1.254" or, for a group in ' +
        'which one reply is enough, addresses = ["…", "…"]',
    );
  }
  const written = address === null
    ? definedEntriesWithIndex(addresses ?? []).map(({ index, value }) => ({
      at: ["addresses", index],
      value,
    }))
    : [{ at: ["address"], value: address }];
  for (const { at, value } of written) {
    const here = [...path, ...at];
    checking.refuseDuplicate(
      lines,
      value,
      here,
      (line) => `Cannot ping ${value}: it is already listed on line ${line}; remove the duplicate`,
    );
    const node = own.get(value);
    if (node !== undefined) {
      checking.error(
        here,
        `Cannot ping ${value}: it is a link address of node ${node}; choose a host outside ` +
          "the cluster, e.g. the router",
      );
    }
  }
}

function checkName(
  checking: ConfigValidationContext,
  index: number,
  ping: ParsedPingTable,
  lines: Map<string, number>,
): void {
  const name = ping.name ?? pingAddressesOf(ping)[0];
  if (name === undefined || ping.name === undefined) return;
  const path = ping.name === null ? ["ping", index] : ["ping", index, "name"];
  const first = lines.get(name);
  // Report a duplicate name only if it was set explicitly. The default name of a [[ping]] is its
  // address, and `checkAddresses` already reports duplicate addresses.
  if (first !== undefined && ping.name !== null) {
    checking.error(
      path,
      `Cannot use name = "${name}": the [[ping]] on line ${first} already has that name`,
    );
  }
  lines.set(name, first ?? checking.line(path));
}

function checkPingTimes(
  checking: ConfigValidationContext,
  index: number,
  ping: ParsedPingTable,
): void {
  const { cluster } = checking.draft;
  if (cluster === undefined || ping.interval === undefined || ping.deadping === undefined) return;
  const times = heartbeatTimingWithDefaults(cluster);
  if (times.keepalive === undefined || times.deadtime === undefined) return;
  const { interval, deadping } = resolvePingIntervalAndDeadping(ping, times);
  if (deadping > 2 * interval) return;
  checking.error(
    ["ping", index, ping.deadping === null ? "interval" : "deadping"],
    `Cannot use deadping = "${formatMillis(deadping)}": it must be more than twice the ` +
      `interval (${formatMillis(interval)}), or one lost reply counts as a loss of ` +
      "connectivity",
  );
}
