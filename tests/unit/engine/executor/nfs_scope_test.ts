/** Tests the default of nfsserver's `nfs_server_scope`. */
import { assert, assertEquals } from "@std/assert";
import { parseConfig } from "../../../../src/config/mod.ts";
import {
  agentInvocationOf,
  deriveResourceExecutorConfig,
} from "../../../../src/engine/executor/mod.ts";
import { asInstant, asNodeName } from "../../../../src/model/mod.ts";
import { HOST } from "./agents.ts";
import { ExecutorRig, NOT_RUNNING } from "./executor_rig.ts";

const EXAMPLE = Deno.readTextFileSync(new URL("../../../../config/nfs.toml", import.meta.url));

/** Returns the scope that the agent receives at a start. */
function scopeIn(text: string): string | undefined {
  const { config, problems } = parseConfig(text, "");
  assert(config !== null);
  assertEquals(problems, []);
  const rules = deriveResourceExecutorConfig(config, new Map(), asNodeName("node1"));
  const rig = new ExecutorRig([]);
  rig.executor.configure(rules, asInstant(0));
  for (rig.tick(); rig.running.size > 0; rig.tick()) rig.end(NOT_RUNNING);
  rig.order("server", "start");
  const [start] = rig.running.values();
  assert(start?.action === "start");
  // A changed definition would restart a running server.
  assertEquals(start.resource.params, config.resources.find(({ id }) => id === "server")?.params);
  return agentInvocationOf(start, HOST)?.env["OCF_RESKEY_nfs_server_scope"];
}

Deno.test("an NFS server's default scope is a host name that depends only on its virtual IP", () => {
  assertEquals(scopeIn(EXAMPLE), "nfs-192-168-1-100");
  assertEquals(scopeIn(EXAMPLE.replace('"192.168.1.100"', '"2001:db8::9/64"')), "nfs-2001-db8--9");
  assertEquals(scopeIn(EXAMPLE.replace(', "vip"]', "]")), "nfs-files-server");
});

Deno.test("a configured scope is kept, even an empty one", () => {
  for (const scope of ["files", ""]) {
    assertEquals(scopeIn(EXAMPLE.replace(/^# (nfs_server_scope = ).*/m, `$1"${scope}"`)), scope);
  }
});

Deno.test("a cloned NFS server gets no scope", () => {
  const text = `${EXAMPLE.replace('"server", ', "")}[[clone]]\nname = "servers"\nof = "server"\n`;
  assertEquals(scopeIn(text), undefined);
});
