/**
 * Status fixtures for a cluster that uses every protection against split brain. It has a node with
 * two votes, a witness, fencing, an arbiter, watchdogs and ping nodes.
 */
import { asPingNodeName } from "../../../../src/model/mod.ts";
import type { ArbiterLeaseStatus, FencingView, NodeView } from "../../../../src/engine/node/mod.ts";
import { localNodeView, n3, peerView, statusDocumentOf } from "./documents.ts";
import { FENCING } from "./fencing.ts";

export const ARBITER: ArbiterLeaseStatus = {
  kind: "etcd",
  key: "/hb/shop",
  held: true,
  leaseFor: 6200,
  holder: localNodeView().name,
  problem: null,
};

const armed = { armed: true, timeout: 10_000, problem: null };
const reached = { [asPingNodeName("gateway")]: true, [asPingNodeName("dns")]: true };
const all = { watchdog: armed, pings: reached };

const nodes: readonly NodeView[] = [
  localNodeView({ votes: 2, ...all }),
  peerView(all),
  peerView({ name: n3, witness: true, ...all }),
];

const devices = FENCING.devices.map((device) => ({
  ...device,
  on: device.on.map(({ node }) => ({ node, state: "works" as const, why: "" })),
}));

const fencing: FencingView = { enabled: true, devices, history: [], pending: [] };
const quorum = { held: true, votes: 5, of: 5, waitsFor: [] };

/** The status of a cluster in which all protections against split brain work. */
export const STATUS_WITH_HEALTHY_SAFEGUARDS = statusDocumentOf({
  nodes,
  fencing,
  quorum,
  arbiter: { ...ARBITER, held: false, leaseFor: null, holder: null },
});

/** n2 is being fenced, and the witness has no watchdog and cannot reach the gateway. */
export const STATUS_WITH_FAILING_SAFEGUARDS = statusDocumentOf({
  quorum: { ...quorum, votes: 4 },
  arbiter: ARBITER,
  fencing: FENCING,
  nodes: [
    localNodeView({ votes: 2, ...all }),
    peerView({
      ...all,
      standing: "unclean",
      because: "silent",
      heardAgo: 12_300,
      unclean: "it stopped sending heartbeats",
      links: [],
    }),
    peerView({
      name: n3,
      witness: true,
      watchdog: { armed: false, timeout: 0, problem: "there is no /dev/watchdog" },
      pings: { ...reached, [asPingNodeName("gateway")]: false },
    }),
  ],
});
