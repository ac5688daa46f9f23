/**
 * Tests the rules that choose the surviving node after a split brain, in their order of precedence.
 */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import {
  chooseSplitBrainWinner,
  type SplitBrainWinnerCandidate,
} from "../../../../src/engine/coordinator/mod.ts";
import { asNodeName, asUnitName } from "../../../../src/model/mod.ts";
import { aResourceConfig, STOPPED } from "../scheduler/schedule_scenario.ts";

const WEB = {
  name: asUnitName("web"),
  isGroup: true,
  clone: null,
  prefer: [],
  members: [aResourceConfig("vip"), aResourceConfig("nginx")],
};

/**
 * Builds a node that takes part in a split brain. `runs` maps each of its resources to how long
 * that resource has been running.
 */
const copyOn = (
  name: string,
  runs: Readonly<Record<string, number>>,
  cutOffFor: number | null = null,
): SplitBrainWinnerCandidate => ({
  node: asNodeName(name),
  inStandby: false,
  resources: Object.fromEntries(
    Object.entries(runs).map(([id, startedFor]) => [
      id,
      { ...STOPPED, state: "started" as const, startedFor },
    ]),
  ),
  cutOffFor,
});

Deno.test("after a split brain, a node in standby does not keep the resources, even if it runs more of them", () => {
  const kept = chooseSplitBrainWinner(WEB, [
    { ...copyOn("n1", { vip: 9000, nginx: 9000 }), inStandby: true },
    copyOn("n2", { vip: 100 }, 50),
  ]);
  assertEquals([kept.node, kept.rule], ["n2", "n1 is in standby"]);
});

Deno.test("after a split brain, the node that runs more group members keeps the group, even if it was the disconnected node", () => {
  const kept = chooseSplitBrainWinner(WEB, [
    copyOn("n1", { vip: 9000 }),
    copyOn("n2", { vip: 100, nginx: 100 }, 50),
  ]);
  assertEquals([kept.node, kept.rule], ["n2", "it runs more of the group's resources"]);
});

Deno.test("if both nodes run the whole group after a split brain, the node that stayed connected keeps the group", () => {
  const both = { vip: 5000, nginx: 5000 };
  const kept = chooseSplitBrainWinner(WEB, [
    copyOn("n1", { vip: 90_000, nginx: 90_000 }, 100),
    copyOn("n2", both),
  ]);
  assertEquals([kept.node, kept.rule], ["n2", "n1 was disconnected"]);
});

Deno.test("a disconnection from before a split brain began does not affect which node keeps the resources", () => {
  const kept = chooseSplitBrainWinner(WEB, [
    copyOn("n1", { vip: 90_000, nginx: 90_000 }, 5001),
    copyOn("n2", { vip: 5000, nginx: 5000 }),
  ]);
  assertEquals([kept.node, kept.rule], ["n1", "it has been active longer"]);
});

Deno.test("the node that was active longer wins a split brain, and the configuration order breaks a tie", () => {
  const both = { vip: 5000, nginx: 5000 };
  const longer = chooseSplitBrainWinner(WEB, [
    copyOn("n1", both),
    copyOn("n2", { vip: 5001, nginx: 10 }),
  ]);
  assertEquals([longer.node, longer.rule], ["n2", "it has been active longer"]);
  const first = chooseSplitBrainWinner(WEB, [copyOn("n1", both), copyOn("n2", both)]);
  assertEquals([first.node, first.rule], ["n1", "it comes first in the configuration"]);
});

Deno.test("the reported duration of a split brain is the time for which at least two nodes ran the resources", () => {
  const kept = chooseSplitBrainWinner(WEB, [
    copyOn("n1", { vip: 9000 }),
    copyOn("n2", { vip: 400, nginx: 300 }),
    copyOn("n3", { vip: 50, nginx: 20 }),
  ]);
  assertEquals(kept.together, 400);
});
