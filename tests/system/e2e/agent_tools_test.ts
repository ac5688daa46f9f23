/**
 * Runs Pacemaker's own agents on two nodes whose /run is mounted noexec. On n2, /usr/local is also
 * read-only.
 */
import { assertEquals, assertNotMatch, assertStringIncludes } from "@std/assert";
import { labClusterToml, type LabNode, until } from "../../../src/cli/demo/lab/mod.ts";
import { awaitAllReportActive, EVENTUAL_TIMEOUT_MS, GROUP_NAME, scenario } from "./scenario.ts";

const GATEWAY = "10.77.0.100";

const RESOURCES = `
[[resource]]
name = "ping"
agent = "ocf:pacemaker:ping"
monitor = "1s"
params = { host_list = "${GATEWAY}", dampen = "1h", attempts = 1, timeout = 10, use_fping = 0 }
[[clone]]
name = "ping-clone"
of = "ping"
[[resource]]
name = "db"
agent = "ocf:heartbeat:Stateful"
monitor = "off"
params = { password = "Geheim1" }
[[clone]]
name = "db-clone"
of = "db"
promotable = true
[[resource]]
name = "${GROUP_NAME}"
agent = "ocf:heartbeat:Dummy"
[[location]]
resource = "${GROUP_NAME}"
rule = "not_defined pingd or pingd lt 1 or #uname ne n1"
score = "-INFINITY"
`;

const asAgent = (node: LabNode, command: string): Promise<string> =>
  node.shell(`OCF_RESOURCE_INSTANCE=db /run/hb/bin/${command}`);

const prints = (node: LabNode, script: string, text: string): Promise<unknown> =>
  until(
    `${script} prints ${text} on ${node.name}`,
    EVENTUAL_TIMEOUT_MS,
    async () => (await node.shell(`${script} 2>&1 || true`)).includes(text),
  );

scenario(
  "if /run is mounted noexec, resource agents can still call Pacemaker's tools, such as crm_resource and attrd_updater",
  {
    needs: {
      "/usr/lib/ocf/resource.d/pacemaker/ping": "pacemaker-resource-agents",
      "/usr/lib/ocf/resource.d/heartbeat/Stateful": "resource-agents",
      ping: "iputils-ping",
    },
  },
  async (lab) => {
    const [n1, n2] = [lab.node(1), lab.node(2)];
    const file = labClusterToml({ nodes: lab.names, directory: lab.directory, groups: [] });
    await lab.configure(file.replace(/^(deadtime|initdead) = .*/gm, '$1 = "20s"') + RESOURCES);
    for (const [node, mode] of [[n1, "rw"], [n2, "ro"]] as const) {
      await node.shell("mount -o remount,bind,noexec /run");
      await node.shell(`mount -t tmpfs -o ${mode},mode=755 tmpfs /usr/local`);
      node.start();
    }
    await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
    await prints(n1, "/run/hb/bin/crm_resource -W -r db", "Promoted");

    const state = `ls /run/hb/agents/Dummy-${GROUP_NAME}.state`;
    await n1.shell(`ip route add blackhole ${GATEWAY}`);
    await prints(n2, "/run/hb/bin/attrd_updater -Q -n pingd -N N1", 'value="0"');

    for (const node of lab.nodes) {
      await asAgent(node, "crm_resource -r db -z -p cpu -v Geheim1 || true");
      const warning = "Agent call refused (db): crm_resource -r db -z -p cpu -v **** exited with 3";
      await prints(node, `cat ${node.logFile}`, warning);
      assertNotMatch(await Deno.readTextFile(node.logFile), /by root|cannot run hb's tools/);
    }
    assertStringIncludes(await Deno.readTextFile(n2.logFile), "Cannot install the tool client");

    // Imitate the pgsql agent, which bans a standby whose data is newer than the primary's.
    await prints(n2, "ls /run/hb/agents", "Stateful-db");
    assertEquals(await asAgent(n2, "crm_resource -B -r db -N n2 -Q"), "");
    await prints(n2, "ls /run/hb/agents/Stateful-*", "No such file");

    // The service must still run on n1, although the ping checks are failing and the DC has since
    // completed a transition. The dampening delay holds back the change of the `pingd` attribute.
    await n1.shell(state);
    await prints(n1, `/run/hb/bin/attrd_updater -n pingd -Y -d 0; ${state}`, "No such file");
  },
);
