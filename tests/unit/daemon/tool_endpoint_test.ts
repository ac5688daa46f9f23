/**
 * Tests how the daemon serves Pacemaker tools such as attrd_updater: which user it records as the
 * caller, and which calls it handles itself.
 */
import { assertEquals } from "@std/assert";
import { type HttpCaller, UNKNOWN_HTTP_CALLER } from "../../../src/daemon/http/server.ts";
import { withPacemakerToolEndpoint } from "../../../src/daemon/http/tool_endpoint.ts";
import { TOOL_SNAPSHOT } from "../interop/tools/call_tool.ts";
import { statusDocumentOf } from "../views/status/documents.ts";

/**
 * Simulates a call of attrd_updater by the user `caller`, from the agent of the resource `instance`.
 * Returns the user that the daemon records for each resulting request.
 */
async function attributedCallers(
  caller: HttpCaller,
  instance: string,
): Promise<readonly HttpCaller[]> {
  const askers: HttpCaller[] = [];
  const handler = withPacemakerToolEndpoint((_, by) => {
    askers.push(by);
    return Response.json({ problem: null });
  }, () => statusDocumentOf(TOOL_SNAPSHOT));
  const call = ["attrd_updater", "n1", instance, "-n", "note", "-U", "1"].join("\0");
  const request = new Request("http://hb/tool", { method: "POST", body: call });
  assertEquals(await (await handler(request, caller)).text(), "0\n");
  return askers;
}

Deno.test("the daemon records the user who calls a Pacemaker tool, unless the caller is a resource agent running as root", async () => {
  const root = { by: "root (uid 0)", uid: 0 };
  const alice = { by: "alice (uid 1001)", uid: 1001 };
  assertEquals(await attributedCallers(root, "db"), [UNKNOWN_HTTP_CALLER]);
  assertEquals(await attributedCallers(root, ""), [root]);
  assertEquals(await attributedCallers(alice, "db"), [alice]);
});

Deno.test("the daemon returns 404 for a Pacemaker tool call that it cannot serve itself, such as a full cibadmin -Q", async () => {
  const handler = withPacemakerToolEndpoint(
    () => Response.error(),
    () => statusDocumentOf(TOOL_SNAPSHOT),
  );
  for (
    const [typed, status] of [
      ["crm_resource -W -r vip", 200],
      ["cibadmin -Q --xpath //node_state//nvpair[@name='master-pg']", 200],
      ["crm_resource -r pg -g pgdata", 404],
      ["cibadmin -Q", 404],
      ["crm_simulate -Ls", 404],
      ["crm_nothing", 404],
    ] as const
  ) {
    const [name = "", ...args] = typed.split(" ");
    const body = [name, "n1", "pg", ...args].join("\0");
    const request = new Request("http://hb/tool", { method: "POST", body });
    const answer = await handler(request, UNKNOWN_HTTP_CALLER);
    await answer.body?.cancel();
    assertEquals(answer.status, status, typed);
  }
});
