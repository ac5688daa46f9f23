/** Tests configuration changes that a node with a quorum override has missed, or has made. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { hashOfConfigText } from "../../../../src/config/mod.ts";
import { type ClusterConfig, instantAfter, type NodeName } from "../../../../src/model/mod.ts";
import { configTextOf } from "../../../sim/cluster/config_distribution.ts";
import { configOf, n1, n2, n3, RecordRig } from "./record_rig.ts";

const BASE = configOf({ nodes: 3 });
const MAIL = configOf({ nodes: 3, groups: ["db: postgres prefer n1", "mail: postfix"] });
const SLOWER: ClusterConfig = { ...BASE, deadtime: BASE.deadtime + 500 };
const sticky = (score: number): ClusterConfig =>
  configOf({ nodes: 3, defaults: [`stickiness = ${score}`] });

const textOn = (rig: RecordRig, name: NodeName): string =>
  configTextOf(rig.host(name).file ?? rig.config);

function commit(rig: RecordRig, name: NodeName, file: ClusterConfig): void {
  const [text, base] = [configTextOf(file), hashOfConfigText(textOn(rig, name))];
  const change = { id: "test", text, base, what: "test", login: null, force: false };
  const request = { kind: "changeConfig", ...change, withoutQuorum: false } as const;
  assertEquals(rig.sendRequest(name, request), null);
  rig.run(2000);
  assertEquals(textOn(rig, name), text);
}

/** Returns a cluster in which n1 runs alone. n2 and n3 committed `missed` while it was down. */
function overridden(missed: ClusterConfig | null, rig = RecordRig.of({ nodes: 3 })): RecordRig {
  rig.shutDown(n1);
  if (missed !== null) commit(rig, n2, missed);
  for (const name of rig.names) rig.crash(name);
  rig.startAll(n1);
  assertEquals(rig.sendRequest(n1, { kind: "overrideQuorum", nodes: [n2, n3] }), null);
  rig.run(1000);
  assertEquals(rig.active, [n1]);
  rig.steps.length = 0;
  return rig;
}

/** Asserts that the running nodes use `file` and have ended the override without an outage. */
function assertRejoined(rig: RecordRig, file: ClusterConfig): void {
  for (const name of rig.daemons.keys()) {
    assertEquals(textOn(rig, name), configTextOf(file), name);
    const { quorum: { held, override }, config } = rig.snapshot(name);
    assertEquals([held, override, config.next], [true, undefined, null], name);
  }
  const stops = rig.effects(n1, "runAgent").filter(({ operation }) => operation.action === "stop");
  assertEquals([rig.active, stops.length], [[n1], 0]);
}

const discarded = (rig: RecordRig): readonly (number | undefined)[] =>
  rig.names.map((name) => rig.snapshot(name).revisions?.discarded?.number);

Deno.test("a majority's revision wins over later commands and reloads under a quorum override", () => {
  const rig = overridden(MAIL);
  commit(rig, n1, sticky(200));
  rig.reload(n1, sticky(300));
  rig.run(2000);
  rig.startAll(n2, n3);
  assertRejoined(rig, MAIL);
  assertEquals(discarded(rig), [3, undefined, undefined]);
  commit(rig, n1, { ...MAIL, initdead: MAIL.initdead + 1000 });
  assertEquals(textOn(rig, n3), textOn(rig, n1));
});

Deno.test("changes under a quorum override remain if the node had missed no revision", () => {
  const rig = RecordRig.of({ nodes: 3 });
  commit(rig, n2, sticky(150));
  overridden(null, rig);
  // The revision numbers pass from one digit to two.
  for (let score = 201; score <= 208; score++) commit(rig, n1, sticky(score));
  rig.startAll(n2, n3);
  assertRejoined(rig, sticky(208));
  assertEquals(discarded(rig), [undefined, undefined, undefined]);
  commit(rig, n3, MAIL);
  assertRejoined(rig, MAIL);
});

for (const peers of [[n2], [n2, n3]]) {
  for (
    const [what, missed, made] of [
      ["missed a change of deadtime", SLOWER, null],
      ["changed deadtime", null, SLOWER],
      ["changed deadtime and missed a resource", MAIL, SLOWER],
    ] as const
  ) {
    Deno.test(`the return of ${peers.join(" and ")} stops nothing on a proxy that ${what}`, () => {
      const rig = overridden(missed);
      if (made !== null) commit(rig, n1, made);
      rig.startAll(...peers);
      assertRejoined(rig, missed ?? SLOWER);
    });
  }
}

Deno.test("a proxy that missed a change of deadtime keeps its resources through the election at its peers' return", () => {
  // The seed decides whether the election precedes the second peer's heartbeat.
  for (const seed of [2, 3]) {
    const rig = new RecordRig(BASE, seed);
    rig.startAll(...rig.names);
    overridden(SLOWER, rig);
    for (const name of [n2, n3]) {
      // As after several elections that n1 missed.
      const { disk } = rig.host(name);
      disk.saved = { ...disk.saved!, epoch: 50 };
    }
    rig.host(n1).disk.stalledUntil = instantAfter(rig.now, BASE.deadtime / 2);
    rig.startAll(n2, n3);
    assertRejoined(rig, SLOWER);
  }
});

Deno.test("a proxy that cannot install the returning majority's deadtime gives up its resources", () => {
  const rig = overridden(SLOWER);
  rig.host(n1).rejectsConfig = true;
  rig.startAll(n2, n3);
  assertEquals([rig.runsOn(n1), rig.active.length], [[], 1]);
});
