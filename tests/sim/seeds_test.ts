/** Regression tests that rerun every simulator seed that has found a bug. */
import { assertEquals } from "@std/assert";
import type { SimulatorLoad } from "./generate/config.ts";
import { simulateSeed } from "./run/simulate.ts";

/** Each entry has a seed, its simulator workload, and the bug that it found. */
const FOUND: readonly (readonly [number, SimulatorLoad, string])[] = [
  [1088550875, "groups", "a move was reverted while its stop was in progress"],
  [1497223947, "groups", "a node kept running on the votes of unreachable members"],
  [184055222, "groups", "a restarted daemon missed a start that was still in progress"],
  [184055227, "groups", "the DC trusted the report of a node that follows another DC"],
  [
    784416189,
    "groups",
    "a daemon that restarted in a partition did not know how long it had been isolated",
  ],
  [7, "mixture", "a pending notification blocked a promotion and was repeated forever"],
  [8, "mixture", "instances of unique clones were restarted forever"],
  [22, "mixture", "a clone's ordered = false let its group start in any order"],
  [759085475, "mixture", "two instances of a clone swapped nodes forever"],
  [759085488, "mixture", "a clone instance was stopped so that another could replace it"],
  [1484226799, "mixture", "instances of a cloned group shared a node without being counted"],
  [
    935575811,
    "mixture",
    "a start in progress was re-evaluated against state changes made after it began",
  ],
  [705, "mixture", "with on_fail = demote, a failed demotion was repeated forever"],
  [759085500, "mixture", "a live migration formed a cycle that overflowed the stack"],
  [
    1061655995,
    "mixture",
    "a clone's dependent restarted forever because one instance could not start",
  ],
  [
    1288495441,
    "mixture",
    "a cloned group started before all its probes, and got no notifications",
  ],
  [
    1663129988,
    "mixture",
    "an instance started beside one that the previous daemon had started",
  ],
  [1500336958, "mixture", "a resource that migrated to an unreachable node counted as running"],
  [2066231481, "world", "a migration deadlocked with a resource that waited for its capacity"],
  [
    1663129992,
    "mixture",
    "two resources displaced each other forever for lack of capacity",
  ],
  [594349974, "mixture", "a partly started group was less sticky than a fully started one"],
  [5053, "mixture", "a resource started before the state of its colocated group was known"],
  [
    1400000197,
    "harsh",
    "a resource started beside the remaining members of an anti-colocated group",
  ],
  [1600000055, "world", "a blocked failed instance was not counted on its node"],
  [350000195, "world", "a resource started before its colocated group could start"],
  [5022, "mixture", "an anti-colocated clone moved between nodes forever"],
  [1700000068, "mixture", "a group followed a clone whose placement never converged"],
  [
    2011360186,
    "world",
    "replanning a half-finished plan alternated promotion and demotion forever",
  ],
  [3200000249, "mixture", "a resource paused by a planning cycle was reported as moving"],
  [4000000243, "harsh", "instances were notified endlessly of a stop that on_fail forbids"],
  [
    4000000245,
    "world",
    "a node that may fence without quorum distrusted the result and fenced endlessly",
  ],
  [
    4100000003,
    "harsh",
    "instances restarted in turn forever because their own scores counted as changes",
  ],
  [
    3220000017,
    "world",
    "a stopped instance was counted because it had a pending notification",
  ],
  [
    3120000282,
    "world",
    "a killed daemon lost its unsaved state, so no instance was promoted",
  ],
  [
    2120001297,
    "harsh",
    "an identical instance was started forever in place of one that would be stopped again",
  ],
  [2120001035, "mixture", "the plan gave no reason why a colocated instance was waiting"],
  [
    2010000035,
    "harsh",
    "a resource whose dependencies the planner had paused stayed pending forever",
  ],
  [4000000256, "world", "a returning node was fenced again before most peers had its heartbeats"],
  [4500000400, "world", "a start waited for a notification that was never planned"],
  [2, "lasting", "two DCs answered each other endlessly"],
  [4, "lasting", "the cluster waited forever for a node that cannot receive"],
  [14, "lasting", "the cluster waited forever for the report of a node that cannot send"],
  [23, "lasting", "a node with the arbiter's vote waited for a peer that cannot receive from it"],
  [26, "lasting", "the resources of a node that follows another DC stayed unknown"],
  [36, "lasting", "the resources of a node that cannot reach the DC stayed unknown"],
  [
    2511000358,
    "lasting",
    "a node that receives from only one peer got no orders, so its failed resource stayed down",
  ],
  [2611000242, "lasting", "a returning witness was asked for its resource state"],
  [2611000280, "lasting", "a node that reaches the arbiter waited for a peer that does not"],
  [
    2622000191,
    "lasting",
    "heartbeats from a peer that cannot receive prevented a request to the arbiter",
  ],
  [
    2120001008,
    "lasting",
    "a node that started later did not know the resources of a peer that cannot receive",
  ],
  [
    2811000239,
    "lasting",
    "a node became DC although only another node had the report of a peer that cannot receive",
  ],
  [2811000246, "lasting", "two nodes connected only by relays claimed higher epochs endlessly"],
  [2711000161, "lasting", "a node kept the arbiter's vote although it could not use it"],
  [15, "replays", "a restarted daemon accepted a replayed final heartbeat"],
  [20, "replays", "a restarted daemon accepted a replayed final heartbeat"],
  [13, "astray", "a node that had shut down counted as off although a member had seen it return"],
  [18, "astray", "two nodes took over from a node that shut down under another DC"],
  [48, "astray", "two nodes took over from a node that shut down under another DC"],
  [75, "astray", "the DC trusted a report that was made under another DC"],
  [
    1084135465,
    "astray",
    "a returned node counted as off because the member that saw it had just started",
  ],
  [11, "wipes", "a restarted daemon released an arbiter vote that was still needed"],
  [33, "wipes", "a restarted daemon released an arbiter vote that was still needed"],
  [73, "sleeps", "a suspended member timed out its peers by its own clock"],
  [84, "sleeps", "a suspended member timed out its peers by its own clock"],
  [1, "reverts", "a node could not rejoin after a snapshot rollback"],
  [9, "reverts", "a node could not rejoin after a snapshot rollback"],
  [5000001, "reverts", "two nodes never reconnected after successive snapshot rollbacks"],
  [15, "changes", "a new witness's resources started elsewhere before they had stopped"],
  [41, "changes", "a new witness's resources started elsewhere before they had stopped"],
  [14, "changes", "the first request to a new arbiter was scheduled in the past"],
  [
    16,
    "many",
    "nodes whose heartbeats need two datagrams never connected after a cold start",
  ],
  [
    3300000153,
    "harsh",
    "a clone's only instance was started while the previous daemon's instance still ran",
  ],
  [3400001528, "twins", "a cloned host learned too late that its name was in use"],
  [
    3400001159,
    "world",
    "a report that waited for an action's result stayed overdue on an unreachable node",
  ],
  [
    3400000087,
    "mixture",
    "a clone instance started before the others were probed, so none was notified",
  ],
  [1838753085, "deaf", "a start order that an unreachable node had lost counted as a cycle"],
  [41, "outages", "an old start failure kept a standby from taking over an unhealthy service"],
  [
    1836571230,
    "restarts",
    "abbreviated heartbeats after a peer's replay check granted no lease",
  ],
];

for (const [seed, load, found] of FOUND) {
  Deno.test(`simulator: workload ${load} with seed ${seed} no longer shows the bug that ${found}`, () => {
    const { summary, violation } = simulateSeed(seed, load);
    assertEquals(violation, null, summary);
  });
}
