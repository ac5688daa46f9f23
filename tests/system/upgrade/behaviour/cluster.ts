/** The two-node cluster on which the administrator's script runs. */
import { type DemoLab, labClusterToml, runLabCommand } from "../../../../src/cli/demo/lab/mod.ts";
import type { LabCommandResult } from "../../../../src/cli/demo/lab/command.ts";
import { SERVICE_ADDRESS } from "../../e2e/scenario.ts";
import AGENT from "./agent.sh" with { type: "text" };
import ALERT from "./alert.sh" with { type: "text" };

const TOOLS = ["hb", "pcs", "crm_attribute", "crm_mon", "crm_resource", "crm_standby"];

/** Only the crash waits for the deadtime. */
const TIMERS = { deadtime: "8s", initdead: "2m", defaults: 'monitor = "1s"' };

const resources = (directory: string): string => `
[[group]]
name = "web"
members = ["vip", "proxy"]
prefer = ["n1"]

[[resource]]
name = "vip"
agent = "hb:vip"
params = { address = "${SERVICE_ADDRESS}/24", interface = "eth0", drain = "60s" }

[[resource]]
name = "proxy"
agent = "ocf:test:Service"
stateless = true

[[resource]]
name = "app"
agent = "ocf:test:Service"
params = { colour = "crimson" }
prefer = ["n1"]
check = { command = ["test", "!", "-e", "/run/app.sick"], interval = "1s", timeout = "30s" }

[[clone]]
name = "dbs"
of = "db"
promotable = true

[[resource]]
name = "db"
agent = "ocf:test:Service"

[fencing]
enabled = false

[[alert]]
name = "ops"
command = "${directory}/alert"
on = ["condition", "node", "resource"]
`;

/** Starts the daemons without waiting for them. */
export async function startCluster(lab: DemoLab): Promise<void> {
  const { directory, names: nodes } = lab;
  await Deno.mkdir(`${directory}/agents/test`, { recursive: true });
  await Deno.writeTextFile(`${directory}/agents/test/Service`, AGENT, { mode: 0o755 });
  await Deno.mkdir(`${directory}/tools`);
  for (const tool of TOOLS) await Deno.symlink(lab.hb[0], `${directory}/tools/${tool}`);
  await Deno.writeTextFile(`${directory}/alert`, ALERT, { mode: 0o755 });
  await Deno.writeTextFile(`${directory}/alerts`, "");
  // A timed retry would reach each cluster in a different step.
  const base = labClusterToml({ nodes, directory, groups: [], ...TIMERS })
    .replace("[cluster]", "[cluster]\nretry_failed = false");
  await lab.configure(base + resources(directory));
  for (const node of lab.nodes) {
    await node.shell(`mount --bind ${directory}/agents /usr/lib/ocf/resource.d`);
    node.start();
  }
}

/** Runs a line of shell on n1, which never crashes. */
export function shell(lab: DemoLab, line: string): Promise<LabCommandResult> {
  const { space, directory } = lab.node(1);
  const path = `PATH=${lab.directory}/tools:/usr/sbin:/usr/bin`;
  return runLabCommand(space.enter(["env", "-C", directory, path, "sh", "-c", line]));
}
