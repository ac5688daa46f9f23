/** Key rotation in a running cluster, which must not disturb any resource. */
import "../../../support/pure.ts";
import { assertEquals, assertStringIncludes } from "@std/assert";
import { type ClusterKeys, type NodeName } from "../../../../src/model/mod.ts";
import { encodeAndSignDatagram } from "../../../../src/engine/wire/mod.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { TEST_KEYS, TEST_LINK } from "../../../sim/cluster/cluster.ts";
import { Rig, WEB } from "./rig.ts";

const [OLD] = TEST_KEYS;
const NEW = { id: "new", secret: new Uint8Array(32).fill(9) };

/** The keys files during a rotation: append the new key, move it to the top, remove the old key. */
const STEPS: readonly ClusterKeys[] = [[OLD, NEW], [NEW, OLD], [NEW]];

const SHAPE = { nodes: 3, ...WEB, alone: ["db"] };

function loadKeys(rig: Rig, name: NodeName, keys: ClusterKeys, config = rig.config): void {
  rig.sendInput(name, { kind: "reconfigure", config, keys, agents: new Map(), text: "" });
}

Deno.test("rotating keys node by node restarts no resource and reports no configuration mismatch", () => {
  const rig = Rig.settled(SHAPE);
  for (const keys of STEPS) {
    for (const name of rig.names) {
      loadKeys(rig, name, keys);
      rig.run(500);
    }
  }
  rig.run(3000);
  for (const name of rig.names) {
    const begun = rig.effects(name, "runAgent").map(({ operation }) => operation.action);
    assertEquals(begun.filter((action) => action !== "monitor"), []);
    assertEquals(rig.reports(name).filter(({ kind }) => kind === "configDiffers"), []);
  }
  assertEquals(rig.runsOn(rig.names[0]!), ["vip", "nginx"]);
});

Deno.test("after its keys file is replaced, a node signs with the old key until all nodes have the new key", () => {
  const rig = Rig.settled(SHAPE);
  const [first, ...others] = rig.names as [NodeName, ...NodeName[]];
  const keyEvents = (name: NodeName) =>
    rig.reports(name).map(({ kind }) => kind).filter((kind) => kind.startsWith("keys"));
  loadKeys(rig, first, [NEW]);
  rig.run(10_000);
  assertEquals(keyEvents(first), []);
  const { keyless } = rig.daemons.get(first)!.node.snapshot(rig.now).config;
  assertEquals(keyless, others);
  for (const name of others) loadKeys(rig, name, [NEW]);
  rig.run(4000);
  for (const name of rig.names) {
    assertEquals(keyEvents(name), ["keysTurned", "keysDropped"]);
    const begun = rig.effects(name, "runAgent").map(({ operation }) => operation.action);
    assertEquals(begun.filter((action) => action !== "monitor"), []);
    const bad = rig.reports(name).filter(({ kind }) => kind === "junk" || kind === "peerLate");
    assertEquals(bad, []);
  }
});

Deno.test("a key rotation causes no rejected datagrams if the new key has the same id as the old key", () => {
  const rig = Rig.settled(SHAPE);
  const other = { id: OLD.id, secret: new Uint8Array(32).fill(3) };
  for (const name of rig.names) {
    loadKeys(rig, name, [other]);
    rig.run(500);
  }
  rig.run(4000);
  for (const name of rig.names) {
    assertEquals(rig.reports(name).filter(({ kind }) => kind === "junk"), []);
    assertEquals(rig.daemons.has(name), true);
  }
  assertEquals(rig.runsOn(rig.names[0]!), ["vip", "nginx"]);
});

Deno.test("a key rotation does not wait for an offline node", () => {
  const rig = Rig.settled(SHAPE);
  const [first, second, third] = rig.names as [NodeName, NodeName, NodeName];
  rig.crash(third);
  rig.run(4000);
  for (const name of [first, second]) loadKeys(rig, name, [NEW]);
  rig.run(4000);
  assertEquals(rig.reports(first).some(({ kind }) => kind === "keysDropped"), true);
});

Deno.test("after a key rotation, changing a resource's parameters still restarts the resource", () => {
  const rig = Rig.settled(SHAPE);
  for (const keys of STEPS) for (const name of rig.names) loadKeys(rig, name, keys);
  rig.run(1000);
  const resource = { db: ['agent = "ocf:heartbeat:Dummy"', 'params = { x = "1" }'] };
  for (const name of rig.names) loadKeys(rig, name, [NEW], clusterConfig({ ...SHAPE, resource }));
  rig.run(1000);
  const begun = rig.names.flatMap((name) => rig.effects(name, "runAgent"))
    .map(({ operation: { action, resource } }) => `${action} ${resource.id}`)
    .filter((each) => !each.startsWith("monitor"));
  assertEquals(begun, ["stop db", "start db"]);
});

Deno.test("the status warns if a peer that appears offline is sending datagrams signed with a wrong key", () => {
  const rig = Rig.settled({ nodes: 2, ...WEB });
  const [n1, n2] = rig.names as [NodeName, NodeName];
  const warnings = () => rig.daemons.get(n1)!.node.snapshot(rig.now).warnings.join();
  const sendSignedWith = (key: typeof OLD) => {
    const sign = { cluster: rig.config.name, from: n2, generation: 1, seq: 1, part: 0, parts: 1 };
    const bytes = encodeAndSignDatagram({ ...sign, body: new Uint8Array(9) }, key);
    rig.sendInput(n1, { kind: "datagram", link: TEST_LINK, bytes });
    return warnings();
  };
  assertEquals(sendSignedWith(NEW), "", "no node is offline");
  rig.kill(n2);
  rig.run(5000);
  assertEquals(warnings(), "");
  assertStringIncludes(sendSignedWith(NEW), "signed with an unknown key");
  assertStringIncludes(sendSignedWith({ ...NEW, id: OLD.id }), "have an invalid signature");
  rig.run(5000);
  assertEquals(warnings(), "");
});
