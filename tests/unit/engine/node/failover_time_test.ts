/**
 * Limits the time of each kind of failover in terms of the configured timers. The system tests cause
 * the same faults, but cannot limit real time. `tests/sim/scenarios` has exact timelines.
 */
import { assertEquals, assertNotEquals } from "@std/assert";
import { asNodeName, asResourceId } from "../../../../src/model/mod.ts";
import type { ClusterShape } from "../../../support/cluster_config.ts";
import { Rig, WEB } from "./rig.ts";

const N1 = asNodeName("n1");
const [KEEPALIVE, MONITOR, DEADTIME, TTL] = [200, 1000, 2000, 4000];
/** Two stops, two starts and their messages. */
const AGENTS = 250;
const PAIR: ClusterShape = { ...WEB, nodes: 2 };
const TRIO: ClusterShape = { ...WEB, nodes: 3 };
const ARBITRATED: ClusterShape = {
  ...PAIR,
  more: ["[arbiter]", 'kind = "etcd"', 'endpoints = ["http://10.0.0.9:2379"]', `ttl = "${TTL}ms"`],
};

function isolate(rig: Rig): void {
  for (const peer of rig.names.slice(1)) {
    rig.network.cut(N1, peer);
    rig.network.cut(peer, N1);
  }
}

function failsOver(
  name: string,
  shape: ClusterShape,
  limit: number,
  fault: (rig: Rig) => void,
): void {
  Deno.test(`another node takes over ${name}`, () => {
    const rig = Rig.settled(shape);
    const hasMoved = () => rig.names.slice(1).some((peer) => rig.runsOn(peer).length === 2);
    rig.run(2 * TTL);
    fault(rig);
    assertEquals(hasMoved(), false);
    assertNotEquals(rig.until(hasMoved, limit + AGENTS), null);
  });
}

failsOver("immediately after a shutdown", PAIR, 0, (rig) => rig.sendInput(N1, { kind: "leave" }));
failsOver("within a monitor interval of a service's death", PAIR, MONITOR, (rig) => {
  rig.host(N1).running.delete(asResourceId("nginx"));
});
failsOver("within deadtime of a partition of two nodes", PAIR, DEADTIME, isolate);
failsOver("within deadtime of a partition of three nodes", TRIO, DEADTIME, isolate);
for (
  const [cluster, shape] of [
    ["two nodes", PAIR],
    ["three nodes", TRIO],
    ["an arbiter", ARBITRATED],
  ] as const
) {
  for (const fault of ["crash", "pause"] as const) {
    failsOver(
      `within deadtime of a ${fault}, with ${cluster}`,
      shape,
      DEADTIME,
      (rig) => rig[fault](N1),
    );
  }
}
// The vote's lease expires after one ttl, and the survivor waits for one more.
failsOver(
  "two ttls after the owner of the arbiter's vote crashes",
  ARBITRATED,
  2 * TTL + KEEPALIVE,
  (rig) => {
    isolate(rig);
    rig.run(2 * TTL);
    rig.crash(N1);
  },
);
