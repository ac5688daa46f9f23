/** Recurring monitors keep their interval. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { resourceInstancesOf } from "../../../../src/engine/executor/mod.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { ExecutorRig, OK } from "./executor_rig.ts";

Deno.test("a monitor operation without a role runs at its configured interval on an unpromoted instance", () => {
  const more = ['[[clone]]\nname = "dbs"\nof = "db"\npromotable = true'];
  const [db, clone] = resourceInstancesOf(clusterConfig({ nodes: 2, alone: ["db"], more }))[0]!;
  const rig = new ExecutorRig([db], {}, clone).tick().end(OK).tick().end(OK).clear();
  assertEquals(rig.tick(9999).begun, []);
  assertEquals(rig.tick(10_000).begun, ["monitor db"]);
});
