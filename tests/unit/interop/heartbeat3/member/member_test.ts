/**
 * Tests two hb nodes that communicate through Heartbeat 3's protocol. The tests inject failures and
 * run administrator commands.
 */
import "../../../../support/pure.ts";
import { assert, assertEquals, assertMatch } from "@std/assert";
import fc from "fast-check";
import {
  buildHeartbeatMessage,
  HeartbeatReliableChannel,
} from "../../../../../src/interop/heartbeat3/protocol/mod.ts";
import {
  asLinkName,
  asUnitName,
  type ClusterConfig,
  type NodeName,
} from "../../../../../src/model/mod.ts";
import type { EngineInput } from "../../../../../src/engine/node/mod.ts";
import { MessageCodec } from "../../../../../src/engine/wire/mod.ts";
import { fuzzRuns } from "../../../../support/fuzz.ts";
import {
  HEARTBEAT_KEYS,
  HeartbeatPair,
  N1,
  N2,
  NATIVE_KEY,
  pairConfig,
  type PairOptions,
} from "./pair.ts";

/**
 * Long enough for Heartbeat's startup delay if both nodes start together, and for the resources to
 * start.
 */
const START = 12_000;
const SOON = 1000;

function started(options: PairOptions = {}): HeartbeatPair {
  const pair = new HeartbeatPair(pairConfig(options));
  pair.start(N1);
  pair.start(N2);
  pair.run(START);
  return pair;
}

const OWN = { a: "n1", b: "n2", c: "n1" };
const ALL = (name: string) => ({ a: name, b: name, c: name });

for (const legacy of [false, true]) {
  const way = legacy ? "auto_failback legacy" : "auto_failback off";
  Deno.test(`in Heartbeat 3 mode with ${way}, a node takes over its peer's groups if the peer shuts down or crashes`, () => {
    const pair = started({ legacy });
    assertEquals(pair.activeNodes(), OWN);
    pair.deliver(N1, { kind: "leave" });
    pair.run(SOON + 500);
    assertEquals([pair.activeNodes(), pair.host(N1).ended], [ALL("n2"), [0]]);
    pair.start(N1);
    pair.run(START);
    assertEquals(pair.activeNodes(), legacy ? OWN : ALL("n2"));
    pair.crash(N2);
    pair.run(SOON + 500);
    assertEquals(pair.activeNodes(), ALL("n1"));
    assertEquals(pair.splitBrains, []);
  });
}

Deno.test("with auto_failback on, groups move back to their preferred node when it returns after a crash", () => {
  const pair = started({ autoFailback: true });
  pair.crash(N1);
  pair.run(SOON + 500);
  assertEquals(pair.activeNodes(), ALL("n2"));
  pair.start(N1);
  pair.run(3000);
  assertEquals(pair.activeNodes(), OWN);
  assertEquals(pair.splitBrains, []);
});

Deno.test("in Heartbeat 3 mode, standby and move requests move groups to the other node, whichever node receives the request", () => {
  const pair = started();
  assertEquals(pair.ask(N1, { kind: "standby", node: N1, on: true }), null);
  assertMatch(
    pair.ask(N1, { kind: "standby", node: N1, on: true }) ?? "",
    /transition is in progress/,
  );
  pair.run(SOON);
  assertEquals(pair.activeNodes(), ALL("n2"));
  assertEquals(pair.ask(N1, { kind: "move", unit: asUnitName("a"), to: N1 }), null);
  pair.run(SOON);
  // Group c has moved together with group a, because both prefer the same node. Heartbeat cannot
  // move such groups separately.
  assertEquals(pair.activeNodes(), OWN);
  assertEquals(pair.ask(N2, { kind: "standby", node: N1, on: true }), null);
  pair.run(SOON);
  assertEquals(pair.activeNodes(), ALL("n2"));
  assertMatch(
    pair.ask(N1, { kind: "standby", node: N1, on: false }) ?? "",
    /no persistent standby/,
  );
  assertMatch(pair.ask(N1, { kind: "property", name: "a", value: "b" }) ?? "", /Heartbeat 3/);
  assertEquals(pair.splitBrains, []);
});

Deno.test("a failed stop is retried, and the peer takes over the resource only after the stop has succeeded", () => {
  const pair = started();
  pair.failing.add("n1 stop a1");
  pair.ask(N1, { kind: "standby", node: N1, on: true });
  pair.run(20_000);
  assertEquals([pair.host(N1).runs.has("a1"), pair.host(N2).runs.has("a1")], [true, false]);
  pair.failing.clear();
  pair.run(7000);
  assertEquals([pair.activeNodes(), pair.splitBrains], [ALL("n2"), []]);
});

Deno.test("a group that fails to start is stopped completely, and the peer takes it over", () => {
  const pair = new HeartbeatPair(pairConfig({}));
  pair.failing.add("n1 start a2");
  pair.start(N1);
  pair.start(N2);
  pair.run(START + SOON);
  assertEquals(pair.activeNodes(), { ...OWN, a: "" });
  assertEquals(pair.host(N1).runs.has("a1"), false);
  pair.run(32_000);
  assertEquals(pair.activeNodes(), ALL("n2"));
});

Deno.test("a node in Heartbeat 3 mode restarts a service that has died", () => {
  const pair = started();
  pair.host(N1).runs.delete("a1");
  pair.run(25_000);
  assertEquals([pair.activeNodes(), pair.splitBrains], [OWN, []]);
});

Deno.test("in Heartbeat 3 mode, after a network partition heals, each group runs only on its preferred node, which sends gratuitous ARP", () => {
  for (const legacy of [false, true]) {
    const pair = started({ legacy });
    pair.cut(true);
    pair.run(3000);
    assertEquals(pair.activeNodes(), ALL("n1 n2"));
    pair.cut(false);
    pair.run(SOON);
    assertEquals(pair.activeNodes(), OWN);
    const gone = pair.now;
    pair.run(2000);
    assert((pair.host(N1).announcedAt ?? 0) > gone, "n1 sent no gratuitous ARP afterwards");
  }
});

Deno.test("in Heartbeat 3 mode, a restarted daemon keeps its running groups unless the peer has taken them over", () => {
  const pair = started();
  pair.kill(N1);
  pair.run(400);
  pair.start(N1);
  pair.run(START);
  assertEquals(pair.activeNodes(), OWN);
  pair.kill(N1);
  pair.run(3000);
  assertEquals(pair.activeNodes(), { a: "n1 n2", b: "n2", c: "n1 n2" });
  pair.start(N1);
  pair.run(3000);
  assertEquals(pair.activeNodes(), ALL("n2"));
});

Deno.test("in Heartbeat 3 mode, a reload can add and remove groups, but cannot change the node list", () => {
  const pair = started();
  const read = (config: ClusterConfig) => {
    for (const node of [N1, N2]) {
      pair.deliver(node, {
        kind: "reconfigure",
        config,
        keys: [NATIVE_KEY],
        agents: new Map(),
        text: "",
      });
    }
    pair.run(SOON);
  };
  const { groups, resources, nodes } = pair.config;
  const without = groups.filter(({ name }) => name === "c").flatMap(({ members }) => members);
  read({
    ...pair.config,
    groups: groups.filter(({ name }) => name !== "c"),
    resources: resources.filter(({ id }) => !without.includes(id)),
  });
  assertEquals(pair.activeNodes(), { ...OWN, c: "" });
  read(pair.config);
  assertEquals(pair.activeNodes(), OWN);
  read({ ...pair.config, nodes: nodes.toReversed() });
  assertEquals(pair.host(N1).events.at(-1)?.kind, "configRefused");
  assertEquals([pair.activeNodes(), pair.splitBrains], [OWN, []]);
});

const reload = ({ config }: HeartbeatPair) => ({
  kind: "reconfigure",
  config: { ...config, heartbeat: null },
  keys: [NATIVE_KEY],
  agents: new Map(),
  text: "",
} as const);

Deno.test("if heartbeat3 is removed from both nodes' configurations, the nodes switch to hb's native protocol without moving any group", () => {
  const pair = started();
  pair.deliver(N1, reload(pair));
  pair.run(5000);
  assertEquals(pair.host(N1).ended, []);
  assertMatch(
    pair.host(N1).member?.snapshot(pair.now).warnings[1] ?? "",
    /Run there: systemctl reload hb/,
  );
  pair.deliver(N2, reload(pair));
  pair.run(1000);
  assertEquals([pair.host(N1).ended, pair.host(N2).ended], [["again"], ["again"]]);
  assertEquals([pair.activeNodes(), pair.splitBrains], [OWN, []]);
});

/** Returns a datagram in hb's native protocol. */
function nativeDatagram(from: NodeName, key = NATIVE_KEY): EngineInput {
  const release = { version: "1", lowest: 1, highest: 1 };
  const codec = new MessageCodec("t", from, 9, [key], new Set(), release);
  const [bytes = new Uint8Array()] =
    codec.write({ to: null, at: 1, message: { kind: "want", lost: [] } }) ??
      [];
  return { kind: "datagram", link: asLinkName("bcast:eth0"), bytes };
}

Deno.test("if the peer already uses hb's native protocol, removing heartbeat3 from the configuration switches the local node immediately", () => {
  const pair = started();
  pair.kill(N1);
  pair.run(300);
  const warnings = () => pair.host(N2).member?.snapshot(pair.now).warnings.join() ?? "";
  pair.deliver(N2, nativeDatagram(N1, { ...NATIVE_KEY, secret: new Uint8Array(16).fill(1) }));
  assertEquals(warnings().includes("hb's native protocol"), false);
  pair.deliver(N2, nativeDatagram(N1));
  assertMatch(warnings(), /n1 has switched to hb's native protocol .* Remove heartbeat3/);
  assertEquals(pair.host(N2).ended, []);
  pair.deliver(N2, reload(pair));
  assertEquals(pair.host(N2).ended, ["again"]);
});

type TestAction = "crash" | "leave" | "start" | "give" | "take" | "wait";

Deno.test("under random faults and packet loss, no resource runs twice and all eventually run", async () => {
  const deed = fc.record({
    deed: fc.constantFrom<TestAction>("crash", "leave", "start", "give", "take", "wait"),
    on: fc.constantFrom(N1, N2),
    pause: fc.integer({ min: 0, max: 4000 }),
  });
  await fc.assert(
    fc.property(
      fc.array(deed, { maxLength: 12 }),
      fc.array(fc.integer({ min: 0, max: 9 }), { minLength: 50, maxLength: 50 }),
      fc.boolean(),
      fc.boolean(),
      (deeds, losses, autoFailback, legacy) => {
        const pair = started({ autoFailback, legacy });
        let count = 0;
        pair.isLost = () => losses[count++ % losses.length] === 0;
        for (const { deed, on, pause } of deeds) {
          const isUp = pair.host(on).member !== null;
          if (deed === "crash") pair.crash(on);
          if (deed === "leave") pair.deliver(on, { kind: "leave" });
          if (deed === "start" && !isUp) pair.start(on);
          if (deed === "give") pair.ask(on, { kind: "standby", node: on, on: true });
          if (deed === "take") {
            pair.ask(on, { kind: "standby", node: on === N1 ? N2 : N1, on: true });
          }
          pair.run(pause);
        }
        pair.isLost = () => false;
        for (const name of [N1, N2]) {
          pair.run(2500);
          if (pair.host(name).member === null) pair.start(name);
        }
        pair.run(70_000);
        assertEquals(pair.splitBrains, []);
        for (const activeNode of Object.values(pair.activeNodes())) {
          assertMatch(activeNode, /^n[12]$/);
        }
      },
    ),
    fuzzRuns(25),
  );
});

Deno.test("if the Heartbeat peer abandons a resource handover, the handover times out and new requests are accepted again", () => {
  const pair = new HeartbeatPair(pairConfig({}));
  const heartbeat = new HeartbeatReliableChannel(N2, [N1], 7, HEARTBEAT_KEYS);
  const sendFromPeer = (fields: Readonly<Record<string, string>>) => {
    const bytes = heartbeat.write(buildHeartbeatMessage(fields), 1_800_000_000_000);
    pair.deliver(N1, { kind: "datagram", link: asLinkName("bcast:eth0"), bytes });
  };
  const live = (length: number) => {
    for (let past = 0; past < length; past += 200) {
      sendFromPeer({ t: "status", st: "active", dt: "3e8", protocol: "1" });
      pair.run(200);
    }
  };
  pair.start(N1);
  live(200);
  sendFromPeer({ t: "repnodes", dest: "n1", nodelist: "n1 n2 ", delnodelist: " " });
  sendFromPeer({ t: "resource", rsc_hold: "local", rtype: "full", isstable: "1" });
  live(400);
  sendFromPeer({ t: "resource", rsc_hold: "local", rtype: "full", isstable: "1" });
  live(1000);
  assertEquals(pair.activeNodes(), { a: "n1", b: "", c: "n1" });
  sendFromPeer({ t: "ask_resources", rsc_hold: "all", info: "me" });
  const standby = { kind: "standby", node: N1, on: true } as const;
  assertMatch(pair.ask(N1, standby) ?? "", /transition is in progress/);
  live(11_000);
  assertEquals(pair.ask(N1, standby), null);
});
