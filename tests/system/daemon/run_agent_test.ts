/** Runs the agents of the package resource-agents. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import type { AgentAction } from "../../../src/model/mod.ts";
import { runAgentMetadataOrValidation } from "../../../src/daemon/agent/run_agent.ts";
import { AgentTraitsCache } from "../../../src/daemon/agent/metadata.ts";
import { operation, resource } from "../../unit/engine/executor/agents.ts";
import { onHost, run } from "../../unit/daemon/run_agent_rig.ts";

const HAS_AGENTS = await Deno.stat("/usr/lib/ocf/resource.d/heartbeat/Dummy")
  .then(() => true, () => false);
if (!HAS_AGENTS) {
  console.log(
    "skipped: tests of OCF agents, because the package resource-agents is not installed",
  );
}

Deno.test({
  name: "ocf:heartbeat:Dummy is probed, started, monitored and stopped",
  ignore: !HAS_AGENTS,
  fn: () =>
    onHost(async (host) => {
      const dummy = (action: AgentAction) =>
        run(operation("ocf:heartbeat:Dummy", action, { interval: 10_000 }), host);
      assertEquals(await dummy("probe"), "stopped (not running)");
      assertEquals(await dummy("start"), "done (ok)");
      assertEquals(await dummy("probe"), "running (ok)");
      assertEquals(await dummy("monitor"), "running (ok)");
      assertEquals(await dummy("stop"), "done (ok)");
      assertEquals(await dummy("monitor"), "stopped (not running) No process state file found");
      assertEquals(await dummy("stop"), "done (ok)");
      assertEquals(await dummy("announce"), "done (ok)");
    }),
});

Deno.test({
  name:
    "hb reads operation timeouts from the meta-data of installed agents, and reports an agent that is not installed",
  ignore: !HAS_AGENTS,
  fn: () =>
    onHost(async (host) => {
      const agents = ["Dummy", "Delay", "IPaddr2", "nginx", "Dummy", "NoSuch"]
        .map((type) => resource(`ocf:heartbeat:${type}`));
      const timing = { wait: 20_000, repeat: 60_000 };
      const catalog = new AgentTraitsCache(host.stateDir, () => {}, () => {}, timing);
      const traits = await catalog.load([...agents, resource("lsb:nginx")], host);
      await catalog.close();
      const timeouts = { start: 30_000, stop: 30_000, monitor: 30_000 };
      const delay = { timeouts, reload: null, secrets: [], pidFiles: [] };
      assertEquals(traits.get("ocf:heartbeat:Delay"), delay);
      assertEquals(traits.get("ocf:heartbeat:nginx")?.timeouts.stop, 60_000);
      assertEquals(traits.get("ocf:heartbeat:IPaddr2")?.timeouts.start, 20_000);
      assertStringIncludes(traits.get("ocf:heartbeat:NoSuch")?.problem ?? "", "install it");
      assertEquals(traits.size, 6);
    }),
});

Deno.test({
  name:
    "if a parameter is invalid, running an OCF agent's validate-all returns the agent's exit status and error message",
  ignore: !HAS_AGENTS,
  fn: () =>
    onHost(async (host) => {
      const dummy = resource("ocf:heartbeat:Dummy", { state: "/proc/no/such/dir" });
      const outcome = await runAgentMetadataOrValidation(dummy, "validate-all", host, 20_000);
      assert(outcome?.kind === "exited" && outcome.status === 2);
      assertStringIncludes(outcome.output, "is not writable");
    }),
});
