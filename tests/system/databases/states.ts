/** Lasting states of the replication, in which a fault can then strike. */
import { setTimeout as delay } from "node:timers/promises";
import type { LabNode } from "../../../src/cli/demo/lab/mod.ts";
import { follow } from "../postgresql/pair.ts";
import { eventually, hb, type Pair, type Service, type Step } from "./pair.ts";

export interface State {
  readonly begin: Step;
  /** Runs after the writes have resumed. */
  readonly end?: Step;
  /** The status must show this within a minute. */
  readonly warning?: RegExp;
  /** The warning may instead take until `wal_sender_timeout` has expired. */
  readonly isSilent?: true;
  readonly only?: Service;
}

const BROKEN = /^Replication broken/;

/** Slows only the replication, so that heartbeats still arrive. */
const throttle = (primary: LabNode, replica: LabNode, { port }: Pair): Promise<string> =>
  primary.shell(`set -e
    tc qdisc add dev eth0 root handle 1: htb
    tc class add dev eth0 parent 1: classid 1:1 htb rate 500kbit
    tc filter add dev eth0 parent 1: protocol ip u32 match ip sport ${port} 0xffff \\
      match ip dst ${replica.vethLinks[0]!.address} flowid 1:1`);

/** Both servers keep the connection until their own timeouts. */
export const DROPPED_PACKETS: State = {
  begin: (_, standby, { port }) =>
    standby.shell(`nft 'table ip replication {
        chain in { type filter hook input priority 0; iifname eth0 tcp sport ${port} drop; }
      }'`),
  end: (_, standby) => standby.shell("nft delete table ip replication"),
  warning: /^(Replication broken|Failover not possible)/,
  isSilent: true,
};

export const STATES: Readonly<Record<string, State>> = {
  "broken-link": {
    begin: (_, standby, pair) => pair.run(standby, "breakLink"),
    end: (_, standby, pair) => pair.run(standby, "restoreLink"),
    warning: BROKEN,
  },
  "dropped-packets": DROPPED_PACKETS,
  "paused-replay": {
    only: "pgsql",
    begin: (_, standby) => follow(standby, "as_postgres psql -c 'select pg_wal_replay_pause()'"),
    warning: BROKEN,
  },
  // The only running replica lacks acknowledged writes, which wait behind a bulk load.
  "slow-link": {
    begin: async (primary, standby, pair) => {
      const slow = pair.replicasOf(primary).find((node) => node !== standby) ?? standby;
      const wouldBlockCommits = pair.service === "pgsql" && slow === standby;
      if (wouldBlockCommits) await hb(standby, "standby");
      await throttle(primary, slow, pair);
      await pair.run(primary, "bulkLoad");
      await pair.serving();
      if (wouldBlockCommits) await hb(standby, "online");
      else if (slow !== standby) {
        await hb(standby, "standby");
        await eventually("the slow replica is next in line", () => pair.replicates(primary, slow));
      }
      await delay(10_000);
    },
    end: async (primary, standby) => {
      await primary.shell("tc qdisc del dev eth0 root");
      await hb(standby, "online");
    },
  },
  "primary-dump": { only: "redis", begin: (primary) => primary.shell("redis-cli -e save") },
  "replica-dump": { only: "redis", begin: (_, standby) => standby.shell("redis-cli -e save") },
};
