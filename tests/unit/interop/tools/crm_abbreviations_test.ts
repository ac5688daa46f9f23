/** Abbreviated subcommands, as crmsh accepts them. */
import { assertEquals } from "@std/assert";
import { callTool } from "./call_tool.ts";

Deno.test("crm accepts any unique prefix of a subcommand, as in crm res sto", async () => {
  for (
    const [typed = "", command = ""] of [
      ["crm conf prop maintenance-mode=true", "maintenance on"],
      ["crm -w res sto vip", "stop vip"],
      ["crm res mig pg n2", "move pg n2"],
      ["crm clu start --all", "tool pcs cluster start --all"],
    ]
  ) assertEquals((await callTool(typed)).hb, [command], typed);
  for (const typed of ["crm res st vip", "crm c stop"]) {
    const { hb, status } = await callTool(typed);
    assertEquals([hb, status], [[], 1], typed);
  }
});
