/** Tests protocol level negotiation between different hb versions. */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import fc from "fast-check";
import {
  asLinkName,
  type ClusterKeys,
  type NodeName,
  type SupportedProtocolLevels,
} from "../../../../src/model/mod.ts";
import {
  haveCommonProtocolLevel,
  ProtocolLevelNegotiation,
} from "../../../../src/engine/wire/levels.ts";
import { type DecodedPeerMessage, MessageCodec } from "../../../../src/engine/wire/mod.ts";
import { nodes } from "../../../support/cluster_config.ts";
import { messages } from "./arbitrary_message.ts";

const KEYS: ClusterKeys = [{ id: "k", secret: new Uint8Array(32).fill(1) }];
const LINK = asLinkName("bcast:eth0");
const NAMES = nodes(4);
const [N1, N2, N3] = NAMES as [NodeName, NodeName, NodeName];
const OLD: SupportedProtocolLevels = { lowest: 1, highest: 1 };
const NEW: SupportedProtocolLevels = { lowest: 1, highest: 2 };
const others = (self: NodeName) => new Set(NAMES.slice(0, 3).filter((name) => name !== self));

const anyLevels: fc.Arbitrary<SupportedProtocolLevels> = fc.tuple(
  fc.integer({ min: 1, max: 4 }),
  fc.nat({ max: 3 }),
)
  .map(([lowest, more]) => ({ lowest, highest: lowest + more }));

const [HEARTBEAT] = await fc.sample(messages.keepalive, { numRuns: 1 });

Deno.test("a node uses the highest protocol level that it and all its peers are known to support", async () => {
  const echoes = fc.array(fc.tuple(fc.constantFrom(...NAMES), anyLevels, fc.boolean()));
  await fc.assert(fc.property(anyLevels, echoes, (own, heartbeats) => {
    const peers = others(N1);
    const common = new ProtocolLevelNegotiation(own, peers);
    const last = new Map<NodeName, number>();
    for (const [from, levels, isVerified] of heartbeats) {
      common.note(from, levels, isVerified);
      if (isVerified) last.set(from, levels.highest);
      else if (last.has(from)) last.set(from, Math.min(last.get(from) ?? 0, levels.highest));
    }
    const known = [...peers].map((name) => last.get(name) ?? own.lowest);
    assertEquals(common.level, Math.max(own.lowest, Math.min(own.highest, ...known)));
  }));
});

Deno.test("haveCommonProtocolLevel is true only if two ranges of protocol levels overlap, in either argument order", async () => {
  await fc.assert(fc.property(anyLevels, anyLevels, (one, other) => {
    const shared = [1, 2, 3, 4, 5, 6, 7].some((level) =>
      [one, other].every(({ lowest, highest }) => lowest <= level && level <= highest)
    );
    assertEquals(
      [haveCommonProtocolLevel(one, other), haveCommonProtocolLevel(other, one)],
      [shared, shared],
    );
  }));
});

/**
 * A test cluster that consists of one `MessageCodec` per node. The codecs trust every sender
 * without a replay check.
 */
class CodecCluster {
  readonly #codecs = new Map<NodeName, MessageCodec>();

  constructor(levels: Readonly<Record<string, SupportedProtocolLevels>>) {
    for (const [name, own] of Object.entries(levels)) this.begin(name as NodeName, own, 1);
  }

  begin(name: NodeName, own: SupportedProtocolLevels, generation: number): void {
    const release = { version: null, ...own };
    this.#codecs.set(name, new MessageCodec("test", name, generation, KEYS, others(name), release));
    for (const [other, codec] of this.#codecs) {
      if (other === name) continue;
      this.of(name).admit(other, 1, codec.lastSeq);
    }
  }

  of(name: NodeName): MessageCodec {
    return this.#codecs.get(name) as MessageCodec;
  }

  get levels(): readonly number[] {
    return [...this.#codecs.values()].map(({ level }) => level);
  }

  /** Broadcasts a heartbeat, and returns how many peers decoded it. */
  broadcast(from: NodeName, isVerified = true): number {
    const { release } = this.of(from);
    const message = { ...HEARTBEAT, release };
    const datagrams = this.of(from).write({
      to: null,
      at: 7,
      message: message as DecodedPeerMessage,
    });
    return [...this.#codecs].filter(([name]) => name !== from).filter(([, codec]) =>
      (datagrams ?? []).some((datagram) => {
        const read = codec.read(datagram, LINK);
        assert(read.ok, read.ok ? "" : read.problem);
        if (read.value?.verified === false && isVerified) {
          codec.admit(from, read.value.generation, read.value.seq);
        }
        return read.value?.message !== null;
      })
    ).length;
  }

  broadcastAll(): void {
    for (const name of this.#codecs.keys()) {
      assertEquals(this.broadcast(name), this.#codecs.size - 1, name);
    }
  }
}

Deno.test("a new protocol level is used only after all nodes have advertised it", () => {
  const cluster = new CodecCluster({ n1: NEW, n2: NEW, n3: NEW });
  assertEquals(cluster.levels, [1, 1, 1]);
  cluster.broadcast(N1);
  cluster.broadcast(N2);
  assertEquals(cluster.levels, [1, 1, 2]);
  cluster.broadcastAll();
  cluster.broadcastAll();
  assertEquals(cluster.levels, [2, 2, 2]);
});

Deno.test("every node can decode every heartbeat, regardless of the order in which nodes are upgraded and downgraded", async () => {
  const restart = fc.record({ who: fc.constantFrom(N1, N2, N3), own: fc.constantFrom(OLD, NEW) });
  await fc.assert(fc.property(fc.array(restart, { maxLength: 12 }), (restarts) => {
    const cluster = new CodecCluster({ n1: OLD, n2: OLD, n3: OLD });
    cluster.broadcastAll();
    for (const [at, { who, own }] of restarts.entries()) {
      cluster.begin(who, own, at + 2);
      // The restarted node's first heartbeat advertises its protocol levels to its peers.
      cluster.broadcast(who);
      for (let round = 0; round < 3; round += 1) cluster.broadcastAll();
    }
  }));
});

Deno.test("a possibly replayed heartbeat can lower the protocol level in use, but cannot raise it", () => {
  const own = { version: null, ...NEW };
  const common = new ProtocolLevelNegotiation(own, new Set([N2]));
  common.note(N2, NEW, false);
  assertEquals(common.level, 1);
  common.note(N2, NEW, true);
  assertEquals(common.level, 2);
  common.note(N2, OLD, false);
  assertEquals(common.level, 1);
  common.note(N2, NEW, false);
  assertEquals(common.level, 1);
  common.note(N2, NEW, true);
  assertEquals(common.level, 2);
});

Deno.test("a node that is removed from the configuration no longer limits the protocol level", () => {
  const common = new ProtocolLevelNegotiation(NEW, new Set([N2, N3]));
  common.note(N2, NEW, true);
  common.note(N3, OLD, true);
  assertEquals(common.level, 1);
  common.configure(new Set([N2]));
  assertEquals(common.level, 2);
  common.configure(new Set([N2, N3]));
  assertEquals(common.level, 1);
});
