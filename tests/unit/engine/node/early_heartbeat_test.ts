/**
 * The daemon sends one early heartbeat before its engine has started. The engine must continue with
 * the same generation.
 */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import { asInstant, instantAfter, type NodeName } from "../../../../src/model/mod.ts";
import { Node } from "../../../../src/engine/node/mod.ts";
import { MessageCodec, verifyAndParseDatagram } from "../../../../src/engine/wire/mod.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { randomForGeneration, TEST_KEYS, TEST_LINK } from "../../../sim/cluster/daemon.ts";
import { CURRENT_RELEASE } from "../../../sim/cluster/cluster.ts";
import { STRICT_GUARD } from "../../../sim/cluster/daemon.ts";

const CONFIG = clusterConfig({ nodes: 2, groups: ["web: vip"] });
const [N1, N2] = CONFIG.nodes.map(({ name }) => name) as [NodeName, NodeName];
const EARLY_HEARTBEAT_AT = asInstant(1000);
const NOW = instantAfter(EARLY_HEARTBEAT_AT, 120);
const GENERATION = 8;

/**
 * Starts n1's engine as if the daemon had already sent one heartbeat at startup. Then delivers a
 * heartbeat from n2, which acknowledges the datagram that n1 sent with sequence number `seq`.
 */
function afterEchoOf(seq: number) {
  const node = new Node({
    text: "",
    config: CONFIG,
    number: 0,
    next: null,
    release: CURRENT_RELEASE,
    self: N1,
    generation: GENERATION,
    keys: TEST_KEYS,
    earlyHeartbeatAt: EARLY_HEARTBEAT_AT,
    saved: null,
    lease: null,
    boot: "boot",
    agents: new Map(),
    guard: STRICT_GUARD,
    processors: 2,
    random: randomForGeneration(N1, GENERATION),
    now: NOW,
    wall: NOW,
  });
  const first = node.step({ kind: "wake" }, NOW);
  const echoes = [{
    node: N1,
    generation: GENERATION,
    seq,
    alive: true,
    direct: true,
    twins: false,
  }];
  const [bytes] =
    new MessageCodec(CONFIG.name, N2, 5, TEST_KEYS, new Set([N1]), CURRENT_RELEASE).write({
      to: null,
      at: Number(NOW),
      message: {
        kind: "keepalive",
        phase: "ready",
        epoch: null,
        coordinator: null,
        highest: 0,
        leads: null,
        configDigest: "same",
        report: 0,
        hears: echoes,
        listening: 60_000,
        succeeds: null,
        isolated: false,
        lent: null,
        terms: null,
        keys: null,
        release: CURRENT_RELEASE,
      },
    }) ?? [];
  assert(bytes !== undefined);
  const then = node.step({ kind: "datagram", link: TEST_LINK, bytes }, instantAfter(NOW, 5));
  const sent = [...first, ...then].flatMap((effect) => {
    const opened = effect.kind === "send"
      ? verifyAndParseDatagram(effect.datagram, CONFIG.name, TEST_KEYS)
      : null;
    return opened?.ok ? [opened.value] : [];
  });
  return {
    node,
    sent,
    events: then.flatMap((each) => each.kind === "report" ? [each.event.kind] : []),
  };
}

Deno.test("the engine continues the generation and sequence numbers of the heartbeat that the daemon sent at startup", () => {
  const { sent } = afterEchoOf(1);
  assertEquals(sent.map(({ seq }) => seq), sent.map((_, index) => index + 2));
  assertEquals(new Set(sent.map(({ generation }) => generation)), new Set([GENERATION]));
});

Deno.test("if a peer acknowledges the daemon's first heartbeat after startup, the peer counts as alive", () => {
  const { node, events } = afterEchoOf(1);
  assert(events.includes("peerAlive"), events.join());
  assert(!events.includes("putBack"));
  assertEquals(node.snapshot(instantAfter(NOW, 5)).generation, GENERATION);
});

Deno.test("a peer does not count as alive if it acknowledges a datagram that this node never sent", () => {
  assert(!afterEchoOf(100).events.includes("peerAlive"));
});
