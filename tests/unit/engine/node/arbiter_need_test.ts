/** When the arbiter's vote is asked for, by whom, and when it is given back. */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import type { NodeName } from "../../../../src/model/mod.ts";
import { nodes } from "../../../support/cluster_config.ts";
import { Rig, WEB } from "./rig.ts";

const [N1, N2] = nodes(2) as [NodeName, NodeName];
const DEADTIME = 2000;
const TTL = 4000;
const ARBITER = [
  `[arbiter]\nkind = "etcd"\nendpoints = ["http://192.0.2.1:2379"]\nttl = "${TTL}ms"`,
];

/** n1 runs everything, and both have looked for long enough to know that the vote is nobody's. */
function settled(): Rig {
  const rig = Rig.settled({ nodes: 2, ...WEB, more: ARBITER });
  rig.run(2 * TTL);
  assert(rig.runsOn(N1).length > 0);
  rig.steps.length = 0;
  return rig;
}

const asked = (
  rig: Rig,
  name: NodeName,
) => [...new Set(rig.effects(name, "askArbiter").map(({ request }) => request.kind))];
const voters = (rig: Rig) =>
  rig.names.filter((name) => rig.daemons.get(name)?.node.snapshot(rig.now).arbiter?.held);

/** Whether everything runs on `name` for `length` without a break. */
const goesOn = (rig: Rig, name: NodeName, length: number) =>
  rig.until(() => rig.runsOn(name).length === 0, length) === null;

function cutBetween(rig: Rig): () => void {
  const mends = [rig.network.cut(N1, N2), rig.network.cut(N2, N1)];
  return () => mends.forEach((mend) => mend());
}

Deno.test("in peace both only look, and not often", () => {
  const rig = settled();
  rig.run(10 * TTL);
  assertEquals([asked(rig, N1), asked(rig, N2), voters(rig)], [["look"], ["look"], []]);
  assert(rig.effects(N1, "askArbiter").length <= 21);
});

Deno.test("who runs something has the vote before it needs it, when the other one crashes", () => {
  const rig = settled();
  rig.crash(N2);
  assert(goesOn(rig, N1, 5 * TTL));
  assertEquals(voters(rig), [N1]);
});

Deno.test("a planned stop of the other one disturbs nothing either", () => {
  const rig = settled();
  rig.tell(N2, { kind: "leave" });
  assert(goesOn(rig, N1, 5 * TTL));
  assertEquals(voters(rig), [N1]);
});

Deno.test("who runs nothing asks when the other one is silent for deadtime, and takes over then", () => {
  const rig = settled();
  rig.crash(N1);
  const after = rig.until(() => rig.runsOn(N2).length > 0, 2 * DEADTIME);
  assert(after !== null && after >= DEADTIME - 200 && after <= DEADTIME + 200, `${after}`);
  assertEquals(voters(rig), [N2]);
});

Deno.test("of two that do not hear each other the one that runs something goes on", () => {
  const rig = settled();
  const mend = cutBetween(rig);
  assert(goesOn(rig, N1, 5 * TTL));
  assertEquals([rig.runsOn(N2), voters(rig)], [[], [N1]]);
  mend();
  assert(goesOn(rig, N1, 5 * TTL));
  assertEquals(voters(rig), [], "it is given back");
});

Deno.test("one that reaches neither the arbiter nor the other one releases all before that one takes over", () => {
  const rig = settled();
  rig.outside.arbiter.unreachedBy.add(N1);
  cutBetween(rig);
  const released = rig.until(() => rig.runsOn(N1).length === 0, DEADTIME);
  const taken = rig.until(() => rig.runsOn(N2).length > 0, DEADTIME);
  assert(released !== null && taken !== null && taken > 0, `${released} ${taken}`);
});

Deno.test("without the arbiter both go on while they hear each other, and neither does alone", () => {
  const rig = settled();
  rig.outside.arbiter.isUp = false;
  assert(goesOn(rig, N1, 5 * TTL));
  rig.crash(N2);
  assert(rig.until(() => rig.runsOn(N1).length === 0, DEADTIME) !== null);
  rig.outside.arbiter.isUp = true;
  assert(rig.until(() => rig.runsOn(N1).length > 0, 2 * TTL) !== null);
});

Deno.test("one that hears the other, is not heard by it, and runs nothing takes over once that has stopped", () => {
  const rig = settled();
  rig.outside.arbiter.unreachedBy.add(N1);
  rig.network.cut(N2, N1);
  assert(rig.until(() => rig.runsOn(N2).length > 0, 2 * DEADTIME) !== null);
  assertEquals([rig.runsOn(N1), voters(rig)], [[], [N2]]);
});

Deno.test("of two that are left of four, the one that reaches the arbiter coordinates", () => {
  const rig = Rig.settled({ nodes: 4, ...WEB, more: ARBITER });
  rig.run(2 * TTL);
  const [, , N3, N4] = rig.names as [NodeName, NodeName, NodeName, NodeName];
  rig.outside.arbiter.unreachedBy.add(N1);
  rig.crash(N3);
  rig.crash(N4);
  rig.run(4 * DEADTIME);
  assertEquals([voters(rig), rig.daemons.get(N1)?.node.snapshot(rig.now).coordinator], [[N2], N2]);
  assert(goesOn(rig, N1, 5 * TTL) || goesOn(rig, N2, 5 * TTL));
});

for (const policy of ["freeze", "ignore"]) {
  Deno.test(`with no_quorum = ${policy} an arbiter that comes back late is asked for its vote, too`, () => {
    const cluster = [`no_quorum = "${policy}"`];
    const rig = Rig.settled({ nodes: 2, ...WEB, more: ARBITER, cluster });
    rig.outside.arbiter.isUp = false;
    rig.crash(N2);
    rig.run(4 * DEADTIME);
    rig.outside.arbiter.isUp = true;
    assert(rig.until(() => voters(rig).includes(N1), 2 * TTL) !== null);
  });
}
