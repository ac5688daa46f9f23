/** The commands of crm, crm_resource and crm_attribute that change cluster.toml. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { readTomlValue } from "../../../../src/config/mod.ts";
import { statusDocumentOf } from "../../views/status/documents.ts";
import { callTool, TOOL_CONFIG } from "./call_tool.ts";

Deno.test("Pacemaker's commands edit cluster.toml", async () => {
  for (
    const [typed, path, value] of [
      ["crm configure rsc_defaults migration-threshold=1", "defaults.migration_threshold", 1],
      [
        "crm configure rsc_defaults rsc-options: failure-timeout=10",
        "defaults.failure_timeout",
        "10s",
      ],
      ["crm configure property no-quorum-policy=suicide", "cluster.no_quorum", "fence"],
      ["crm configure property stonith-enabled=false", "fencing.enabled", false],
      ["crm configure delete gone", "resource.gone", undefined],
      ["crm -F configure delete vip", "resource.vip", undefined],
      [
        "crm resource param vip set address 10.0.0.5/24",
        "resource.vip.params.address",
        "10.0.0.5/24",
      ],
      ["crm resource param vip set ip 10.0.0.6", "resource.vip.params.address", "10.0.0.6/24"],
      ["crm resource param pg delete password", "resource.pg.params.password", undefined],
      ["crm resource meta pg-clone set clone-max 1", "clone.pg-clone.max", 1],
      ["crm_resource -r gone -m -p priority -v 5", "resource.gone.priority", 5],
      ["crm_resource -r pg -p target-role -v Stopped", "resource.pg.params.target-role", "Stopped"],
      ["crm_attribute -n no-quorum-policy -v demote", "cluster.no_quorum", "demote"],
    ] as const
  ) {
    const { edited, asked, hb } = await callTool(typed);
    assertEquals(
      [readTomlValue(edited ?? TOOL_CONFIG, path.split(".")), asked, hb],
      [value, [], []],
      typed,
    );
  }
  assertEquals(
    (await callTool("crm configure rsc_defaults migration-threshold=3")).edited,
    TOOL_CONFIG,
  );
});

Deno.test("if hb refuses a crm or crm_resource command, it prints the cause and changes nothing", async () => {
  for (
    const [typed, expected, cause] of [
      ["crm configure property maintenance-mode=true zork=1", 1, "the property zork"],
      ["crm configure property maintenance-mode=ture", 1, "maintenance-mode=ture"],
      ["crm configure delete vip", 1, "vip: it is not stopped"],
      ["crm configure rename vip ip", 1, "crm configure rename; use hb config edit"],
      ["crm configure load replace x", 1, "load replace"],
      ["crm resource param pg set password", 1, "one value"],
      ["crm resource ban vip n1 soon", 1, "Invalid lifetime"],
      ["crm_resource -r none -p x -v 5", 64, "there is no resource, group or clone none"],
    ] as const
  ) {
    const { status, asked, complaints } = await callTool(typed);
    assertEquals([status, asked], [expected, []], typed);
    assertStringIncludes(complaints.join("\n"), cause);
  }
});

Deno.test("a crm configuration edit also removes any runtime setting that would override the edited value", async () => {
  const overrides = {
    ...statusDocumentOf({}).snapshot.wishes,
    maintenance: true,
    targetRoles: { "pg-clone": "stopped" as const },
  };
  for (
    const [typed, command] of [
      ["crm configure property maintenance-mode=false batch-limit=3", "maintenance off"],
      ["crm resource meta pg-clone set target-role Slave", "start pg-clone --no-wait"],
    ] as const
  ) {
    const { edited, hb } = await callTool(typed, { scene: { wishes: overrides } });
    assertEquals([edited !== null, hb], [true, [command]]);
  }
});

Deno.test("crm resource ban, clear and param work on an hb:vip resource, using IPaddr2's parameter names", async () => {
  assertEquals((await callTool("crm resource ban vip n2 PT5M")).hb, ["ban vip n2 --for 5m"]);
  assertEquals((await callTool("crm resource clear vip")).hb, ["clear vip"]);
  assertEquals((await callTool("crm resource param vip show ip")).printed, ["10.0.0.100"]);
});

Deno.test("the clear commands of pcs, crm and crm_resource remove a cli-ban constraint that was converted from Pacemaker", async () => {
  const config = `${TOOL_CONFIG}[[location]]
name = "cli-ban-vip-on-n2"
resource = "vip"
node = "n2"
score = "-INFINITY"
`;
  for (
    const typed of ["pcs resource clear vip", "crm resource clear vip", "crm_resource -U -r vip"]
  ) {
    const { edited, hb } = await callTool(typed, { config });
    assertEquals([edited, hb], [TOOL_CONFIG, ["clear vip"]], typed);
  }
  assertEquals((await callTool("crm resource clear vip n1", { config })).edited, null);
});
