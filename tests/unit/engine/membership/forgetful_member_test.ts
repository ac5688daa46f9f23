/**
 * Tests that the DC does not take over too early if a member has forgotten the leases that it
 * granted.
 *
 * The scenario has three nodes, whose clock rates are all within 5% of real time:
 * - The member has a fast clock. By that clock it is suspended for a whole lease, so it discards
 *   its state.
 * - The DC measures a shorter suspend, so it does not notice that the member has lost its state.
 * - The active node has a slow clock. Its last lease from the member therefore outlasts the
 *   suspend.
 */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import type { NodeName } from "../../../../src/model/mod.ts";
import { SkewedCluster } from "./skewed_cluster.ts";
import { configWithVotes } from "./voters.ts";

/**
 * Simulates a cluster in which n1 is the DC, n2 runs resources and n3 is suspended. Returns the
 * takeovers that could cause a split brain. Deadtime is 2 s, and a lease lasts 1.5 s.
 */
function play(rate: number, sleeps: number, cutBefore: number, offset: number): readonly string[] {
  const rates = [rate, 0.95, 1.05];
  const cluster = new SkewedCluster({
    config: configWithVotes([1, 1, 1]),
    rates,
    seed: 1,
    slowest: 5,
    loss: 0,
  });
  const [n1, n2, n3] = cluster.names as [NodeName, NodeName, NodeName];
  const found: string[] = [];
  cluster.run(4000 + offset);
  cluster.begin();
  // The link between n1 and n2 fails, while n3 still reaches both.
  cluster.cut(n2, n1);
  cluster.cut(n1, n2);
  cluster.run(cutBefore);
  cluster.sleep(n3, sleeps);
  cluster.cut(n2, n3);
  cluster.cut(n3, n2);
  cluster.run(
    4000,
    () => found.push(...cluster.takeovers((absences, name) => absences.isLeaseExpired(name))),
  );
  return found;
}

for (const rate of [0.95, 1.05]) {
  Deno.test(`if a node loses its lease records during a suspend, the DC still does not take over too early (DC clock rate ${rate})`, () => {
    for (let sleeps = 1400; sleeps <= 1600; sleeps += 20) {
      for (const cutBefore of [400, 1200, 3000]) {
        for (const offset of [0, 100]) {
          assertEquals(
            play(rate, sleeps, cutBefore, offset),
            [],
            `${sleeps} ${cutBefore} ${offset}`,
          );
        }
      }
    }
  });
}
