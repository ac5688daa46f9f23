import { assertEquals } from "@std/assert";
import { daemonPathsOf } from "../../../src/daemon/core/paths.ts";
import { testInOwnProcess } from "../../support/own_process.ts";

/** Returns the daemon's paths when only these environment variables are set. */
function pathsWith(
  variables: Record<string, string>,
  options: { state?: string; socket?: string },
) {
  const names = ["HB_SOCKET", "RUNTIME_DIRECTORY", "STATE_DIRECTORY"];
  for (const name of names) Deno.env.delete(name);
  for (const [name, value] of Object.entries(variables)) Deno.env.set(name, value);
  const { state, socket, agents } = daemonPathsOf({ config: "c", version: "v", ...options });
  return [state, socket, agents];
}

testInOwnProcess(
  import.meta,
  "the daemon takes its paths from its options first, then from $HB_SOCKET, systemd's variables and the defaults",
  () => {
    assertEquals(pathsWith({}, {}), ["/var/lib/hb", "/run/hb/hb.sock", "/run/hb/agents"]);
    const systemd = { RUNTIME_DIRECTORY: "/run/a:/run/b", STATE_DIRECTORY: "/var/lib/a" };
    assertEquals(pathsWith(systemd, {}), ["/var/lib/a", "/run/a/hb.sock", "/run/a/agents"]);
    const variable = { ...systemd, HB_SOCKET: "/s/x.sock" };
    assertEquals(pathsWith(variable, {}), ["/var/lib/a", "/s/x.sock", "/s/agents"]);
    const options = { state: "/o/state", socket: "o.sock" };
    assertEquals(pathsWith(variable, options), ["/o/state", "o.sock", `${Deno.cwd()}/agents`]);
  },
);
