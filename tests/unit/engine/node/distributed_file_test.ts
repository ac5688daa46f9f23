/**
 * Tests the distribution of a new cluster.toml. Every node validates the file first. Then either
 * all nodes apply it or none does.
 */
import "../../../support/pure.ts";
import { assertEquals, assertStringIncludes } from "@std/assert";
import type { ClusterConfig } from "../../../../src/model/mod.ts";
import { applyRequest } from "../../../sim/cluster/config_distribution.ts";
import { ReconfigurationRig } from "./reconfiguration_rig.ts";
import { WEB } from "./rig.ts";

const slower = (config: ClusterConfig): ClusterConfig => ({
  ...config,
  deadtime: config.deadtime * 2,
  warntime: config.warntime * 2,
});

/** Sends the request of `hb apply`. Returns the reason for a refusal, or null. */
function apply(
  { rig, config }: ReconfigurationRig,
  on: ReconfigurationRig["activeNode"],
  file: ClusterConfig,
): string | null {
  const refusal = rig.sendRequest(on, applyRequest(config, file));
  if (refusal !== null) return refusal;
  rig.run(1000);
  const { revisions } = rig.daemons.get(on)!.node.snapshot(rig.host(on).clock.at(rig.now));
  const { state, why } = revisions!.changes.at(-1)!;
  return state === "committed" ? null : why;
}

const nodesUsing = ({ rig }: ReconfigurationRig, file: ClusterConfig): readonly string[] =>
  rig.names.filter((name) => rig.host(name).disk.config?.active.deadtime === file.deadtime);

Deno.test("a new cluster.toml that is submitted on one node becomes active on all nodes without downtime", () => {
  const cluster = new ReconfigurationRig({ ...WEB, nodes: 3 });
  const file = slower(cluster.config);
  assertEquals(apply(cluster, cluster.others[0]!, file), null);
  cluster.rig.run(4000);
  assertEquals(nodesUsing(cluster, file), cluster.rig.names);
  assertEquals([cluster.splitBrains, cluster.wasStopped], [[], false]);
});

Deno.test("if one node rejects a new cluster.toml, no node applies it, and the error names the rejecting node", () => {
  const cluster = new ReconfigurationRig({ ...WEB, nodes: 3 });
  const [gone] = cluster.others;
  const file = slower({
    ...cluster.config,
    nodes: cluster.config.nodes.filter(({ name }) => name !== gone),
  });
  assertStringIncludes(
    apply(cluster, cluster.activeNode, file) ?? "",
    `${gone} rejected the configuration`,
  );
  cluster.rig.run(4000);
  assertEquals(nodesUsing(cluster, file), []);
});

Deno.test("if a node was offline when a new cluster.toml was distributed, it installs that file on its return, but only once", () => {
  const cluster = new ReconfigurationRig({ ...WEB, nodes: 3 });
  const [away, here] = cluster.others;
  cluster.rig.kill(away!);
  cluster.rig.run(5000);
  const file = slower(cluster.config);
  assertEquals(apply(cluster, here!, file), null);
  cluster.rig.run(4000);
  cluster.rig.start(away!);
  cluster.rig.run(8000);
  assertEquals(nodesUsing(cluster, file), cluster.rig.names);
  // An administrator manually restores the old cluster.toml. A node that restarts afterwards must
  // not install the previously distributed file again.
  cluster.reload(cluster.config, ...cluster.rig.names);
  cluster.rig.run(4000);
  cluster.rig.kill(away!);
  cluster.rig.start(away!);
  cluster.rig.run(8000);
  assertEquals(nodesUsing(cluster, cluster.config), cluster.rig.names);
});

Deno.test("a partition without quorum refuses to distribute a file", () => {
  const cluster = new ReconfigurationRig({ ...WEB, nodes: 3 });
  cluster.isolateActiveNode();
  cluster.rig.run(5000);
  const answer = apply(cluster, cluster.activeNode, slower(cluster.config));
  assertStringIncludes(answer ?? "", "has no quorum");
});
