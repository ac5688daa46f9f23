/** hb by another name: what a symlink to it is called decides what it answers as. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import { TOOL_NAMES } from "../../../src/interop/tools/mod.ts";
import { refuse } from "../../../src/base/mod.ts";
import type { StatusDocument } from "../../../src/views/status/mod.ts";
import { CONFIG } from "../interop/tools/desk.ts";
import { documentOf, n2 } from "../views/status/documents.ts";
import { type FakeWorld, fakeWorld } from "./fake_world.ts";

async function called(
  as: string,
  args: string,
  documents: readonly StatusDocument[] = [documentOf()],
): Promise<FakeWorld & { readonly status: number }> {
  const world = fakeWorld({ documents, inForce: CONFIG, changes: { calledAs: as } });
  const status = await main(args === "" ? [] : args.split(" "), world);
  return { ...world, status };
}

Deno.test("by an old command's name hb is that command", async () => {
  const mon = await called("crm_mon", "-1");
  assertEquals([mon.status, mon.complaints], [0, []]);
  assertStringIncludes(mon.printed.join("\n"), "Cluster Summary");
  assertEquals((await called("cl_status", "nodestatus n2")).printed, ["active"]);
  // Its options are its own, those too that hb has for itself.
  assertMatch((await called("crm_resource", "--version")).printed.join(), /^Pacemaker 2/);
});

Deno.test("by any other name it is hb", async () => {
  for (const name of ["hb", "deno", "hb-0.2", "constructor", ""]) {
    assertMatch((await called(name, "version")).printed.join(), /^hb \d/, name);
  }
});

Deno.test("what hb has a command for is done by it, and ends as the old one did", async () => {
  const standby = await called("crm", "node standby n2");
  assertEquals(standby.requests, [{ kind: "standby", node: n2, on: true }]);
  assertEquals((await called("crm", "resource stop web", [])).status, 1);
  assertEquals((await called("crm_resource", "--restart -r web", [])).status, 102);
  const verified = await called("crm_verify", "-x none.xml");
  assertEquals([verified.status, verified.printed, verified.complaints.length], [78, [], 1]);
});

Deno.test("crm_mon prints Pacemaker's error if hb is stopped, and otherwise the actual cause", async () => {
  const stopped = await called("crm_mon", "-1", []);
  assertEquals(stopped.complaints[0], "error: Could not connect to launcher: Connection refused");
  for (const kind of ["refused", "broken"] as const) {
    const request = () => Promise.resolve(refuse({ kind, why: "the cause" }));
    const world = fakeWorld({ changes: { calledAs: "crm_mon", request } });
    assertEquals([await main(["-1"], world), world.complaints[0]], [102, "error: the cause"]);
  }
});

Deno.test("crm_simulate -L is of the cluster as it runs", async () => {
  const { status, printed, complaints } = await called("crm_simulate", "-sL");
  assertEquals([status, complaints], [0, []]);
  assertStringIncludes(printed.join("\n"), "Transition Summary:");
});

Deno.test("the help names all old commands, and how to have them", async () => {
  const help = (await called("hb", "help")).printed.join("\n");
  for (const name of TOOL_NAMES) assertMatch(help, new RegExp(`^ .*\\b${name}\\b`, "m"));
  assertStringIncludes(help, "ln -s /usr/local/bin/hb /usr/local/sbin/crm_mon");
  assertEquals((await called("hb", "tool --names")).printed.join("\n").split("\n"), TOOL_NAMES);
});
