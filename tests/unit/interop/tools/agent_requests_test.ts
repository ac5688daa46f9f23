/** Tests the Pacemaker commands that the PAF, pgsql and ping resource agents call. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { asNodeName } from "../../../../src/model/mod.ts";
import { callTool, TOOL_CONFIG, TOOL_SNAPSHOT, type ToolTestOptions } from "./call_tool.ts";

Deno.test("crm_resource returns a clone's notify attribute when queried for its primitive, as the PAF agent requires", async () => {
  const units = TOOL_SNAPSHOT.units!.map((unit) => ({
    ...unit,
    clone: unit.clone && { ...unit.clone, notify: true },
  }));
  const typed = "crm_resource --resource pg --meta --get-parameter notify";
  assertEquals((await callTool(typed, { scene: { units } })).printed, ["true"]);
});

Deno.test("a primitive inherits meta attributes from its group, its clone and the defaults", async () => {
  const config = TOOL_CONFIG.replace("[defaults]", "[defaults]\npriority = 1").replace(
    'of = "pg"\npromotable = true',
    'of = "both"\ninterleave = true\npriority = 2\n' +
      '[[group]]\nname = "both"\nmembers = ["pg"]\npriority = 3',
  );
  const meta = async (resource: string, name: string): Promise<readonly string[]> =>
    (await callTool(`crm_resource -r ${resource} --meta -g ${name}`, { config })).printed;
  assertEquals(await meta("pg", "interleave"), ["true"]);
  assertEquals(await meta("pg", "priority"), ["3"]);
  assertEquals(await meta("pg-clone", "priority"), ["2"]);
  assertEquals(await meta("vip", "priority"), ["1"]);
  assertEquals(await meta("vip", "interleave"), []);
});

Deno.test("the tools ignore the case of node names, which pgsql converts to lower case", async () => {
  const nodes = TOOL_SNAPSHOT.nodes!.map((node) => ({
    ...node,
    name: asNodeName(node.name.toUpperCase()),
  }));
  const around: ToolTestOptions = { scene: { nodes }, env: { HB_NODE: "N1" } };
  for (
    const typed of [
      "crm_attribute -l reboot -n master-pg -G",
      "crm_attribute -l forever -n pg-data-status -v LATEST",
      "crm_master -r pg -l reboot -v 100",
      "attrd_updater -n master-pg -Q",
      "attrd_updater -n lsn -U 5",
      "crm_resource -B -r pg -Q",
      "crm_standby -v on",
      "crm_failcount -r pg -D",
    ]
  ) {
    for (const number of [1, 2]) {
      const exact = await callTool(`${typed} -N N${number}`, around);
      assertEquals(exact.status, 0, typed);
      assertEquals(await callTool(`${typed} -N n${number}`, around), exact, typed);
    }
  }
});

Deno.test("attrd_updater passes the delay to the daemon", async () => {
  const update = async (options: string): Promise<unknown> =>
    (await callTool(`attrd_updater -n master-pg ${options}`)).asked[0]?.[1];
  const attribute = { node: "n1", name: "master-pg", scope: "reboot" };
  assertEquals(await update("-U 1 -d 30"), { ...attribute, value: "1", delay: 30_000 });
  assertEquals(await update("--update-delay -d 0"), { ...attribute, value: "1000", delay: 0 });
  assertEquals(await update("-U 1 -d soon"), { ...attribute, value: "1" });
  const { complaints } = await callTool("attrd_updater -n pingd -U 1 -d soon");
  assertStringIncludes(complaints.join(), "ignoring the invalid delay soon");
});
