/** One cluster.toml for all nodes: each looks at it first, and all take it, or none. */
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

/** Both commands of `hb apply`. @returns the answer to the second. */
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

Deno.test("a file that is given to one node comes into force on all, and nothing stops for it", () => {
  const cast = new Cast({ ...WEB, nodes: 3 });
  const file = slower(cast.config);
  assertEquals(apply(cast, cast.others[0]!, file), null);
  cast.rig.run(4000);
  assertEquals(goBy(cast, file), cast.rig.names);
  assertEquals([cast.doubles, cast.wasStopped], [[], false]);
});

Deno.test("a node that cannot take it keeps it from all, and is named with its reason", () => {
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

Deno.test("a node that was away takes the file when it is back, once", () => {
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
  // An administrator goes back by hand; nobody puts the given file there again.
  cast.reload(cast.config, ...cast.rig.names);
  cast.rig.run(4000);
  cast.rig.kill(away!);
  cast.rig.start(away!);
  cast.rig.run(8000);
  assertEquals(goBy(cast, cast.config), cast.rig.names);
});

Deno.test("without a quorum no file is given, for the others may go on by the old one", () => {
  const cast = new Cast({ ...WEB, nodes: 3 });
  cast.cutOffHolder();
  cast.rig.run(5000);
  const text = textOf(slower(cast.config));
  const answer = cast.rig.ask(cast.holder, { kind: "giveFile", text });
  assertStringIncludes(answer ?? "", "has no quorum");
});
