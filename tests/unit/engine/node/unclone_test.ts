import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { describeEvent } from "../../../../src/views/status/events/describe.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { Rig } from "./rig.ts";

Deno.test("if a resource is no longer cloned, hb stops the extra instance and does not log a split brain", () => {
  const plain = { nodes: 2, alone: ["app"] };
  const rig = Rig.settled({ ...plain, more: ['[[clone]]\nname = "apps"\nof = "app"'] });
  rig.steps.length = 0;
  for (const node of rig.names) rig.reload(node, clusterConfig(plain));
  rig.run(1500);
  assertEquals(rig.names.flatMap((node) => rig.runsOn(node)), ["app"]);
  const log = rig.names.flatMap((node) => rig.reports(node)).map((event) =>
    describeEvent(event).text
  );
  assertMatch(log.join("\n"), /Scheduled stop of app.*keeps it/);
  assertNotMatch(log.join("\n"), /split brain/i);
});
