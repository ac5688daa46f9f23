import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import fc from "fast-check";
import {
  hasQuorum,
  isTwoNodeCluster,
  totalVotesOf,
} from "../../../../src/engine/membership/mod.ts";
import { configWithVotes } from "./voters.ts";

const quorate = (here: number, of: number) => hasQuorum({ here, of, survivor: false });

Deno.test("two partitions never both have quorum, for any distribution of votes", async () => {
  const voter = fc.record({ votes: fc.nat({ max: 9 }), part: fc.nat({ max: 2 }) });
  await fc.assert(fc.property(fc.array(voter, { minLength: 1, maxLength: 12 }), (all) => {
    const sum = (part: number | null) =>
      all.reduce(
        (total, each) => part === null || each.part === part ? total + each.votes : total,
        0,
      );
    const of = sum(null);
    const having = [0, 1, 2].filter((part) => quorate(sum(part), of));
    assert(having.length <= 1, having.join());
  }));
});

Deno.test("exactly half of the votes is not a quorum", () => {
  assertEquals(quorate(2, 3), true);
  assertEquals(quorate(2, 4), false);
  assertEquals(quorate(3, 4), true);
  assertEquals(quorate(1, 1), true);
  assertEquals(quorate(0, 0), false);
});

Deno.test("in a two-node cluster, the surviving node has quorum with one of two votes", () => {
  assertEquals(hasQuorum({ here: 1, of: 2, survivor: true }), true);
});

Deno.test("the two-node quorum rules apply only if the cluster has two nodes with one vote each and no arbiter", () => {
  assertEquals(isTwoNodeCluster(configWithVotes([1, 1])), true);
  assertEquals(isTwoNodeCluster(configWithVotes([1, 1], true)), false);
  assertEquals(isTwoNodeCluster(configWithVotes([2, 1])), false);
  assertEquals(isTwoNodeCluster(configWithVotes([2, 0])), false);
  assertEquals(isTwoNodeCluster(configWithVotes([1, 1, 0])), false);
  assertEquals(isTwoNodeCluster(configWithVotes([1])), false);
});

Deno.test("the arbiter adds one vote to the total", () => {
  assertEquals(totalVotesOf(configWithVotes([1, 1])), 2);
  assertEquals(totalVotesOf(configWithVotes([1, 1], true)), 3);
  assertEquals(totalVotesOf(configWithVotes([3, 0, 2])), 5);
});
