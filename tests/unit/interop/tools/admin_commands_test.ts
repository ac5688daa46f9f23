/**
 * The Pacemaker and Heartbeat commands that administrators use: their output, exit statuses and
 * equivalent hb commands.
 */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { IMITATED_TOOL_NAMES } from "../../../../src/interop/tools/mod.ts";
import { n2 } from "../../views/status/documents.ts";
import { FENCING } from "../../views/status/fencing.ts";
import { callTool, type ToolTestOptions } from "./call_tool.ts";

/**
 * Summarizes a call: its output, the hb commands and requests that it caused, and its exit status.
 */
async function summarize(typed: string, around: ToolTestOptions = {}): Promise<string> {
  const { status, hb, printed, asked } = await callTool(typed, around);
  const instead = hb.map((words) => `hb ${words}`);
  const changes = asked.map(([path, body]) => `${path} ${JSON.stringify(body)}`);
  return [...printed, ...instead, ...changes, ...status === null ? [] : [`[${status}]`]].join(
    " | ",
  );
}

async function check(table: readonly (readonly [typed: string, answer: string])[]): Promise<void> {
  for (const [typed, answer] of table) assertEquals(await summarize(typed), answer, typed);
}

Deno.test("cl_status matches Heartbeat's output and exit statuses", async () => {
  await check([
    ["cl_status hbstatus", "Heartbeat is running on this machine. | [0]"],
    ["cl_status listnodes", "n1 | n2 | [0]"],
    ["cl_status listnodes -p", "[0]"],
    ["cl_status nodestatus n2", "active | [0]"],
    ["cl_status nodestatus -m n2", "The cluster node n2 is active | [0]"],
    ["cl_status nodestatus n9", "[11]"],
    ["cl_status nodetype n1", "normal | [0]"],
    ["cl_status nodeweight n1", "100 | [0]"],
    ["cl_status listhblinks n2", "eth0 | eth1 | [0]"],
    ["cl_status hblinkstatus n2 eth1", "up | [0]"],
    ["cl_status hblinkstatus n2 eth7", "[13]"],
    ["cl_status rscstatus", "local | [0]"],
    ["cl_status rscstatus -m", "This node is holding local resources. | [0]"],
    ["cl_status hbparameter -p deadtime", "10000ms | [0]"],
    ["cl_status hbparameter -p zork", "[1]"],
    ["cl_status zork", "[11]"],
    ["cl_status constructor", "[11]"],
  ]);
  const alone = { noDaemon: true };
  assertEquals(
    await summarize("cl_status hbstatus", alone),
    "Heartbeat is stopped on this machine. | [1]",
  );
  assertEquals(await summarize("cl_status listnodes", alone), "[1]");
});

Deno.test("hb_standby and hb_takeover run hb move for the selected resources", async () => {
  await check([
    ["hb_standby", "hb move vip"],
    ["hb_standby local", "hb move vip"],
    ["hb_standby failback", "There are no resources to move (failback) | [0]"],
    ["hb_takeover", "There are no resources to move (all) | [0]"],
    ["hb_standby some", "[1]"],
    ["hb_standby all all", "[1]"],
  ]);
  const onN2 = { scene: { node: n2 } };
  assertEquals(await summarize("hb_takeover local", onN2), "hb move vip n2");
  assertEquals(
    await summarize("hb_takeover foreign", onN2),
    "There are no resources to move (foreign) | [0]",
  );
});

Deno.test("heartbeat -s prints whether the daemon is running, and heartbeat -k fails and suggests systemctl stop hb", async () => {
  await check([
    ["heartbeat -s", "heartbeat OK [hb 0.10.0] is running on n1 [n1]... | [0]"],
    ["heartbeat -k", "[1]"],
    ["haresources2cib", "hb convert /etc/ha.d"],
    ["haresources2cib --stdout -c /a/ha.cf /a/haresources", "hb convert /a/ha.cf /a/haresources"],
  ]);
  assertStringIncludes((await callTool("heartbeat -k")).complaints.join(), "use systemctl stop hb");
  assertEquals(
    await summarize("heartbeat -s", { noDaemon: true }),
    "heartbeat is stopped. No process | [3]",
  );
});

Deno.test("crm subcommands map to hb commands and control requests", async () => {
  await check(
    [
      ["crm resource stop vip pg", "hb stop vip | hb stop pg"],
      ["crm -w resource start vip", "hb start vip"],
      ["crm resource move pg n2", "hb move pg n2"],
      ["crm resource migrate pg n2 force", "hb move pg n2 --force"],
      ["crm resource move pg n2 PT5M", "[1]"],
      ["crm resource cleanup vip n2", "hb cleanup vip --node n2"],
      ["crm resource refresh force", "hb cleanup"],
      ["crm resource unmanage vip", "hb unmanage vip"],
      ["crm resource status vip", "resource vip is running on: n1 | [0]"],
      ["crm resource failcount pg show n2", "scope=status  name=fail-count-pg value=3 | [0]"],
      [
        "crm resource failcount pg delete n2",
        '/control/cleanup {"resource":"pg","node":"n2"} | [0]',
      ],
      ["crm resource meta vip set target-role Stopped", '/control/stop {"resource":"vip"} | [0]'],
      ["crm resource meta gone show target-role", "Stopped | [0]"],
      ["crm resource param vip show address", "10.0.0.100/24 | [0]"],
      ["crm node standby n2", "hb standby n2"],
      ["crm node online", "hb online"],
      ["crm node maintenance", "hb maintenance on n1"],
      ["crm node ready n2", "hb maintenance off n2"],
      ["crm node fence n2", "hb fence n2"],
      ["crm node attribute n1 show site", "scope=nodes  name=site value=north | [0]"],
      ["crm configure property maintenance-mode=true", "hb maintenance on"],
      ["crm configure verify", "hb check"],
      ["pcs resource disable vip", "hb stop vip"],
      ["pcs node unstandby n2", "hb online n2"],
    ],
  );
  for (
    const typed of [
      "crm resource move",
      "crm resource",
      "crm configure primitive x",
      "pcs zork",
    ]
  ) {
    const { status, complaints } = await callTool(typed);
    assertEquals([status, complaints.length > 0], [1, true], typed);
  }
  assertMatch(await summarize("crm"), /^hb supports these crm commands:.*\[1\]$/s);
  assertEquals(await summarize("pcs cluster unstandby n2"), "hb online n2");
});

Deno.test("crm configure show prints crm's syntax and redacts secrets", async () => {
  const { printed } = await callTool("crm configure show");
  const text = printed.join("\n");
  for (
    const part of [
      "node 1: n1 \\\n        attributes site=north\n",
      "primitive vip hb:vip \\\n        params address=10.0.0.100/24 interface=eth0 \\\n",
      'params pgdata="/pg data" repuser=rep password=****** \\\n',
      "op monitor interval=9s role=Promoted\n",
      "clone pg-clone pg \\\n        meta promotable=true\n",
      "location near gone rule 50: site eq north\n",
      "order first-vip Mandatory: vip gone\n",
      "property cib-bootstrap-options: \\\n",
    ]
  ) assertStringIncludes(text, part);
  assertEquals((await callTool("crm configure show first-vip")).printed.length, 1);
  assertEquals(await summarize("crm configure show none"), "[1]");
});

Deno.test("crm_attribute turns standby and maintenance mode on or off through hb's runtime settings", async () => {
  await check([
    ["crm_attribute -N n2 -n standby -v on", '/control/standby {"node":"n2"} | [0]'],
    ["crm_attribute -N n2 -n standby -D", '/control/online {"node":"n2"} | [0]'],
    [
      "crm_attribute -N n2 -n maintenance -v true",
      '/control/maintenance {"on":true,"node":"n2"} | [0]',
    ],
    [
      "crm_attribute -n maintenance-mode -v true",
      '/control/maintenance {"on":true,"node":null} | [0]',
    ],
    ["crm_attribute -N n2 -n standby -l reboot -v on", '/control/standby {"node":"n2"} | [0]'],
    ["crm_attribute -N n2 -n standby -l reboot -D", '/control/online {"node":"n2"} | [0]'],
    ["crm_attribute -N n2 -n maintenance -l reboot -v on", "[3]"],
    ["crm_attribute -N n2 -n standby -G -q", "off | [0]"],
  ]);
});

Deno.test("crm_simulate, crm_verify and stonith_admin map to hb commands", async () => {
  await check([
    ["crm_simulate -sL", "hb simulate running --scores"],
    [
      "crm_simulate -Sx cib.xml -d n1 -i web_monitor_10000@n1=7",
      "hb simulate --cib cib.xml --node-down n1 --fail web@n1",
    ],
    ["crm_simulate", "[1]"],
    ["crm_simulate -L -i web", "[64]"],
    ["crm_verify -LV", "hb check"],
    ["crm_verify -x cib.xml", "hb simulate --cib cib.xml --verify"],
    ["stonith_admin -C n2", "hb fence confirm n2 --yes"],
    ["stonith_admin --reboot n2 -t 30", "hb fence n2 --action reboot --timeout 30s"],
    ["stonith_admin -H *", "hb fence list"],
    ["stonith_admin -R x", "[3]"],
    ["crmadmin -D", "Designated Controller is: n2 | [0]"],
    ["crmadmin -Dq", "n2 | [0]"],
  ]);
  const device = FENCING.devices[0]!;
  const devices = await callTool("stonith_admin -L", { scene: { fencing: FENCING } });
  assertEquals([devices.printed[0], devices.status], [device.name, 0]);
});

Deno.test("crm_resource prints the resource list, parameter values, operation history and whether a resource is running", async () => {
  await check([
    ["crm_resource -r pg -g password", "Geheim1 | [0]"],
    ["crm_resource -r pg -g none", "[0]"],
    ["crm_resource -r gone -m -g target-role", "Stopped | [0]"],
    [
      "crm_resource -U -r vip",
      '/control/clear {"resource":"vip","node":null,"promoted":false} | [0]',
    ],
    ["crm_resource -U -r none", "[105]"],
    ["crm_resource -Y -r vip", "Resource vip is running | [0]"],
    ["crm_resource --restart -r vip", "hb restart vip"],
    ["crm_resource --wait", "[3]"],
  ]);
  const operations = await callTool("crm_resource --list-operations -N n1 -r vip");
  assertMatch(
    operations.printed.join(),
    /^vip \(hb:vip\): Started: vip_start_0 \(node=n1, .* rc=0, .*: complete$/,
  );
  assertEquals((await callTool("crm_resource -L")).printed[0], "Full List of Resources:");
});

Deno.test("cibadmin --upgrade changes nothing, and --query prints a section or a resource", async () => {
  assertEquals(await summarize("cibadmin --upgrade"), "[107]");
  assertMatch(
    await summarize("cibadmin --upgrade --force"),
    /^There is nothing to upgrade: .* \[0\]$/,
  );
  const { printed } = await callTool("cibadmin -Q -o resources");
  assertEquals([printed[0], printed.at(-1)], ["<resources>", "</resources>"]);
  assertStringIncludes(printed.join("\n"), '<primitive id="pg" class="ocf" provider="heartbeat"');
  assertEquals(printed.join().includes("Geheim1"), false);
  assertMatch(
    (await callTool("cibadmin -Q --xpath //primitive[@id='vip']")).printed[0]!,
    /^<primitive id="vip"/,
  );
});

Deno.test("if an imitated Pacemaker or Heartbeat tool rejects its arguments, it always prints a message", async () => {
  for (const name of IMITATED_TOOL_NAMES) {
    for (const args of ["", " --zork", " -x", " --help", " status"]) {
      const { status, hb, printed, complaints } = await callTool(`${name}${args}`);
      const hasResponded = hb.length > 0 || status === 0 || printed.length + complaints.length > 0;
      assertEquals(hasResponded, true, `${name}${args}`);
    }
  }
});

Deno.test("crm and crm_resource pass their force option to hb, which allows a move to a node that is not ready", async () => {
  await check([
    ["crm -F resource move vip", "hb move vip --force"],
    ["crm resource ban vip n1 force", "hb ban vip n1 --force"],
    ["crm --force node standby n1", "hb standby n1 --force"],
  ]);
  for (const command of ["crm_resource -M -r vip", "crm_resource -B -r vip -N n1"]) {
    const answers = [await summarize(`${command} -f`), await summarize(command)];
    assertEquals(answers.map((text) => text.includes('"force":true')), [true, false]);
  }
});
