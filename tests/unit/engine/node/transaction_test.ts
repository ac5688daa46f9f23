/**
 * Tests cluster-wide changes to cluster.toml. The engines are real, and the disks and network are
 * simulated.
 */
import "../../../support/pure.ts";
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { decryptConfigText, hashOfConfigText } from "../../../../src/config/mod.ts";
import { asNodeName, MAX_HTTP_REQUEST_BODY_BYTES } from "../../../../src/model/mod.ts";
import {
  COMMITTED_REVISION_REGISTER,
  CONFIG_PAXOS_PROPOSAL_REGISTER,
} from "../../../../src/engine/reconfiguration/records.ts";
import { configTextOf } from "../../../sim/cluster/config_distribution.ts";
import { TransactionRig } from "./transaction_rig.ts";

const [n1, n2, n3] = [asNodeName("n1"), asNodeName("n2"), asNodeName("n3")];

Deno.test("every node shows a configuration revision's parent, user and originating node", () => {
  const cluster = new TransactionRig();
  const first = cluster.snapshot(n1).revisions!.loaded;
  assertEquals(cluster.change(n2, 1), "committed");
  assertEquals([cluster.versions, cluster.numbers], [[1, 1, 1], [2, 2, 2]]);
  const { parent, who, node } = cluster.snapshot(n3).revisions!.loaded;
  assertEquals([parent, who, node], [first.digest, "alice as root (uid 0)", n2]);
});

Deno.test("if two configuration changes are based on the same cluster.toml, one commits and the other fails with a conflict", () => {
  const cluster = new TransactionRig();
  cluster.submit(n1, 1);
  assertEquals([cluster.change(n2, 2), cluster.outcome(n1)], ["committed", "conflict"]);
  assertEquals(
    cluster.change(n1, 1, { base: hashOfConfigText(configTextOf(cluster.file(0))) }),
    "conflict",
  );
  assertEquals(cluster.versions, [2, 2, 2]);
});

Deno.test("a refused configuration change is discarded, so a node that rejoins later receives the last committed version", () => {
  const cluster = new TransactionRig();
  cluster.stop(n3);
  assertEquals([cluster.change(n1, 1), cluster.change(n1, 2)], ["committed", "committed"]);
  cluster.rig.host(n2).disk.writeError = "no space left on device";
  assertEquals(cluster.change(n1, 3), "refused");
  assertEquals(
    CONFIG_PAXOS_PROPOSAL_REGISTER.read(cluster.rig.host(n1).disk.saved!.settings),
    null,
  );
  assertEquals(cluster.rig.effects(n2, "file").at(-1)?.action, "discard");
  cluster.start(n3);
  assertEquals(cluster.versions, [2, 2, 2]);
});

Deno.test("if cluster.toml was edited manually on one node, hb refuses cluster-wide configuration changes unless they are forced", () => {
  const cluster = new TransactionRig();
  cluster.rig.host(n3).file = cluster.file(7);
  assertEquals(cluster.change(n1, 1), "refused");
  cluster.rig.reload(n3, cluster.file(7));
  assertEquals([cluster.change(n1, 1), cluster.change(n3, 1)], ["refused", "refused"]);
  assertEquals(cluster.versions, [0, 0, 7]);
  assertEquals(
    [cluster.change(n1, 1, { force: true }), cluster.versions],
    ["committed", [
      1,
      1,
      1,
    ]],
  );
  const install = cluster.rig.effects(n3, "file").find((task) => task.action === "install");
  assertEquals(install?.backup, ".before-3");
});

Deno.test("if cluster.toml was edited on an offline node, the rejoining node installs the cluster's version only after the edit is undone", () => {
  const cluster = new TransactionRig();
  cluster.stop(n3);
  cluster.change(n1, 1);
  cluster.rig.host(n3).file = cluster.file(7);
  cluster.start(n3);
  assertEquals(cluster.versions, [1, 1, 7]);
  assertEquals(cluster.snapshot(n1).revisions!.installs.at(-1)?.state, "failed");
  cluster.rig.host(n3).file = cluster.file(0);
  cluster.rig.run(6000);
  assertEquals(cluster.versions, [1, 1, 1]);
});

Deno.test("a reinstalled node receives the latest cluster.toml, whether that file was committed through hb or reloaded manually", () => {
  const cluster = new TransactionRig();
  cluster.change(n1, 1);
  cluster.reinstall(n3, 0);
  assertEquals(cluster.versions, [1, 1, 1]);
  for (const name of cluster.rig.names) cluster.rig.reload(name, cluster.file(0));
  cluster.rig.run(2000);
  cluster.reinstall(n3, 0);
  assertEquals([cluster.versions, cluster.numbers], [[0, 0, 0], [3, 3, 3]]);
  assertEquals([cluster.change(n3, 2), cluster.numbers], ["committed", [4, 4, 4]]);
});

Deno.test("if a node is isolated after a majority has accepted its configuration change, the remaining nodes still commit the change", () => {
  const cluster = new TransactionRig();
  cluster.isolateOnAccept(n1);
  cluster.submit(n1, 1);
  cluster.rig.run(8000);
  assertEquals([cluster.outcome(n1), cluster.versions], ["unknown", [0, 1, 1]]);
  cluster.rig.network.heal();
  cluster.rig.run(5000);
  assertEquals([cluster.outcome(n1), cluster.versions], ["committed", [1, 1, 1]]);
});

Deno.test("a configuration change that an isolated node proposes is refused and never takes effect", () => {
  const cluster = new TransactionRig();
  cluster.isolate(n1);
  cluster.submit(n1, 1);
  cluster.rig.run(8000);
  assertEquals(cluster.outcome(n1), "refused");
  cluster.rig.network.heal();
  cluster.rig.run(5000);
  assertEquals([cluster.versions, cluster.change(n2, 2)], [[0, 0, 0], "committed"]);
});

Deno.test("if a client validates a new cluster.toml but does not apply it, another client can still change the configuration", () => {
  const cluster = new TransactionRig();
  assertEquals(cluster.change(n1, 1, { dryRun: true }), "validated");
  assertEquals(cluster.change(n2, 2), "committed");
});

Deno.test("if both sides of a partition change cluster.toml, one version wins after the partition ends, and the other is backed up", () => {
  const cluster = new TransactionRig(2);
  cluster.isolate(n1);
  cluster.rig.run(6000);
  assertEquals([cluster.change(n1, 1), cluster.change(n2, 2)], ["committed", "committed"]);
  cluster.rig.network.heal();
  cluster.rig.run(8000);
  assertEquals(cluster.versions, [2, 2]);
  const [loser, winner] = [cluster.snapshot(n1), cluster.snapshot(n2)];
  assertEquals([loser.configDigest, loser.quorum.votes], [winner.configDigest, 2]);
  assertEquals(loser.revisions!.discarded, { number: 2, backup: ".before-2" });
  assertEquals(winner.revisions!.discarded, null);
});

Deno.test("after a key rotation, the replicated copy of cluster.toml can be decrypted with the new key", () => {
  const cluster = new TransactionRig(2);
  cluster.change(n1, 1);
  const config = cluster.file(1);
  const keys = [{ id: "new", secret: new Uint8Array(32).fill(9) }] as const;
  for (const name of cluster.rig.names) {
    cluster.rig.sendInput(name, {
      kind: "reconfigure",
      config,
      keys,
      agents: new Map(),
      text: configTextOf(config),
    });
  }
  cluster.rig.run(6000);
  const entry = COMMITTED_REVISION_REGISTER.read(cluster.rig.host(n2).disk.saved!.settings)!;
  assertEquals([decryptConfigText(entry.sealed, keys).ok, cluster.numbers], [true, [2, 2]]);
});

Deno.test("two consecutive configuration changes succeed even if each cluster.toml is as large as the request size limit", () => {
  const cluster = new TransactionRig(2);
  for (const version of [1, 2]) {
    const noise = Array.from(
      { length: MAX_HTTP_REQUEST_BODY_BYTES / 32 },
      (_, at) => `# ${hashOfConfigText(`${at}`)}\n`,
    );
    const text = configTextOf(cluster.file(version)) + noise.join("");
    assertEquals(cluster.change(n1, version, { text }), "committed");
  }
  assertEquals(cluster.versions, [2, 2]);
});

for (const [nodes, left] of [[3, 1], [5, 2]] as const) {
  Deno.test(`if ${left} of ${nodes} nodes remain, --without-quorum can remove the lost nodes, but only after hb fence confirm`, () => {
    const cluster = new TransactionRig(nodes);
    const { rig } = cluster;
    const lost = rig.names.slice(left);
    cluster.stop(...lost);
    const text = configTextOf({ ...rig.config, nodes: rig.config.nodes.slice(0, left) });
    const recovery = { text, withoutQuorum: true };
    assertStringIncludes(cluster.submit(n1, 0, { text }) ?? "", "has no quorum");
    assertStringIncludes(
      cluster.submit(n1, 1, { withoutQuorum: true }) ?? "",
      "exactly the online",
    );
    assertStringIncludes(cluster.submit(n1, 0, recovery) ?? "", "hb fence confirm n3");
    for (const node of lost) {
      assertEquals(rig.sendRequest(n1, { kind: "fenceConfirm", node }), null);
    }
    assertEquals(rig.runsOn(n1), []);
    assertEquals(cluster.change(n1, 0, recovery), "committed");
    rig.run(5000);
    assert(cluster.snapshot(n1).quorum.held);
    assertEquals(rig.runsOn(n1), ["vip", "nginx"]);
  });
}

const FENCE = '[[fence]]\nname = "power"\nagent = "fence_first"\ndelay = { n1 = "1s", n2 = "2s" }';

Deno.test("in a partitioned pair, only the winner of the fence race commits its change", () => {
  const cluster = new TransactionRig(2, [FENCE]);
  cluster.isolate(n1);
  cluster.submit(n1, 1);
  cluster.submit(n2, 2);
  cluster.rig.run(6000);
  assertEquals([cluster.versions, cluster.outcome(n2)], [[0, 2], "committed"]);
});

Deno.test("a survivor whose fence device does not work can change the configuration", () => {
  for (const [behaviour, wait] of [["fails", 6000], ["dead", 18_000]] as const) {
    const cluster = new TransactionRig(2, [FENCE]);
    const { rig } = cluster;
    rig.external.devices.behaviours.set(rig.config.fencing.devices[0]!.name, behaviour);
    rig.crash(n1);
    cluster.submit(n2, 2);
    rig.run(wait);
    assertEquals(cluster.outcome(n2), "committed", behaviour);
  }
});
