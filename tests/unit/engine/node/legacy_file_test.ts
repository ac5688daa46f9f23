/** Tests a start from the state that release 0.1.0 saved after `hb apply` with an offline node. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { digestOfEncryptedText, encryptConfigText } from "../../../../src/config/mod.ts";
import { asNodeName, type ClusterConfig, type NodeName } from "../../../../src/model/mod.ts";
import { TEST_KEYS } from "../../../sim/cluster/cluster.ts";
import { configTextOf } from "../../../sim/cluster/config_distribution.ts";
import { TransactionRig } from "./transaction_rig.ts";

const [n1, n2, n3] = [asNodeName("n1"), asNodeName("n2"), asNodeName("n3")];

/** A stopped cluster in which only n1 has installed version 1 of the file. */
class Upgrade extends TransactionRig {
  constructor(nodes = 2, isApplied = true) {
    super(nodes);
    this.stop(...this.rig.names);
    const sealed = encryptConfigText(configTextOf(this.file(1)), TEST_KEYS);
    const digest = digestOfEncryptedText(sealed);
    const setting = (value: string) => ({ value, stamp: { counter: 1, by: n1 } });
    const settings = {
      given: setting(`${digest} 2`),
      "givenText/0": setting(sealed.slice(0, 100)),
      "givenText/1": setting(sealed.slice(100)),
      ...isApplied && { applied: setting(digest) },
    };
    const { revision: _, ...saved } = this.rig.host(n1).disk.saved!;
    for (const name of this.rig.names) {
      const { disk, runtime } = this.rig.host(name);
      disk.saved = runtime.saved = disk.config = null;
    }
    this.rig.host(n1).disk.saved = { ...saved, settings, cleaned: { applied: 1 } };
    this.rig.host(n1).file = this.file(1);
  }

  override file(version: number): ClusterConfig {
    const { config } = this.rig;
    const attributes = { version: `${version}` };
    return { ...config, nodes: config.nodes.with(0, { ...config.nodes[0]!, attributes }) };
  }

  /** Starts the nodes, and returns the version of each node's file. */
  boot(...names: readonly NodeName[]): readonly number[] {
    for (const name of names) this.start(name);
    this.rig.run(5000);
    return this.rig.names.map((name) =>
      Number(this.rig.host(name).file?.nodes[0]?.attributes.version ?? 0)
    );
  }
}

Deno.test("nodes install the file of 0.1.0 that they missed, and accept later changes", () => {
  const cluster = new Upgrade(3);
  cluster.rig.host(n3).file = cluster.file(-1);
  assertEquals(cluster.boot(n1, n2), [1, 1, -1]);
  assertEquals(cluster.boot(n3), [1, 1, 1]);
  assertEquals(cluster.change(n2, 2), "committed");
  assertEquals(cluster.boot(), [2, 2, 2]);
});

Deno.test("a file that 0.1.0 only validated is not installed", () => {
  assertEquals(new Upgrade(2, false).boot(n1, n2), [1, 0]);
});

Deno.test("a file of 0.1.0 that has since been replaced is not installed", () => {
  const cluster = new Upgrade();
  cluster.rig.host(n1).file = cluster.file(2);
  assertEquals(cluster.boot(n1, n2), [2, 0]);
});

Deno.test("a file of 0.1.0 does not replace a file that was loaded after the upgrade", () => {
  const cluster = new Upgrade(3);
  cluster.start(n2);
  cluster.rig.reload(n2, cluster.file(2));
  assertEquals(cluster.boot(n1, n3), [1, 2, 1]);
});

Deno.test("a failed installation of a file of 0.1.0 is logged once, and retried", () => {
  const cluster = new Upgrade();
  const { rig } = cluster;
  rig.host(n2).isConfigReadOnly = true;
  assertEquals(cluster.boot(n1, n2), [1, 0]);
  assertEquals(rig.reports(n2).filter(({ kind }) => kind === "revisionNotInstalled").length, 1);
  rig.host(n2).isConfigReadOnly = false;
  assertEquals(cluster.boot(), [1, 1]);
});
