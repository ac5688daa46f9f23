/** Past bugs in membership, elections, messaging and daemon restarts. */
import type { Regression } from "./regression.ts";

export const NODE_REGRESSIONS: readonly Regression[] = [
  {
    bug: "a restarted daemon missed a start that was still in progress",
    file: "src/daemon/agent/leftovers.ts",
    guards: [["this.#read(resource);", "null;"]],
    test: ["tests/unit/daemon/leftovers_test.ts", "that its predecessor left running"],
  },
  {
    bug: "a node that rejected the committed revision started a resource from its old file",
    file: "src/engine/node/node_states.ts",
    guards: [["parts.transactions.installationOn(name)", "null"]],
    test: ["tests/unit/engine/node/outdated_member_test.ts", "revision starts no resource"],
  },
  {
    bug: "a node became DC although only another node had the report of a peer that cannot receive",
    file: "src/engine/coordinator/election.ts",
    guards: [["other.reachablePeerCount - one.reachablePeerCount ||", ""]],
    test: [
      "tests/unit/engine/coordinator/election_test.ts",
      "the node that reaches more peers becomes DC",
    ],
  },
  {
    bug: "two nodes connected only by relays claimed higher epochs endlessly",
    file: "src/engine/coordinator/election.ts",
    guards: [["followerOfLaterClaim !== undefined", "false"]],
    test: [
      "tests/unit/engine/coordinator/election_test.ts",
      "if a peer already follows a newer DC",
    ],
  },
  {
    bug: "a node that reaches the arbiter waited for a peer that does not",
    file: "src/engine/coordinator/leadership.ts",
    guards: [['result.because.kind === "awaitsClaim"', "false"]],
    test: ["tests/unit/engine/node/arbiter_need_test.ts", "only one survivor reaches the arbiter"],
  },
  {
    bug: "a returned node counted as off because the member that saw it had just started",
    file: "src/engine/membership/absences.ts",
    guards: [["heartbeat.listening >= this.membership.deadtime &&\n        (", "("]],
    test: ["tests/unit/engine/membership/absences_test.ts", "confirms a shutdown"],
  },
  {
    bug: "a returning node was fenced again before most peers had its heartbeats",
    file: "src/engine/membership/absences.ts",
    guards: [["known > 0 && latest > known", "false"]],
    test: ["tests/unit/engine/membership/absences_test.ts", "has just seen it return"],
  },
  {
    bug: "a suspended member timed out its peers by its own clock",
    file: "src/engine/membership/absences.ts",
    guards: [[
      "heartbeat.listening >= this.membership.deadtime &&\n      liveEchoFor",
      "liveEchoFor",
    ]],
    test: ["tests/unit/engine/membership/absences_test.ts", "confirms an absence"],
  },
  {
    bug: "a node could not rejoin after a snapshot rollback",
    file: "src/engine/membership/identity_check.ts",
    guards: [[" || each.seq > this.#sent.last", ""]],
    test: [
      "tests/unit/engine/membership/identity_check_test.ts",
      "a message that this node never sent",
    ],
  },
  {
    bug: "a node that started later did not know the resources of a peer that cannot receive",
    file: "src/engine/membership/identity_check.ts",
    guards: [["doesThirdNodeRuleOutReplay(received, peers, maxAge, now)", "false"]],
    test: [
      "tests/unit/engine/membership/identity_check_test.ts",
      "if a third node confirms that a peer is alive",
    ],
  },
  {
    bug: "a restarted daemon accepted a replayed final heartbeat",
    file: "src/engine/membership/identity_check.ts",
    guards: [["if (!isCurrent) return NOT_YET;", ""]],
    test: [
      "tests/unit/engine/membership/identity_check_test.ts",
      "accepts a restarted peer only if",
    ],
  },
  {
    bug: "two nodes never reconnected after successive snapshot rollbacks",
    file: "src/engine/membership/identity_check.ts",
    guards: [["this.detectRollback(message);", ""]],
    test: ["tests/unit/engine/membership/identity_check_test.ts", "even from an unverified peer"],
  },
  {
    bug: "a daemon that restarted in a partition did not know how long it had been isolated",
    file: "src/engine/membership/majority.ts",
    guards: [["this.#inherited?.peers[name] ?? this.#startedAt;", "NEVER;"]],
    test: ["tests/unit/engine/membership/membership_test.ts", "inherits the remaining lease time"],
  },
  {
    bug: "a node kept running on the votes of unreachable members",
    file: "src/engine/membership/majority.ts",
    guards: [["until: endOf(name, peer),", "until: NEVER,"]],
    test: [
      "tests/unit/engine/membership/quorum_lease_test.ts",
      "needs acknowledgements from two peers",
    ],
  },
  {
    bug:
      "a node that receives from only one peer got no orders, so its failed resource stayed down",
    file: "src/engine/node/messaging/inbox.ts",
    guards: [[
      "senderReceivesDirectlyFrom(this.#lastHeartbeatOf(to), this.self)",
      "this.membership.receivesDirectlyFrom(to, now)",
    ]],
    test: ["tests/unit/engine/node/one_way_links_test.ts", "still gets its orders"],
  },
  {
    bug: "the resources of a node that cannot reach the DC stayed unknown",
    file: "src/engine/node/messaging/inbox.ts",
    guards: [["!first || hops >= MAX_HOPS", "true"]],
    test: [
      "tests/sim/long/node/broken_links_test.ts",
      "even if it has no direct link to the DC",
    ],
  },
  {
    bug: "a cloned host learned too late that its name was in use",
    file: "src/engine/node/messaging/outbox.ts",
    guards: [[" && this.membership.identity.unverifiedEchoes().length === 0", ""]],
    test: ["tests/unit/engine/node/same_name_test.ts", "nodes send only full heartbeats"],
  },
  {
    bug: "the cluster waited forever for a node that cannot receive",
    file: "src/engine/node/messaging/outbox.ts",
    guards: [["this.#beats < REPEAT_AFTER", "true"]],
    test: ["tests/unit/engine/node/one_way_links_test.ts", "repeats a lost report"],
  },
  {
    bug: "a node that had shut down counted as off although a member had seen it return",
    file: "src/engine/node/stop_evidence.ts",
    guards: [["isTimedOut || facts.isShutdownFinal", "true"]],
    test: [
      "tests/sim/long/node/split_brain_prevention_test.ts",
      "shuts down and restarts during a network partition",
    ],
  },
  {
    bug: "a returning witness was asked for its resource state",
    file: "src/engine/node/stop_evidence.ts",
    guards: [['isWitness ? "neverEligible" : null', "null"]],
    test: ["tests/unit/engine/node/one_way_links_test.ts", "a returning witness"],
  },
  {
    bug: "the DC trusted a report that was made under another DC",
    file: "src/engine/node/peer_facts.ts",
    guards: [[" && isInThisEpoch(followed, sources)", ""]],
    test: ["tests/unit/engine/node/one_way_links_test.ts", "made under the previous DC"],
  },
  {
    bug: "the DC trusted the report of a node that follows another DC",
    file: "src/engine/node/peer_facts.ts",
    guards: [["keepalive.coordinator === null && followed === null", "true"]],
    test: ["tests/unit/engine/node/one_way_links_test.ts", "follows another DC"],
  },
  {
    bug: "a node kept the arbiter's vote although it could not use it",
    file: "src/engine/node/safeguards/arbiter_need.ts",
    guards: [[" || !this.#isVoteUseful(now)", ""]],
    test: ["tests/unit/engine/node/one_way_links_test.ts", "once it cannot make a majority"],
  },
  {
    bug: "heartbeats from a peer that cannot receive prevented a request to the arbiter",
    file: "src/engine/node/safeguards/arbiter_need.ts",
    guards: [[" || this.#hasStoppedReceiving(name, now)", ""]],
    test: ["tests/unit/engine/node/one_way_links_test.ts", "if its peer can only send"],
  },
  {
    bug: "the first request to a new arbiter was scheduled in the past",
    file: "src/engine/node/safeguards/safeguards.ts",
    guards: [["this.#emit(...this.#arbiter.tick(now));", ""]],
    test: ["tests/sim/long/node/config_change_test.ts", "add an arbiter"],
  },
  {
    bug: "a new witness's resources started elsewhere before they had stopped",
    file: "src/engine/reconfiguration/config_agreement.ts",
    guards: [["obstacleToWitness(node, agreement);", "null;"]],
    test: ["tests/sim/long/node/config_change_test.ts", "becomes a witness only after"],
  },
  {
    bug: "abbreviated heartbeats after a peer's replay check granted no lease",
    file: "src/engine/wire/message_codec.ts",
    guards: [["isCandidate ? candidate.whole : null", "null"]],
    test: [
      "tests/unit/engine/wire/short_heartbeat_test.ts",
      "from a sender that it does not trust yet",
    ],
  },
  {
    bug: "nodes whose heartbeats need two datagrams never connected after a cold start",
    file: "src/engine/wire/message_codec.ts",
    guards: [["parts > UNVERIFIED_PARTS_LIMIT", "parts > 1"]],
    test: [
      "tests/unit/engine/wire/message_codec_test.ts",
      "flags a peer's datagrams as possible replays",
    ],
  },
  {
    bug: "the DC moved a service that had been repaired during maintenance",
    file: "src/engine/node/resources/manual_control.ts",
    guards: [["resources[id]?.provisional && !isPaused(id)", "false"]],
    test: ["tests/unit/engine/node/maintenance_failures_test.ts", "a start that fails after"],
  },
];
