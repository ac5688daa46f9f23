/**
 * Tests standby and maintenance mode with a time limit. The tests check which node ends the mode
 * and when, even with node failures and clock skew.
 */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import {
  asInstant,
  asNodeName,
  type NodeName,
  type RuntimeSettingsByKey,
} from "../../../../src/model/mod.ts";
import { SettingExpiry } from "../../../../src/engine/node/settings/setting_expiry.ts";
import type { AdminOrAgentRequest } from "../../../../src/engine/node/mod.ts";
import {
  setNodeStandby,
  setRuntimeOverride,
  setSettingTimeLimit,
  standbySettingKey,
} from "../../../../src/engine/settings/mod.ts";
import { nodes } from "../../../support/cluster_config.ts";
import { Rig, WEB } from "./rig.ts";

const [N1, N2, N3] = nodes(3) as [NodeName, NodeName, NodeName];
const MINUTE = 60_000;

const standby = (node: NodeName, lasts?: number): AdminOrAgentRequest => ({
  kind: "standby",
  node,
  on: true,
  lasts,
});

const settled = () => Rig.settled({ nodes: 3, ...WEB });

const view = (rig: Rig, name: NodeName) => rig.daemons.get(name)?.node.snapshot(rig.now);

/** Whether `node` is in standby according to each running daemon. */
const standbyOf = (rig: Rig, node: NodeName) =>
  [...rig.daemons.keys()].map((observer) =>
    view(rig, observer)?.nodes.find(({ name }) => name === node)?.standby
  );

Deno.test("a timed standby expires on all nodes, and each reports the remaining time", () => {
  const rig = settled();
  assertEquals(rig.sendRequest(N2, standby(N1, MINUTE / 2)), null);
  rig.run(10_000);
  assertEquals(rig.runsOn(N1), []);
  for (const name of [N1, N2, N3]) {
    const [limited] = view(rig, name)?.limited ?? [];
    assertEquals([limited?.wish, limited?.node], ["standby", N1]);
    assert(Math.abs((limited?.left ?? 0) - 20_000) < 100, `${limited?.left}`);
  }
  rig.run(19_900);
  assertEquals(standbyOf(rig, N1), [true, true, true]);
  rig.run(200);
  assertEquals(standbyOf(rig, N1), [false, false, false]);
  const logged = rig.reports(N3).flatMap((event) => event.kind === "setting" ? event.what : []);
  assertEquals(logged.slice(-2).toSorted(), [
    "n1 is online",
    "standby of n1 has expired",
  ]);
});

Deno.test("a timed standby expires even if the node that accepted the command has crashed", () => {
  const rig = settled();
  rig.sendRequest(N2, standby(N1, MINUTE / 2));
  rig.run(10_000);
  rig.crash(N2);
  rig.run(19_900);
  assertEquals(standbyOf(rig, N1), [true, true]);
  rig.run(1200);
  assertEquals(standbyOf(rig, N1), [false, false]);
});

Deno.test("a timed standby expires on time after all daemons restart", () => {
  const rig = settled();
  rig.sendRequest(N2, standby(N1, MINUTE / 2));
  rig.run(10_000);
  for (const name of [N1, N2, N3]) rig.kill(name);
  for (const name of [N1, N2, N3]) rig.start(name);
  rig.run(19_900);
  assertEquals(standbyOf(rig, N1), [true, true, true]);
  rig.run(1200);
  assertEquals(standbyOf(rig, N1), [false, false, false]);
});

Deno.test("repeating a standby or maintenance command replaces or removes the time limit of the earlier command", () => {
  const rig = settled();
  const maintenance = (lasts?: number): AdminOrAgentRequest => ({
    kind: "maintenance",
    node: null,
    on: true,
    lasts,
  });
  rig.sendRequest(N2, standby(N1, MINUTE / 4));
  rig.sendRequest(N2, maintenance(MINUTE / 4));
  rig.run(1000);
  rig.sendRequest(N3, standby(N1));
  rig.sendRequest(N3, maintenance());
  rig.run(MINUTE / 2);
  assertEquals(standbyOf(rig, N1), [true, true, true]);
  assertEquals(view(rig, N1)?.maintenance, true);
  rig.sendRequest(N3, maintenance(MINUTE / 4));
  rig.run(MINUTE / 2);
  assertEquals(view(rig, N1)?.maintenance, false);
});

/**
 * Creates a `SettingExpiry` that runs on n2 as the DC. The settings were made on n1.
 * @param ahead the milliseconds by which n2's clock is ahead of n1's.
 */
function follower(settings: RuntimeSettingsByKey, ahead: number, members: readonly NodeName[]) {
  const leadership = { coordinating: {} as never, members };
  const wall = { at: () => 1_000_000 + ahead };
  return new SettingExpiry(N2, { settings }, leadership, wall);
}

Deno.test("a timed standby expires on time despite clock skew, as long as the node that accepted the command is online", () => {
  const key = standbySettingKey(N3);
  const settings = setSettingTimeLimit(
    setNodeStandby({}, N3, true, N1, 1000),
    key,
    MINUTE,
    N1,
    1000,
  );
  const endOf = (ahead: number, members: readonly NodeName[]) => {
    const expiry = follower(settings, ahead, members);
    expiry.view(asInstant(0));
    for (let now = 0; now <= 2 * MINUTE; now += 1000) {
      if (expiry.end(asInstant(now)) !== settings) return now;
    }
    return null;
  };
  assertEquals(endOf(0, [N1, N2]), MINUTE, "the DC expires it if n1 runs an older hb");
  assertEquals(endOf(10 * MINUTE, [N1, N2]), MINUTE);
  assertEquals(endOf(0, [N2]), MINUTE);
  assertEquals(endOf(MINUTE / 2, [N2]), MINUTE / 2);
  assertEquals(endOf(-10 * MINUTE, [N2]), MINUTE, "never longer than requested");
});

Deno.test("if an older hb version overwrites a runtime setting that has a time limit, the time limit no longer applies", () => {
  const timed = setSettingTimeLimit(
    setNodeStandby({}, N3, true, N1, 1000),
    standbySettingKey(N3),
    MINUTE,
    N1,
    1000,
  );
  const rewritten = setNodeStandby(setNodeStandby(timed, N3, false, N2, 1010), N3, true, N2, 1020);
  assertEquals(follower(rewritten, 0, [N2]).view(asInstant(0)), []);
  const other = setRuntimeOverride(
    timed,
    { kind: "nodeMaintenance", node: asNodeName("n3"), value: true },
    N1,
    0,
  );
  assertEquals(follower(other, 0, [N2]).view(asInstant(0)).length, 1);
});
