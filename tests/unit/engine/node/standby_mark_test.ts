/** Tests when the agent of a synchronous primary can read back the mark that lets it commit alone. */
import { assertEquals } from "@std/assert";
import { type NodeName, trustWindowOf } from "../../../../src/model/mod.ts";
import type { ClusterShape } from "../../../support/cluster_config.ts";
import { isolateNode } from "../../cli/simulated_cluster.ts";
import { CLONE, PGSQL } from "./database_pair.ts";
import { FENCING, FULL } from "./record_rig.ts";
import { n1, n2, n3, ServiceRig } from "./service_rig.ts";

const MARK = { kind: "attribute", name: "db-data-status", scope: "forever" } as const;
const SYNC = "STREAMING|SYNC";
const ALONE = "DISCONNECT";
const ARBITER = '[arbiter]\nkind = "etcd"\nendpoints = ["http://192.0.2.9:2379"]';
const WITNESS = [...FENCING, '[[node]]\nname = "n3"\nwitness = true'];

/** The primary is n1, and its standby n2. */
class Cluster extends ServiceRig {
  constructor(nodes: number, more: readonly string[] = FENCING, keys: string[] = []) {
    const shape: ClusterShape = { nodes, alone: ["db"], resource: { db: PGSQL }, cluster: keys };
    super({ ...shape, more: [CLONE, ...more], needsProof: true });
    this.restorePower = () => {};
    this.names.forEach((node, at) => {
      this.host(node).scoreAfter = ({ action }) => action === "start" ? `${100 - at}` : null;
    });
    this.boot().during(1000);
    assertEquals(this.setMark(SYNC), SYNC);
  }

  /** Calls as the agent does, and returns the mark that it then reads. */
  setMark(value: string, within = 200): string | undefined {
    const request = { ...MARK, node: n2, value, fromAgent: true };
    this.sendInput(n1, { kind: "request", id: 1, request, confirm: true, wall: this.now });
    this.during(within);
    return this.markOn(n1);
  }

  markOn(node: NodeName): string | undefined {
    return this.status(node).snapshot.nodes[1]?.attributes.permanent[MARK.name];
  }

  /** The partition begins right after hb has found its peers reachable. */
  loseFirstWrite(...lost: readonly NodeName[]): void {
    for (const node of lost) this.network.cut(n1, node);
    this.sendRequest(n1, { ...MARK, node: n2, value: ALONE, fromAgent: true });
    assertEquals(this.markOn(n1), "PENDING");
  }

  retry(): string | undefined {
    this.sendRequest(n1, { ...MARK, node: n2, value: ALONE, fromAgent: true });
    return this.markOn(n1);
  }

  blockFencing(): void {
    for (const node of this.names) this.external.devices.unreachable.add(`power<${node}`);
  }
}

Deno.test("if only replication fails, the mark is stored at once, and the standby is outdated", () => {
  for (const nodes of [2, 3]) {
    const rig = new Cluster(nodes);
    // The third node may acknowledge first, and the agent then repeats its call.
    if (nodes === 3) rig.setMark(ALONE);
    assertEquals(rig.setMark(ALONE), ALONE);
    assertEquals(rig.status(n2).snapshot.outdatedReplicas?.some(({ node }) => node === n2), true);
  }
});

Deno.test("the mark waits for the standby's disk, but for no more than a second", () => {
  const full = new Cluster(2);
  full.host(n2).disk.writeError = FULL;
  assertEquals(full.setMark(ALONE), ALONE);
  const hung = new Cluster(2);
  const deliver = hung.deliver.bind(hung);
  hung.deliver = (node, daemon, input) => {
    if (node !== n2 || input.kind !== "persisted") deliver(node, daemon, input);
  };
  assertEquals(hung.setMark(ALONE, 800), "PENDING");
  hung.during(600);
  assertEquals(hung.markOn(n1), ALONE);
});

Deno.test("in a partition, the standby stays synchronous until it is fenced", () => {
  for (const keys of [[], ['no_quorum = "freeze"'], ['no_quorum = "ignore"']]) {
    const rig = new Cluster(2, FENCING, keys);
    rig.blockFencing();
    isolateNode(rig, n1);
    for (let call = 0; call < 10; call++) assertEquals(rig.setMark(ALONE, 1000), SYNC);
    rig.crash(n2);
    assertEquals(rig.sendRequest(n1, { kind: "fenceConfirm", node: n2 }), null);
    rig.during(500);
    assertEquals(rig.setMark(ALONE), ALONE);
  }
});

Deno.test("a first write that only the primary has is not accepted, even by its next daemon", () => {
  const rig = new Cluster(2);
  rig.blockFencing();
  rig.loseFirstWrite(n2);
  assertEquals(rig.retry(), "PENDING");
  rig.during(100);
  rig.kill(n1);
  rig.start(n1);
  rig.during(100);
  assertEquals(rig.retry(), "PENDING");
  rig.network.heal();
  rig.during(3000);
  assertEquals(rig.setMark(ALONE), ALONE);
});

Deno.test("a standby that has left, or is dead in a pair that accepts a timeout, is marked", () => {
  const left = new Cluster(2);
  left.sendInput(n2, { kind: "leave" });
  left.during(3000);
  assertEquals(left.setMark(ALONE), ALONE);
  const unfenced = new Cluster(2, ["[fencing]\nenabled = false"]);
  unfenced.crash(n2);
  unfenced.during(8000);
  assertEquals(unfenced.setMark(ALONE), ALONE);
});

Deno.test("of three nodes, the one that could form a quorum with a fenced standby needs the mark", () => {
  const rig = new Cluster(3);
  rig.crash(n2);
  rig.during(8000);
  rig.loseFirstWrite(n3);
  assertEquals(rig.retry(), "PENDING");
  rig.network.heal();
  rig.during(1000);
  assertEquals(rig.setMark(ALONE), ALONE);
});

Deno.test("a witness gives the quorum for a fenced standby, and no acknowledgement for a live one", () => {
  const dead = new Cluster(2, WITNESS);
  dead.crash(n2);
  dead.during(8000);
  assertEquals(dead.setMark(ALONE), ALONE);
  const deaf = new Cluster(2, WITNESS);
  deaf.blockFencing();
  isolateNode(deaf, n2);
  for (let call = 0; call < 3; call++) assertEquals(deaf.setMark(ALONE, 500), "PENDING");
});

Deno.test("a majority marks a lost standby that it cannot fence, which is then not promoted", () => {
  for (const isMarked of [true, false]) {
    for (const rig of [new Cluster(3), new Cluster(2, WITNESS)]) {
      rig.blockFencing();
      isolateNode(rig, n2);
      rig.during(8000);
      if (isMarked) assertEquals(rig.setMark(ALONE), ALONE);
      rig.crash(n1);
      rig.network.heal();
      rig.during(8000);
      assertEquals(rig.sendRequest(n3, { kind: "fenceConfirm", node: n1 }), null);
      rig.during(8000);
      assertEquals(rig.host(n2).promoted.size, isMarked ? 0 : 1);
    }
  }
});

Deno.test("an unfenced standby is not marked while it could get a quorum that lacks the mark", () => {
  const ignoring = new Cluster(3, FENCING, ['no_quorum = "ignore"']);
  const unaware = new Cluster(3);
  for (const rig of [ignoring, unaware]) {
    rig.blockFencing();
    isolateNode(rig, n2);
    rig.during(8000);
  }
  assertEquals(ignoring.setMark(ALONE, 1000), SYNC);
  unaware.loseFirstWrite(n3);
  assertEquals(unaware.retry(), "PENDING");
});

Deno.test("an unfenced standby is not marked while a reboot would erase the majority's mark", () => {
  for (const full of [n1, n3]) {
    const rig = new Cluster(2, WITNESS);
    rig.blockFencing();
    rig.host(full).disk.writeError = FULL;
    isolateNode(rig, n2);
    rig.during(4000);
    for (let call = 0; call < 2; call++) assertEquals(rig.setMark(ALONE, 1500), "PENDING");
    assertEquals(rig.sendRequest(n1, { kind: "fenceConfirm", node: n2 }), null);
    rig.during(500);
    // The primary's own copy shows its commits, but the witness's state would not.
    assertEquals(rig.setMark(ALONE), full === n1 ? ALONE : "PENDING");
    rig.host(full).disk.writeError = null;
    rig.during(8000);
    assertEquals(rig.setMark(ALONE), ALONE);
  }
});

Deno.test("a standby's own full disk blocks no commit beside a witness", () => {
  const rig = new Cluster(2, WITNESS);
  rig.host(n2).disk.writeError = FULL;
  rig.setMark(ALONE);
  assertEquals(rig.setMark(ALONE), ALONE);
});

Deno.test("without fencing or with a failed one, a pair commits alone after the trust window", () => {
  for (const more of [FENCING, [...FENCING, ARBITER], []]) {
    const rig = new Cluster(2, more);
    rig.blockFencing();
    rig.crash(n2);
    rig.during(trustWindowOf(rig.config));
    assertEquals(rig.setMark(ALONE), SYNC);
    rig.during(trustWindowOf(rig.config) / 4);
    assertEquals(rig.setMark(ALONE), ALONE);
  }
});

Deno.test("a standby that cannot save forgets no mark when its daemon restarts in a partition", () => {
  const rig = new Cluster(2);
  rig.host(n2).disk.writeError = FULL;
  assertEquals(rig.setMark(ALONE), ALONE);
  rig.crash(n1);
  rig.kill(n2);
  rig.host(n2).runtime.saved = null;
  rig.start(n2);
  rig.during(15_000);
  assertEquals(promotedIn(rig), []);
});

Deno.test("a frozen primary without quorum keeps waiting for its standby", () => {
  const rig = new Cluster(3, FENCING, ['no_quorum = "freeze"']);
  rig.blockFencing();
  isolateNode(rig, n1);
  for (let call = 0; call < 10; call++) assertEquals(rig.setMark(ALONE, 1000), SYNC);
});

const promotedIn = (rig: Cluster): readonly NodeName[] =>
  rig.names.filter((node) => rig.host(node).promoted.size > 0);

Deno.test("an immediate quorum override does not promote a standby that the majority outvoted", () => {
  const rig = new Cluster(2, WITNESS);
  rig.blockFencing();
  isolateNode(rig, n2);
  rig.during(2300);
  for (let call = 0; call < 3; call++) rig.setMark(ALONE, 700);
  assertEquals(rig.markOn(n1), ALONE);
  rig.crash(n1);
  rig.crash(n3);
  assertEquals(rig.sendRequest(n2, { kind: "overrideQuorum", nodes: [n1, n3] }), null);
  rig.during(15_000);
  assertEquals(promotedIn(rig), []);
});
