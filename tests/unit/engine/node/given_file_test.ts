/**
 * Distributing one cluster.toml: every node validates it first, and then all nodes apply it or none
 * does.
 */
import "../../../support/pure.ts";
import { assertEquals, assertStringIncludes } from "@std/assert";
import type { ClusterConfig } from "../../../../src/model/mod.ts";
import { textOf } from "../../../sim/given_file.ts";
import { Cast } from "./config_cast.ts";
import { WEB } from "./rig.ts";

const slower = (config: ClusterConfig): ClusterConfig => ({
  ...config,
  deadtime: config.deadtime * 2,
  warntime: config.warntime * 2,
});

/** Sends both requests of a two-step apply. @returns the reply to the second. */
function apply({ rig }: Cast, on: Cast["holder"], file: ClusterConfig): string | null {
  const text = textOf(file);
  assertEquals(rig.ask(on, { kind: "giveFile", text }), null);
  assertStringIncludes(
    rig.ask(on, { kind: "applyFile", text }) ?? "",
    "has not validated the file yet",
  );
  rig.run(1000);
  return rig.ask(on, { kind: "applyFile", text });
}

const goBy = ({ rig }: Cast, file: ClusterConfig): readonly string[] =>
  rig.names.filter((name) => rig.host(name).disk.config?.inForce.deadtime === file.deadtime);

Deno.test("a file that is applied on one node becomes active on all nodes without downtime", () => {
  const cast = new Cast({ ...WEB, nodes: 3 });
  const file = slower(cast.config);
  assertEquals(apply(cast, cast.others[0]!, file), null);
  cast.rig.run(4000);
  assertEquals(goBy(cast, file), cast.rig.names);
  assertEquals([cast.doubles, cast.wasStopped], [[], false]);
});

Deno.test("no node applies a file that one node rejects, and the error names that node", () => {
  const cast = new Cast({ ...WEB, nodes: 3 });
  const [gone] = cast.others;
  const file = slower({
    ...cast.config,
    nodes: cast.config.nodes.filter(({ name }) => name !== gone),
  });
  assertStringIncludes(apply(cast, cast.holder, file) ?? "", `${gone} rejected the configuration`);
  cast.rig.run(4000);
  assertEquals(goBy(cast, file), []);
});

Deno.test("an offline node installs the file when it returns, but not again after a manual revert", () => {
  const cast = new Cast({ ...WEB, nodes: 3 });
  const [away, here] = cast.others;
  cast.rig.kill(away!);
  cast.rig.run(5000);
  const file = slower(cast.config);
  assertEquals(apply(cast, here!, file), null);
  cast.rig.run(4000);
  cast.rig.start(away!);
  cast.rig.run(8000);
  assertEquals(goBy(cast, file), cast.rig.names);
  // An administrator reverts the file manually. The distributed file must not be installed again.
  cast.reload(cast.config, ...cast.rig.names);
  cast.rig.run(4000);
  cast.rig.kill(away!);
  cast.rig.start(away!);
  cast.rig.run(8000);
  assertEquals(goBy(cast, cast.config), cast.rig.names);
});

Deno.test("a partition without quorum refuses to distribute a file", () => {
  const cast = new Cast({ ...WEB, nodes: 3 });
  cast.cutOffHolder();
  cast.rig.run(5000);
  const text = textOf(slower(cast.config));
  const answer = cast.rig.ask(cast.holder, { kind: "giveFile", text });
  assertStringIncludes(answer ?? "", "has no quorum");
});
