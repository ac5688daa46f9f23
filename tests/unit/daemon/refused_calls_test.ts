/**
 * Tests that the daemon logs a warning if it refuses an agent's call of a Pacemaker tool such as
 * attrd_updater.
 */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { AgentOutputLogFilter } from "../../../src/engine/executor/mod.ts";
import { type HttpCaller, UNKNOWN_HTTP_CALLER } from "../../../src/daemon/http/server.ts";
import { withPacemakerToolEndpoint } from "../../../src/daemon/http/tool_endpoint.ts";
import type { Instant } from "../../../src/model/mod.ts";
import { TOOL_SNAPSHOT } from "../interop/tools/call_tool.ts";
import { statusDocumentOf } from "../views/status/documents.ts";

/**
 * Simulates an agent's calls of Pacemaker tools while the daemon refuses every change. Returns the
 * warnings that are logged.
 */
async function warningsOf(resource: string, ...calls: readonly string[]): Promise<string[]> {
  const log = new AgentOutputLogFilter();
  const warnings: string[] = [];
  const handler = withPacemakerToolEndpoint(
    () => Response.json({ problem: "no space" }, { status: 409 }),
    () => statusDocumentOf(TOOL_SNAPSHOT),
    (call) =>
      log.refusal(call, ["Geheim1"], 0 as Instant).filter(({ level }) => level === "warning")
        .forEach(({ text }) => warnings.push(text)),
  );
  for (const [name, ...args] of calls.map((call) => call.split(" "))) {
    const body = [name, "n1", resource, ...args].join("\0");
    await (await handler(
      new Request("http://hb/tool", { method: "POST", body }),
      UNKNOWN_HTTP_CALLER,
    ))
      .text();
  }
  return warnings;
}

Deno.test("if the daemon repeatedly refuses an agent's attrd_updater calls, it logs one warning with the command and the reason", async () => {
  assertEquals(await warningsOf("pg", "attrd_updater -n lsn -U 1", "attrd_updater -n lsn -U 2"), [
    "Agent call refused (pg): attrd_updater -n lsn -U 1 exited with 1: attrd_updater: no space",
  ]);
});

Deno.test("no refusal is logged if an agent queries an unset attribute, or if an administrator calls a tool incorrectly", async () => {
  assertEquals(await warningsOf("pg", "attrd_updater -Q -n unset", "crm_node -n"), []);
  assertEquals(await warningsOf("", "crm_node --bogus"), []);
});

Deno.test("the log message for a refused tool call contains no secrets", async () => {
  for (
    const call of [
      "crm_node --Geheim1",
      "attrd_updater -n repl_password -U Geheim2",
      "attrd_updater --name=token --update=Geheim2",
      "attrd_updater -n source -v postgres://rep:Geheim2@db",
    ]
  ) {
    const [warning = ""] = await warningsOf("pg", call);
    assertMatch(warning, /\*\*\*\*/, call);
    assertNotMatch(warning, /Geheim/);
  }
});

Deno.test("only root can mark a control request as coming from a resource agent", async () => {
  const askers: HttpCaller[] = [];
  const handler = withPacemakerToolEndpoint((_, requester) => {
    askers.push(requester);
    return new Response();
  }, () => statusDocumentOf(TOOL_SNAPSHOT));
  const alice: HttpCaller = { by: "alice (uid 1001)", uid: 1001 };
  for (const requester of [{ by: "root (uid 0)", uid: 0 }, alice]) {
    await handler(new Request("http://hb/control/attribute?agent", { method: "POST" }), requester);
  }
  assertEquals(askers, [UNKNOWN_HTTP_CALLER, alice]);
});
