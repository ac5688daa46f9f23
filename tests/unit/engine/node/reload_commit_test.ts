/**
 * Tests configuration changes that an administrator makes by copying cluster.toml to the nodes and
 * reloading it. The disks and the network are simulated.
 */
import "../../../support/pure.ts";
import { assert, assertEquals, assertMatch } from "@std/assert";
import {
  asNodeName,
  MAX_HTTP_REQUEST_BODY_BYTES,
  type NodeName,
} from "../../../../src/model/mod.ts";
import { COMMITTED_REVISION_REGISTER } from "../../../../src/engine/reconfiguration/records.ts";
import { configRevisionWarnings } from "../../../../src/views/status/warnings/revisions.ts";
import { TEST_KEYS } from "../../../sim/cluster/cluster.ts";
import { configTextOf } from "../../../sim/cluster/config_distribution.ts";
import { ReconfigurationRig } from "./reconfiguration_rig.ts";
import { WEB } from "./rig.ts";
import { TransactionRig } from "./transaction_rig.ts";

const [n1, n2, n3] = [asNodeName("n1"), asNodeName("n2"), asNodeName("n3")];

class Rollout extends TransactionRig {
  /**
   * Returns the test configuration with the given version number. Versions differ only in a node
   * attribute, so switching between them does not change the quorum configuration.
   */
  override file(version: number) {
    const { config } = this.rig;
    const attributes: Record<string, string> = version === 0 ? {} : { version: `${version}` };
    return { ...config, nodes: config.nodes.with(0, { ...config.nodes[0]!, attributes }) };
  }

  override get versions(): readonly number[] {
    return this.rig.names.map((name) =>
      Number(this.rig.host(name).file?.nodes[0]?.attributes.version ?? 0)
    );
  }

  reload(version: number, ...names: readonly NodeName[]): void {
    for (const name of names) {
      this.rig.reload(name, this.file(version));
      this.rig.run(2000);
    }
  }

  reloadWithComment(name: NodeName, comment: string): void {
    const config = this.file(1);
    const text = configTextOf(config) + comment;
    this.rig.sendInput(name, {
      kind: "reconfigure",
      config,
      keys: TEST_KEYS,
      agents: new Map(),
      text,
    });
    this.rig.run(2000);
  }

  /** The number of the committed revision on the node's disk. */
  committed(name = n1): number | undefined {
    return COMMITTED_REVISION_REGISTER.read(this.rig.host(name).disk.saved!.settings)?.revision
      .number;
  }

  warnings(name = n1): string {
    return configRevisionWarnings(this.snapshot(name)).map((one) => `${one.severity}: ${one.text}`)
      .join();
  }

  get installs(): readonly NodeName[] {
    return this.rig.names.filter((name) =>
      this.rig.effects(name, "file").some(({ action }) => action === "install")
    );
  }
}

Deno.test("reloading the same cluster.toml node by node creates one revision and overwrites no node's file", () => {
  const rollout = new Rollout();
  rollout.reload(1, n2);
  rollout.rig.run(20_000);
  assertEquals([rollout.versions, rollout.committed()], [[0, 1, 0], undefined]);
  assertMatch(
    rollout.warnings(n2),
    /^notice: .* not committed.* revision 2, .* not identical on n1, n3$/,
  );
  rollout.reload(1, n3, n1);
  assertEquals([rollout.numbers, rollout.committed(), rollout.installs], [[2, 2, 2], 2, []]);
  assertEquals(rollout.warnings(n2), "");
  rollout.reload(2, n1, n2, n3);
  assertEquals([rollout.numbers, rollout.committed(), rollout.installs], [[3, 3, 3], 3, []]);
});

Deno.test("if a node was offline or reinstalled, it receives the cluster.toml that its peers reloaded", () => {
  const rollout = new Rollout();
  rollout.stop(n3);
  rollout.reload(1, n1, n2);
  rollout.reload(2, n1, n2);
  rollout.start(n3);
  assertEquals([rollout.versions, rollout.numbers], [[2, 2, 2], [3, 3, 3]]);
  rollout.reinstall(n1, 1);
  assertEquals([rollout.versions, rollout.numbers], [[2, 2, 2], [3, 3, 3]]);
});

Deno.test("if each node restarts with the same new cluster.toml, hb creates only one configuration revision", () => {
  const rollout = new Rollout(2);
  for (const name of [n1, n2]) {
    rollout.stop(name);
    rollout.rig.host(name).file = rollout.file(1);
    rollout.start(name);
  }
  assertEquals([rollout.numbers, rollout.committed(), rollout.installs], [[2, 2], 2, []]);
});

Deno.test("a returning node keeps a newer cluster.toml that was copied to it while it was offline", () => {
  const rollout = new Rollout();
  rollout.stop(n3);
  rollout.reload(1, n1, n2);
  rollout.rig.host(n3).file = rollout.file(2);
  rollout.start(n3);
  assertEquals(rollout.versions, [1, 1, 2]);
  rollout.reload(2, n1, n2);
  assertEquals([rollout.versions, rollout.numbers, rollout.warnings()], [[2, 2, 2], [3, 3, 3], ""]);
});

Deno.test("hb does not overwrite a cluster.toml that an administrator reverts on one node while a newer revision is being committed", () => {
  const rollout = new Rollout();
  const { rig } = rollout;
  rollout.reload(1, n1, n2);
  rig.reload(n3, rollout.file(1));
  assert(rig.until(() => Boolean(rig.host(n3).disk.saved?.revision?.staged), 2000) !== null);
  rollout.reload(0, n3);
  assertEquals([rollout.versions, rollout.committed(), rollout.installs], [[1, 1, 0], 2, []]);
});

Deno.test("if a node starts with an older cluster.toml, possibly from a backup, hb does not commit that file while the peer is offline", () => {
  const rollout = new Rollout(2);
  rollout.reload(1, n1, n2);
  rollout.stop(n1);
  rollout.rig.host(n1).file = rollout.file(0);
  rollout.start(n1);
  rollout.stop(n2);
  assertMatch(rollout.warnings(), /^warning: .* not committed.* from a backup/);
  rollout.start(n2);
  assertEquals([rollout.versions, rollout.committed()], [[0, 1], 2]);
});

Deno.test("if an older cluster.toml is restored and reloaded while the peer is offline, the peer receives it on its return", () => {
  const rollout = new Rollout(2);
  rollout.reload(1, n1, n2);
  rollout.stop(n2);
  rollout.reload(0, n1);
  rollout.start(n2);
  assertEquals([rollout.versions, rollout.numbers], [[0, 0], [3, 3]]);
});

Deno.test("if cluster.toml is reloaded without quorum, it becomes the cluster's configuration when quorum returns", () => {
  const rollout = new Rollout();
  rollout.stop(n2, n3);
  rollout.reload(1, n1);
  assertMatch(rollout.warnings(), /^warning: .* not committed.* no quorum$/);
  rollout.rig.host(n2).file = rollout.file(1);
  rollout.start(n2);
  rollout.start(n3);
  assertEquals([rollout.versions, rollout.numbers], [[1, 1, 1], [2, 2, 2]]);
});

Deno.test("if a node's disk is full, all nodes reload cluster.toml, but the new revision is committed only once there is space", () => {
  const rollout = new Rollout();
  rollout.rig.host(n2).disk.writeError = "no space left on device";
  rollout.reload(1, n1, n2, n3);
  assertEquals([rollout.numbers, rollout.committed()], [[2, 2, 2], undefined]);
  assertMatch(rollout.warnings(), /not committed.* n2 .*no space left on device$/);
  rollout.rig.host(n2).disk.writeError = null;
  rollout.rig.run(35_000);
  assertEquals([rollout.committed(n2), rollout.warnings()], [2, ""]);
});

Deno.test("if the nodes' copies of cluster.toml differ only in a comment, hb warns but overwrites neither copy", () => {
  const rollout = new Rollout(2);
  for (const name of [n1, n2]) rollout.reloadWithComment(name, `# Generated for ${name}.\n`);
  assertEquals([rollout.committed(), rollout.installs], [undefined, []]);
  assertMatch(rollout.warnings(), /not committed.* not identical on n2$/);
});

Deno.test("if cluster.toml is too large to send to other nodes, hb still loads the file and warns in the status", () => {
  const rollout = new Rollout(2);
  for (const name of [n1, n2]) {
    rollout.reloadWithComment(name, "#\n".repeat(MAX_HTTP_REQUEST_BODY_BYTES / 2));
  }
  assertEquals([rollout.numbers, rollout.committed()], [[2, 2], undefined]);
  assertMatch(rollout.warnings(), /not committed.* too large/);
});

Deno.test("nodes log a configuration mismatch if only one node reloads a changed cluster.toml", () => {
  const rollout = new Rollout();
  const { rig } = rollout;
  const mismatches = () =>
    rig.names.flatMap((name) => rig.reports(name)).filter(({ kind }) => kind === "configDiffers");
  for (const version of [1, 2, 3]) assertEquals(rollout.change(n1, version), "committed");
  assertEquals(mismatches(), []);
  rollout.reload(4, n3);
  assertEquals(mismatches().length, 4);
});

Deno.test("if a third node is added while the peer is offline, hb warns of split brain until the peer receives the new configuration", () => {
  const cluster = new ReconfigurationRig(
    { ...WEB, nodes: 3 },
    2,
    (all) => ({ ...all, nodes: all.nodes.slice(0, 2) }),
  );
  const { rig, config } = cluster;
  const warnings = (name: NodeName) =>
    configRevisionWarnings(rig.daemons.get(name)!.node.snapshot(rig.now)).map(({ text }) => text)
      .join();
  rig.sendInput(n2, { kind: "leave" });
  rig.run(3000);
  rig.start(n3);
  cluster.reload(config, n1);
  rig.run(5000);
  rig.kill(n1);
  rig.start(n1);
  rig.run(5000);
  for (const name of [n1, n3]) assertMatch(warnings(name), /^Split brain possible: n2 still has/);
  rig.start(n2);
  rig.run(8000);
  assertEquals(rig.names.map(warnings), ["", "", ""]);
});
