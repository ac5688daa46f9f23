import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { DampenedPingCounts } from "../../../../src/engine/coordinator/mod.ts";
import {
  asInstant,
  asNodeName,
  asPingNodeName,
  type PingConfig,
} from "../../../../src/model/mod.ts";

const N1 = asNodeName("n1");
const N2 = asNodeName("n2");
const [GATE, DNS] = [asPingNodeName("gate"), asPingNodeName("dns")];
const ping = (name: typeof GATE): PingConfig => ({
  name,
  addresses: ["192.0.2.1"],
  interval: 1000,
  deadping: 10_000,
});
const CONFIG = { pings: [ping(GATE), ping(DNS)], deadtime: 2000 };

/**
 * Returns a `DampenedPingCounts` in a stable state: both cluster nodes have reached both ping
 * targets for a full deadtime.
 */
function settled(): DampenedPingCounts {
  const reach = new DampenedPingCounts(CONFIG);
  for (const node of [N1, N2]) reach.note(node, { [GATE]: true, [DNS]: true }, asInstant(0));
  reach.tick(asInstant(2000));
  return reach;
}

const numbers = (reach: DampenedPingCounts) => [reach.of(N1), reach.of(N2)];

Deno.test("a node's ping score is unknown until the results for all ping targets have been stable for deadtime", () => {
  const reach = new DampenedPingCounts(CONFIG);
  reach.note(N1, { [GATE]: true }, asInstant(0));
  reach.tick(asInstant(2000));
  assertEquals(numbers(reach), [null, null]);
  reach.note(N1, { [GATE]: true, [DNS]: false }, asInstant(3000));
  assertEquals(reach.deadline(), asInstant(5000));
  reach.tick(asInstant(4999));
  assertEquals(numbers(reach), [null, null]);
  reach.tick(asInstant(5000));
  assertEquals(numbers(reach), [1, null]);
  assertEquals(reach.deadline(), Infinity);
});

Deno.test("if two nodes lose a ping target at slightly different times, both nodes' ping scores drop at the same time", () => {
  const reach = settled();
  const dead = { [GATE]: false, [DNS]: true };
  reach.note(N1, dead, asInstant(3000));
  reach.tick(asInstant(4900));
  assertEquals(numbers(reach), [2, 2]);
  reach.note(N2, dead, asInstant(4900));
  reach.tick(asInstant(6899));
  assertEquals(numbers(reach), [2, 2]);
  reach.tick(asInstant(6900));
  assertEquals(numbers(reach), [1, 1]);
});

Deno.test("if only one node can no longer reach the ping targets, its ping score drops after deadtime", () => {
  const reach = settled();
  reach.note(N1, { [GATE]: false, [DNS]: false }, asInstant(3000));
  reach.note(N1, { [DNS]: false, [GATE]: false }, asInstant(4000));
  reach.tick(asInstant(5000));
  assertEquals(numbers(reach), [0, 2]);
});

Deno.test("a ping outage shorter than deadtime does not change the scores", () => {
  const reach = settled();
  reach.note(N1, { [GATE]: false, [DNS]: true }, asInstant(3000));
  reach.note(N1, { [GATE]: true, [DNS]: true }, asInstant(4000));
  reach.tick(asInstant(6000));
  assertEquals(numbers(reach), [2, 2]);
});

Deno.test("if a node leaves, its count of reachable ping targets is cleared immediately and its peer's count is unchanged", () => {
  const reach = settled();
  reach.forget(N2);
  assertEquals(reach.deadline(), Infinity);
  assertEquals(numbers(reach), [2, null]);
});

Deno.test("ping scores count only the ping nodes of the new configuration after a change", () => {
  const reach = settled();
  reach.configure({ ...CONFIG, pings: [ping(GATE)] }, asInstant(3000));
  reach.tick(asInstant(5000));
  assertEquals(numbers(reach), [1, 1]);
});
