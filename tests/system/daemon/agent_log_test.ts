/** Logs the output of the real ocf_log. */
import { assertEquals } from "@std/assert";
import { existsSync } from "node:fs";
import { AgentRunner } from "../../../src/daemon/agent/run_agent.ts";
import { HOST, operation, resource } from "../../unit/engine/executor/agents.ts";

Deno.test("a successful agent's ocf_log lines are logged at their level and redacted", {
  ignore: !existsSync("/usr/lib/ocf/lib/heartbeat/ocf-shellfuncs"),
}, async () => {
  const dir = await Deno.makeTempDir();
  try {
    await Deno.mkdir(`${dir}/resource.d/test`, { recursive: true });
    const script = `#!/bin/sh
OCF_ROOT=/usr/lib/ocf
. $OCF_ROOT/lib/heartbeat/ocf-shellfuncs
ocf_log info "login with $OCF_RESKEY_password"
ocf_log warn "slow since 10:00:00 ERROR: disk"
ocf_log err "no score"
ocf_exit_reason "no peer"
echo "NFS: ready"
`;
    await Deno.writeTextFile(`${dir}/resource.d/test/db`, script, { mode: 0o755 });
    const lines: string[] = [];
    await new Promise((finished) =>
      new AgentRunner(
        { ...HOST, stateDir: dir, ocfRoot: dir },
        finished,
        undefined,
        ({ level, text }) => lines.push(`${level}: ${text}`),
      ).run(operation(resource("ocf:test:db", { password: "swordfish" }), "start"))
    );
    assertEquals(lines, [
      "info: Agent output (r1 start): login with ****",
      "warning: Agent output (r1 start): slow since 10:00:00 ERROR: disk",
      "error: Agent output (r1 start): no score",
      "error: Agent output (r1 start): no peer",
      "info: Agent output (r1 start): NFS: ready",
    ]);
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
});
