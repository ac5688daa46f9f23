/** Tests each branch of the DC election. */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import fc from "fast-check";
import { type DcElectionInput, electCoordinator } from "../../../../src/engine/coordinator/mod.ts";
import {
  asNodeName,
  type Epoch,
  formatReasonClause,
  type NodeName,
} from "../../../../src/model/mod.ts";
import type { FullHeartbeatMessage } from "../../../../src/engine/wire/mod.ts";
import { nodes } from "../../../support/cluster_config.ts";
import { keepalive } from "../membership/membership_cluster.ts";

const [N1, N2, N3] = nodes(3) as [NodeName, NodeName, NodeName];

const epoch = (counter: number, node = N2, generation = 1): Epoch => ({
  counter,
  node,
  generation,
});

/**
 * The election input of n1 in a three-node cluster. n1 has finished starting, has no reachable
 * peers, and has never followed a DC.
 */
const ALONE: DcElectionInput = {
  self: N1,
  generation: 5,
  phase: "ready",
  accepted: null,
  highest: 0,
  leading: false,
  able: true,
  order: [N1, N2, N3],
  hasVote: false,
  hasAllReports: true,
  lacksRevision: false,
  reachablePeerCount: 0,
  peers: [],
};

const peer = (name: NodeName, fields: Partial<FullHeartbeatMessage> = {}) => ({
  name,
  keepalive: { ...keepalive([]), ...fields },
});

const echoOf = (node: NodeName) => ({
  node,
  generation: 1,
  seq: 1,
  alive: true,
  direct: true,
  twins: false,
});

const leads = (at: Epoch): Partial<FullHeartbeatMessage> => ({
  epoch: at,
  coordinator: at.node,
  highest: at.counter,
  leads: { members: [at.node], quorum: true },
});

const decided = (changes: Partial<DcElectionInput>) => {
  const result = electCoordinator({ ...ALONE, ...changes });
  switch (result.kind) {
    case "lead":
      return "lead";
    case "claim":
      return `claim ${result.epoch.counter}`;
    case "follow":
      return `follow ${result.node} in ${result.epoch.counter}`;
    case "apart":
      return `apart: ${formatReasonClause(result.because)}`;
  }
};

Deno.test("a node that becomes DC chooses an epoch number higher than any that it or its peers have seen", () => {
  assertEquals(electCoordinator({ ...ALONE, highest: 7 }), {
    kind: "claim",
    epoch: { counter: 8, node: N1, generation: 5 },
  });
  assertEquals(decided({ highest: 2, peers: [peer(N2, { highest: 9 })] }), "claim 10");
});

Deno.test("the node with the arbiter's vote becomes DC in preference to the first configured node", () => {
  const voter = peer(N2, { lent: 500 });
  assertEquals(electCoordinator({ ...ALONE, peers: [voter] }), {
    kind: "apart",
    because: { kind: "awaitsClaim", node: N2 },
  });
  assertEquals(decided({ self: N3, hasVote: true, peers: [peer(N1), peer(N2)] }), "claim 1");
  assertEquals(decided({ hasVote: true, peers: [voter] }), "claim 1");
});

Deno.test("if the current DC has no quorum, the node that has the arbiter's vote becomes DC", () => {
  const without = { ...leads(epoch(3)), leads: { members: [N2], quorum: false } };
  const peers = [peer(N2, without)];
  assertEquals(decided({ hasVote: true, peers }), "claim 4");
  assertEquals(decided({ hasVote: false, peers }), "follow n2 in 3");
  assertEquals(decided({ hasVote: true, able: false, peers }), "follow n2 in 3");
  assertEquals(decided({ hasVote: true, peers: [peer(N2, leads(epoch(3)))] }), "follow n2 in 3");
});

Deno.test("a node accepts a peer that announces itself as DC, even while the node's own daemon is starting", () => {
  assertEquals(decided({ peers: [peer(N2, leads(epoch(3)))] }), "follow n2 in 3");
  assertEquals(
    decided({ phase: "starting", peers: [peer(N2, leads(epoch(3)))] }),
    "follow n2 in 3",
  );
});

Deno.test("a node follows the DC with the highest epoch, and breaks a tie in favour of the later generation", () => {
  const peers = [peer(N2, leads(epoch(3))), peer(N3, leads(epoch(4, N3)))];
  assertEquals(decided({ peers }), "follow n3 in 4");
  const tied = [peer(N2, leads(epoch(3, N2, 2))), peer(N3, leads(epoch(3, N3, 1)))];
  assertEquals(decided({ peers: tied }), "follow n2 in 3");
});

Deno.test("a node follows a DC only if that DC's epoch is not older than the node's last accepted epoch", () => {
  const peers = [peer(N2, leads(epoch(3)))];
  assertEquals(decided({ accepted: epoch(3), peers }), "follow n2 in 3");
  assertEquals(
    decided({ accepted: epoch(4, N3), highest: 4, peers }),
    "apart: this node is waiting for n2 to start a new epoch",
  );
});

Deno.test("a node remains DC until a peer announces that it is DC in a higher epoch", () => {
  const view = { leading: true, accepted: epoch(3, N1, 5), highest: 3 };
  assertEquals(decided(view), "lead");
  assertEquals(decided({ ...view, peers: [peer(N2, { highest: 3 })] }), "lead");
  assertEquals(decided({ ...view, peers: [peer(N2, leads(epoch(2)))] }), "lead");
  assertEquals(decided({ ...view, peers: [peer(N2, leads(epoch(4)))] }), "follow n2 in 4");
});

Deno.test("if a peer has seen a later epoch than the DC's current epoch, the DC starts a new epoch", () => {
  const view = { leading: true, accepted: epoch(3, N1, 5), highest: 6 };
  assertEquals(decided({ ...view, peers: [peer(N2, { highest: 6 })] }), "claim 7");
  const accepted = peer(N2, { epoch: epoch(3, N3, 9), highest: 3 });
  assertEquals(decided({ ...view, highest: 3, peers: [accepted] }), "claim 4");
});

Deno.test("if there is no DC, the first configured node that is not shutting down becomes DC", () => {
  assertEquals(decided({ peers: [peer(N2), peer(N3)] }), "claim 1");
  assertEquals(
    decided({ order: [N2, N1, N3], peers: [peer(N2)] }),
    "apart: this node is waiting for n2 to become DC",
  );
  const leaving = peer(N2, { phase: "leaving" });
  assertEquals(decided({ order: [N2, N1, N3], peers: [leaving] }), "claim 1");
});

Deno.test("the node that reaches more peers becomes DC in preference to the first configured node", () => {
  const peers = [peer(N2, { hears: [echoOf(N3)] })];
  assertEquals(decided({ peers }), "apart: this node is waiting for n2 to become DC");
  assertEquals(decided({ reachablePeerCount: 1, peers }), "claim 1");
});

Deno.test("a peer that is not yet in the configuration cannot become DC, even if it reaches the most nodes", () => {
  const added = peer(asNodeName("n9"), { hears: [echoOf(N1), echoOf(N2)] });
  assertEquals(
    decided({ reachablePeerCount: 1, peers: [added, peer(N2, { hears: [echoOf(N1)] })] }),
    "claim 1",
  );
});

Deno.test("if a peer already follows a newer DC, the old DC waits for that DC instead of starting a new epoch", () => {
  const follower = peer(N3, { epoch: epoch(4), coordinator: N2, highest: 4 });
  const view = {
    leading: true,
    accepted: epoch(3, N1, 5),
    highest: 3,
    peers: [peer(N2), follower],
  };
  assertEquals(decided(view), "apart: this node is waiting for n2 to become DC");
});

Deno.test("a node that is shutting down becomes DC only if no peer can become DC", () => {
  assertEquals(
    decided({ phase: "leaving", peers: [peer(N2)] }),
    "apart: this node is waiting for n2 to become DC",
  );
  assertEquals(decided({ phase: "leaving", peers: [peer(N2, { phase: "starting" })] }), "claim 1");
});

Deno.test("a node does not become DC while its daemon is starting or while it must stop all its resources", () => {
  assertEquals(decided({ phase: "starting" }), "apart: this node is waiting for its peers");
  assertEquals(decided({ phase: "releasing" }), "apart: this node must stop its resources first");
});

Deno.test("a node does not try to become DC while its peer follows a DC that the node cannot reach", () => {
  assertEquals(
    decided({ peers: [peer(N2, { coordinator: N3, epoch: epoch(3, N3) })] }),
    "apart: n2 uses n3 as its DC, which this node cannot reach",
  );
});

Deno.test("connected nodes converge on one DC from any initial state", async () => {
  const start = fc.record({
    highest: fc.nat({ max: 5 }),
    claims: fc.boolean(),
    generation: fc.integer({ min: 1, max: 3 }),
  });
  await fc.assert(fc.property(fc.array(start, { minLength: 2, maxLength: 5 }), (starts) => {
    const names = nodes(starts.length);
    type ElectionState = Pick<DcElectionInput, "accepted" | "highest" | "leading"> & {
      coordinator: NodeName | null;
    };
    const states: ElectionState[] = starts.map(({ highest, claims, generation }, index) => ({
      highest,
      leading: claims,
      accepted: claims ? epoch(highest, names[index], generation) : null,
      coordinator: claims ? names[index]! : null,
    }));
    for (let round = 0; round < 12; round += 1) {
      for (const [index, state] of states.entries()) {
        const peers = states.flatMap((other, at) =>
          at === index ? [] : [peer(names[at]!, {
            epoch: other.accepted,
            highest: other.highest,
            coordinator: other.coordinator,
            leads: other.leading ? { members: [], quorum: true } : null,
          })]
        );
        const highest = Math.max(state.highest, ...peers.map(({ keepalive }) => keepalive.highest));
        const { generation } = starts[index]!;
        const result = electCoordinator({
          ...ALONE,
          ...state,
          highest,
          self: names[index]!,
          generation,
          order: names,
          peers,
        });
        const accepted = result.kind === "claim" || result.kind === "follow"
          ? result.epoch
          : state.accepted;
        states[index] = {
          accepted,
          highest: Math.max(highest, accepted?.counter ?? 0),
          leading: result.kind === "claim" || result.kind === "lead",
          coordinator: result.kind === "follow"
            ? result.node
            : result.kind === "apart"
            ? null
            : names[index]!,
        };
      }
    }
    assertEquals(states.filter(({ leading }) => leading).length, 1, JSON.stringify(states));
    assert(states.every(({ coordinator }) => coordinator === states[0]?.coordinator));
    assertEquals(new Set(states.map(({ accepted }) => JSON.stringify(accepted))).size, 1);
  }));
});

Deno.test("a node claims no epoch unless a majority could follow it", () => {
  const kinds = [true, false].map((able) => electCoordinator({ ...ALONE, able }).kind);
  assertEquals(kinds, ["claim", "unable"]);
});
