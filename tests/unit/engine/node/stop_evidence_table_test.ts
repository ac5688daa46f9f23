/** Checks "Stop evidence" and "Two nodes" of src/engine/safety.md for every combination. */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import {
  type Contact,
  type PeerFacts,
  stopEvidenceOf,
  type Verdict,
} from "../../../../src/engine/node/stop_evidence.ts";
import {
  type ClusterConfig,
  DEFAULT_FENCING_CONFIG,
  GENERATION_END_REASON_SCHEMA,
  type ResourceId,
  type ResourceStopEvidence,
  type SafetyPolicy,
  safetyPolicyOf,
} from "../../../../src/model/mod.ts";
import { combinations } from "../../../support/combinations.ts";
import { configWithVotes } from "../membership/voters.ts";

const BOTH = [false, true];

const PRESENCE: Record<Contact, "reachable" | "unseen" | "lost"> = {
  reporting: "reachable",
  alive: "reachable",
  awaited: "unseen",
  unexpected: "unseen",
  unheard: "unseen",
  silent: "lost",
  left: "lost",
  leftReportDue: "lost",
  leftReportLost: "lost",
};

interface Cluster {
  readonly nodes: number;
  readonly noQuorum: ClusterConfig["noQuorum"];
  readonly fences: boolean;
  readonly startup: boolean;
}

type Case = Cluster & PeerFacts & { readonly verdict: Verdict };

function policyOf({ nodes, noQuorum, fences, startup }: Cluster): SafetyPolicy {
  // The policy only counts the devices.
  const devices = [{} as ClusterConfig["fencing"]["devices"][number]];
  const fencing = { ...DEFAULT_FENCING_CONFIG, devices, enabled: fences, startup };
  return safetyPolicyOf(configWithVotes(Array(nodes).fill(1), false, { noQuorum, fencing }));
}

const FACTS = combinations<PeerFacts>({
  contact: Object.keys(PRESENCE) as Contact[],
  isWitness: BOTH,
  ending: [null, ...GENERATION_END_REASON_SCHEMA.options],
  isAbsent: BOTH,
  isShutdownFinal: BOTH,
  hasReturned: BOTH,
  failedStop: [null, "web" as ResourceId],
  answersPing: BOTH,
  isReset: BOTH,
});

const CASES = combinations<Cluster>({
  nodes: [2, 3],
  noQuorum: ["stop", "demote", "fence", "freeze", "ignore"],
  fences: BOTH,
  startup: BOTH,
}).flatMap((cluster): Case[] => {
  const policy = policyOf(cluster);
  return FACTS.map((facts) => ({ ...facts, ...cluster, verdict: stopEvidenceOf(facts, policy) }));
});

function rule(name: string, given: (c: Case) => boolean, holds: (c: Case) => boolean): void {
  Deno.test(name, () => {
    const cases = CASES.filter(given);
    assert(cases.length > 0, "no case reaches the rule");
    assertEquals(cases.find((c) => !holds(c)), undefined);
  });
}

const isOff = (c: Case): boolean => c.ending === "fenced" || c.ending === "off";
const keepsRunning = (c: Case): boolean => c.noQuorum === "ignore" || c.noQuorum === "freeze";
const isTimedOut = (c: Case): boolean => c.isAbsent || (c.noQuorum === "ignore" && !c.hasReturned);
const isLostAgain = (c: Case): boolean =>
  c.contact === "left" && c.hasReturned && c.isAbsent && !c.isShutdownFinal;
const isMissing = (c: Case): boolean =>
  isLostAgain(c) ||
  ["unexpected", "unheard", "silent", "leftReportLost"].includes(c.contact);
const needsFencing = (c: Case): boolean =>
  c.fences && (c.startup || PRESENCE[c.contact] === "lost");
const hasShutDown = (c: Case): boolean =>
  c.contact === "left" && !isLostAgain(c) && (c.isShutdownFinal || c.isAbsent || keepsRunning(c));
const mayTimeOut = (c: Case): boolean => isMissing(c) && isTimedOut(c) && !needsFencing(c);

/** The condition of each kind of evidence. */
const TABLE: Record<ResourceStopEvidence, (c: Case) => boolean> = {
  reported: (c) =>
    c.contact === "reporting" || (hasShutDown(c) && (c.failedStop === null || !c.fences)) ||
    (c.ending === "left" && (isMissing(c) || c.contact === "awaited")),
  fenced: isOff,
  leaseExpired: (c) => mayTimeOut(c) && c.isAbsent && c.nodes > 2 && !keepsRunning(c),
  neverEligible: (c) => c.isWitness || (c.ending === "added" && PRESENCE[c.contact] === "unseen"),
  assumed: (c) => mayTimeOut(c) && (c.nodes === 2 || keepsRunning(c)),
};

for (const [evidence, condition] of Object.entries(TABLE)) {
  rule(`${evidence} requires its condition`, (c) => c.verdict.evidence === evidence, condition);
  rule(
    `the condition of ${evidence} gives evidence`,
    condition,
    (c) => c.verdict.evidence !== null,
  );
}

rule("fencing outranks all other evidence", isOff, (c) => c.verdict.evidence === "fenced");

rule(
  "a peer without evidence is unclean if and only if it has timed out or shut down",
  (c) => c.verdict.evidence === null,
  (c) => (c.verdict.kind === "unclean") === (hasShutDown(c) || (isMissing(c) && isTimedOut(c))),
);

rule(
  "fencing is not announced for a peer that is shutting down",
  ({ verdict }) => verdict.kind === "silent" && verdict.isFencingDue,
  (c) => needsFencing(c) && !c.contact.startsWith("left"),
);

rule(
  "no evidence covers an exemption, unless the peer can never have run a resource",
  ({ verdict }) => verdict.kind === "gone" && verdict.except === "none",
  (c) => c.verdict.evidence === "neverEligible",
);

rule(
  "a final report does not cover the resources that it shows running",
  (c) => hasShutDown(c) && c.verdict.evidence === "reported",
  ({ verdict }) => verdict.kind === "gone" && verdict.except === "leftRunning",
);

rule(
  "a ping reply refutes an assumption, but no proof",
  (c) => c.verdict.kind === "gone",
  ({ verdict, answersPing }) =>
    (verdict.kind === "gone" && verdict.except === "all") ===
    (answersPing && verdict.evidence === "assumed"),
);

rule(
  "a timeout covers every resource only after a reset, or if the file trusts an unseen peer",
  (c) => c.verdict.evidence === "assumed" || c.verdict.evidence === "leaseExpired",
  ({ verdict, ...c }) =>
    verdict.kind === "gone" && (verdict.except === "all" ||
      verdict.except ===
        (c.isReset || (!c.startup && PRESENCE[c.contact] === "unseen") ? "exempt" : "unproven")),
);

Deno.test("two nodes hold a takeover back, unless fencing or no_quorum decides instead", () => {
  const holds = (more: Partial<Cluster>): readonly boolean[] => {
    const policy = policyOf({ nodes: 2, noQuorum: "stop", fences: false, startup: true, ...more });
    return [policy.hasTakeoverHold, policy.hasAddressHold];
  };
  assertEquals(holds({}), [true, true]);
  assertEquals(holds({ fences: true, startup: false }), [true, false]);
  assertEquals(holds({ noQuorum: "freeze" }), [true, false]);
  assertEquals(holds({ fences: true }), [false, false]);
  assertEquals(holds({ noQuorum: "ignore" }), [false, false]);
  assertEquals(holds({ nodes: 3 }), [false, false]);
});
