/** How a node handles messages and settings from a newer version of hb. */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import type { Event, NodeName } from "../../../../src/model/mod.ts";
import { LEVELS, sealEnvelope } from "../../../../src/engine/wire/mod.ts";
import { clusterConfig, nodes } from "../../../support/cluster_config.ts";
import { KEYS, LINK } from "../../../sim/cluster.ts";
import { Rig, WEB } from "./rig.ts";

const [N1, N2] = nodes(2) as [NodeName, NodeName];
const DEADTIME = 2000;
const LATER = { version: "7.0.0", lowest: 7, highest: 8 };

/** Kills n2's daemon, and sends forged messages to n1 in its name. */
class Ghost {
  readonly rig = Rig.settled({ nodes: 2, ...WEB });
  readonly #generation: number;
  #seq = 50_000;

  constructor() {
    this.#generation = this.rig.host(N2).disk.generation;
    this.rig.kill(N2);
  }

  /**
   * Sends a message as n2. @param late the age of the message. @param generation n2's generation.
   */
  say(word: Readonly<Record<string, unknown>>, late = 0, life = this.#generation): void {
    const at = Math.round(this.rig.now) - late;
    const text = JSON.stringify({ level: 1, to: null, at, ...word });
    this.#seq += 1;
    const envelope = { cluster: this.rig.config.name, from: N2, generation: life, seq: this.#seq };
    const body = new TextEncoder().encode(text);
    const bytes = sealEnvelope({ ...envelope, part: 0, parts: 1, body }, KEYS[0]);
    this.rig.tell(N1, { kind: "datagram", link: LINK, bytes });
  }

  get view() {
    const snapshot = this.rig.daemons.get(N1)!.node.snapshot(this.rig.now);
    return { ...snapshot, peer: snapshot.nodes.find(({ name }) => name === N2)! };
  }

  told(kind: Event["kind"]): number {
    return this.rig.reports(N1).filter((event) => event.kind === kind).length;
  }
}

for (
  const [junk, word] of [
    ["unknownKind", { kind: "song" }],
    ["unknownLevel", { level: 7, kind: "keepalive", release: LATER }],
    ["malformed", { kind: "keepalive" }],
  ] as const
) {
  Deno.test(`an unparsable message keeps its sender alive, counts as ${junk} and is logged once`, () => {
    const ghost = new Ghost();
    for (let time = 0; time < 3 * DEADTIME; time += 200) {
      ghost.rig.run(200);
      ghost.say(word);
    }
    const { peer, counters } = ghost.view;
    assertEquals([peer.because, ghost.told("peerDead")], ["heard", 0]);
    assertEquals(counters[`junk.${junk}`], 30);
    const events = ghost.rig.reports(N1).filter((event) => event.kind === "junk");
    assertEquals(events.map((event) => event.kind === "junk" && event.junk), [junk]);
    ghost.rig.run(DEADTIME);
    assertEquals(ghost.told("peerDead"), 1);
  });
}

Deno.test("a delayed unparsable message does not keep its sender alive", () => {
  const ghost = new Ghost();
  for (let time = 0; time < 2 * DEADTIME; time += 200) {
    ghost.rig.run(200);
    ghost.say({ kind: "song" }, time + 200);
  }
  assertEquals(ghost.told("peerDead"), 1);
});

Deno.test("unparsable messages do not renew the lease, so the node stops its resources", () => {
  const ghost = new Ghost();
  assertEquals(ghost.rig.runsOn(N1), ["vip", "nginx"]);
  for (let time = 0; time < DEADTIME; time += 200) {
    ghost.rig.run(200);
    ghost.say({ kind: "song" });
  }
  ghost.rig.run(200);
  assertEquals(ghost.rig.runsOn(N1), []);
});

Deno.test("a peer without a common protocol level is logged and shown, but does not join", () => {
  const ghost = new Ghost();
  const nextLife = Date.UTC(2026, 1);
  const say = () => ghost.say({ level: 7, kind: "keepalive", release: LATER }, 0, nextLife);
  for (let time = 0; time < 3 * DEADTIME; time += 200) {
    ghost.rig.run(200);
    say();
  }
  const { peer } = ghost.view;
  assertEquals([peer.because, peer.hb], ["silent", { ...LATER, understood: false }]);
  const events = ghost.rig.reports(N1).filter((event) => event.kind === "notUnderstood");
  const own = { version: "0.1.0", ...LEVELS };
  assertEquals(events, [{ kind: "notUnderstood", node: N2, release: LATER, own }]);
  assertEquals(ghost.rig.runsOn(N1), ["vip", "nginx"]);
  ghost.rig.run(DEADTIME);
  assertEquals(ghost.view.peer.hb, null, "the peer is no longer shown");
  ghost.rig.run(60_000);
  say();
  assertEquals(ghost.told("notUnderstood"), 2);
});

Deno.test("the snapshot shows the version that each node advertises", () => {
  const rig = Rig.settled({ nodes: 3, ...WEB });
  const { nodes, level } = rig.daemons.get(N1)!.node.snapshot(rig.now);
  const hb = { version: "0.1.0", ...LEVELS, understood: true };
  assertEquals([level, ...nodes.map((node) => node.hb)], [LEVELS.highest, hb, hb, hb]);
});

Deno.test("a setting that only a newer hb knows is kept, saved and replicated", () => {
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
