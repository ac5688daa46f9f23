/** How a node handles messages and settings from a newer version of hb. */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import type { Event, NodeName } from "../../../../src/model/mod.ts";
import { encodeAndSignDatagram, PROTOCOL_LEVELS } from "../../../../src/engine/wire/mod.ts";
import { clusterConfig, nodes } from "../../../support/cluster_config.ts";
import { TEST_KEYS, TEST_LINK } from "../../../sim/cluster/cluster.ts";
import { Rig, WEB } from "./rig.ts";

const [N1, N2] = nodes(2) as [NodeName, NodeName];
const DEADTIME = 2000;
const LATER = { version: "7.0.0", lowest: 7, highest: 8 };

/**
 * Impersonates node n2. It kills n2's real daemon, and then sends test messages to n1 under n2's
 * name.
 */
class FakePeer {
  readonly rig = Rig.settled({ nodes: 2, ...WEB });
  readonly #generation: number;
  #seq = 50_000;

  constructor() {
    this.#generation = this.rig.host(N2).disk.generation;
    this.rig.kill(N2);
  }

  /**
   * Sends a message as n2.
   * @param late the age of the message in milliseconds.
   * @param generation n2's generation.
   */
  send(message: Readonly<Record<string, unknown>>, late = 0, generation = this.#generation): void {
    const at = Math.round(this.rig.now) - late;
    const text = JSON.stringify({ level: 1, to: null, at, ...message });
    this.#seq += 1;
    const envelope = {
      cluster: this.rig.config.name,
      from: N2,
      generation: generation,
      seq: this.#seq,
    };
    const body = new TextEncoder().encode(text);
    const bytes = encodeAndSignDatagram({ ...envelope, part: 0, parts: 1, body }, TEST_KEYS[0]);
    this.rig.sendInput(N1, { kind: "datagram", link: TEST_LINK, bytes });
  }

  get view() {
    const snapshot = this.rig.daemons.get(N1)!.node.snapshot(this.rig.now);
    return { ...snapshot, peer: snapshot.nodes.find(({ name }) => name === N2)! };
  }

  countEvents(kind: Event["kind"]): number {
    return this.rig.reports(N1).filter((event) => event.kind === kind).length;
  }
}

for (
  const [reason, word] of [
    ["unknownKind", { kind: "song" }],
    ["unknownLevel", { level: 7, kind: "keepalive", release: LATER }],
    ["malformed", { kind: "keepalive" }],
  ] as const
) {
  Deno.test(`if a peer sends only unparsable messages, it is not declared dead, and the messages are counted as ${reason}`, () => {
    const fakePeer = new FakePeer();
    for (let time = 0; time < 3 * DEADTIME; time += 200) {
      fakePeer.rig.run(200);
      fakePeer.send(word);
    }
    const { peer, counters } = fakePeer.view;
    assertEquals([peer.because, fakePeer.countEvents("peerDead")], ["heard", 0]);
    assertEquals(counters[`junk.${reason}`], 30);
    const events = fakePeer.rig.reports(N1).filter((event) => event.kind === "junk");
    assertEquals(events.map((event) => event.kind === "junk" && event.junk), [reason]);
    fakePeer.rig.run(DEADTIME);
    assertEquals(fakePeer.countEvents("peerDead"), 1);
  });
}

Deno.test("unparsable messages do not keep a peer from being declared dead if their delay keeps growing", () => {
  const fakePeer = new FakePeer();
  for (let time = 0; time < 2 * DEADTIME; time += 200) {
    fakePeer.rig.run(200);
    fakePeer.send({ kind: "song" }, time + 200);
  }
  assertEquals(fakePeer.countEvents("peerDead"), 1);
});

Deno.test("a node stops its resources if it receives only unparsable messages, because they do not renew its lease", () => {
  const fakePeer = new FakePeer();
  assertEquals(fakePeer.rig.runsOn(N1), ["vip", "nginx"]);
  for (let time = 0; time < DEADTIME; time += 200) {
    fakePeer.rig.run(200);
    fakePeer.send({ kind: "song" });
  }
  fakePeer.rig.run(200);
  assertEquals(fakePeer.rig.runsOn(N1), []);
});

Deno.test("if a peer supports none of this node's protocol versions, the node logs the incompatibility and does not let the peer join", () => {
  const fakePeer = new FakePeer();
  const nextGeneration = Date.UTC(2026, 1);
  const sendHeartbeat = () =>
    fakePeer.send({ level: 7, kind: "keepalive", release: LATER }, 0, nextGeneration);
  for (let time = 0; time < 3 * DEADTIME; time += 200) {
    fakePeer.rig.run(200);
    sendHeartbeat();
  }
  const { peer } = fakePeer.view;
  assertEquals([peer.because, peer.hb], ["silent", { ...LATER, understood: false }]);
  const events = fakePeer.rig.reports(N1).filter((event) => event.kind === "notUnderstood");
  const own = { version: "0.10.0", ...PROTOCOL_LEVELS };
  assertEquals(events, [{ kind: "notUnderstood", node: N2, release: LATER, own }]);
  assertEquals(fakePeer.rig.runsOn(N1), ["vip", "nginx"]);
  fakePeer.rig.run(DEADTIME);
  assertEquals(fakePeer.view.peer.hb, null, "the peer is no longer shown");
  fakePeer.rig.run(60_000);
  sendHeartbeat();
  assertEquals(fakePeer.countEvents("notUnderstood"), 2);
});

Deno.test("a node's status lists the hb version and the supported protocol versions of every node", () => {
  const rig = Rig.settled({ nodes: 3, ...WEB });
  const { nodes, level } = rig.daemons.get(N1)!.node.snapshot(rig.now);
  const hb = { version: "0.10.0", ...PROTOCOL_LEVELS, understood: true };
  assertEquals([level, ...nodes.map((node) => node.hb)], [PROTOCOL_LEVELS.highest, hb, hb, hb]);
});

Deno.test("a node saves and replicates an unknown runtime setting that a newer hb has written", () => {
  const rig = new Rig(clusterConfig({ nodes: 2, ...WEB }));
  const setting = { value: "n2", stamp: { counter: 9, by: N2 } };
  const { disk } = rig.host(N1);
  const saved = { boot: "", generation: 0, epoch: 0, cleaned: {}, resources: {}, fencing: [] };
  disk.saved = { ...saved, attributes: {}, settings: { "pinned/web": setting } };
  for (const name of rig.names) rig.start(name);
  rig.run(3000);
  for (const name of rig.names) {
    assertEquals(rig.host(name).disk.saved?.settings["pinned/web"], setting);
  }
  assert(rig.reports(N2).some((event) => event.kind === "setting" && /newer hb/.test(event.what)));
});
