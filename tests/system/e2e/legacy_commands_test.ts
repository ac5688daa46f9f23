/**
 * Runs Heartbeat's and Pacemaker's commands, as symlinks to the hb executable, on a live cluster.
 */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import type { DemoLab, LabNode } from "../../../src/cli/demo/lab/mod.ts";
import {
  awaitAllReportActive,
  awaitNoActiveNode,
  awaitSoleActiveNode,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  HB,
  PATIENT,
  scenarioServedByN1,
} from "./scenario.ts";

/** Creates the symlinks as `hb help tool` describes, and returns their directory. */
async function makeSymlinks({ directory: labDirectory, nodes: [node] }: DemoLab): Promise<string> {
  const directory = `${labDirectory}/sbin`;
  const [hb] = HB;
  await node?.shell(
    `mkdir -p ${directory}; for name in $(${hb} tool --names); do ln -s ${hb} ${directory}/$name; done`,
  );
  return directory;
}

scenarioServedByN1(
  "Heartbeat's and Pacemaker's commands query and control a live cluster",
  PATIENT,
  async (stage) => {
    const { lab, n1, n2, addressMonitor } = stage;
    const directory = await makeSymlinks(lab);
    /** Runs a shell command, and returns its output followed by its exit status in brackets. */
    const runInShell = (node: LabNode, command: string): Promise<string> =>
      node.shell(
        `PATH=${directory}:$PATH HB_SOCKET=${node.socket}; export PATH HB_SOCKET; ` +
          `(${command}) 2>&1; echo "[$?]"`,
      );

    const screen = await runInShell(n2, "crm_mon -Afr1");
    assertMatch(screen, /Online: \[ n1 n2 \][^]*Resource Group: web:[^]*\[0\]\n$/);
    assertMatch(
      await runInShell(n1, "crm_mon -1 --output-as=xml"),
      /<group id="web" number_resources="2"/,
    );
    assertMatch(await runInShell(n1, "crm_resource -W -r web-vip"), /is running on: n1\n\[0\]/);
    assertEquals(await runInShell(n1, "cl_status rscstatus"), "local\n[0]\n");
    assertEquals(await runInShell(n2, "cl_status nodestatus n1"), "active\n[0]\n");

    // hb_standby moves the group to n2, and does not ban it from n1. In Heartbeat's terms, the
    // group is now "foreign" to n1 and no longer "local". On n1, `hb_takeover local` therefore
    // moves nothing, and `hb_takeover foreign` moves the group back.
    assertMatch(await runInShell(n1, "hb_standby"), /^web now runs on n2 .*\n\[0\]/);
    await awaitSoleActiveNode(addressMonitor, "n2", EVENTUAL_TIMEOUT_MS);
    assertMatch(await runInShell(n1, "hb_takeover local"), /There are no resources to move/);
    assertMatch(await runInShell(n1, "hb_takeover foreign"), /^web now runs on n1 .*\n\[0\]/);
    await awaitSoleActiveNode(addressMonitor, "n1", EVENTUAL_TIMEOUT_MS);

    assertMatch(await runInShell(n2, "crm resource stop web"), /^web is stopped .*\n\[0\]/);
    await awaitNoActiveNode(addressMonitor);
    assertMatch(await runInShell(n2, "crm resource start web"), /^web runs on n1 .*\n\[0\]/);
    assertMatch(await runInShell(n2, "crm node standby n1"), /^n1 is in standby .*\n\[0\]/);
    await awaitAllReportActive(lab, "n2", EVENTUAL_TIMEOUT_MS);
    assertEquals(await runInShell(n1, "crm_standby -G -q"), "on\n[0]\n");
    assertMatch(await runInShell(n1, "crm node online"), /^n1 is online .*\n\[0\]/);

    const asked = await runInShell(n1, "crm configure rsc_defaults migration-threshold=1");
    assertMatch(asked, /\n\[0\]\n$/);
    assertMatch(await runInShell(n2, "crm configure show web-service"), /migration-threshold=1\b/);
    assertMatch(await runInShell(n1, "crm configure show"), /^group web web-vip web-service/m);
    const planned = await runInShell(n1, "crm_simulate -SL --node-down n2");
    assertStringIncludes(planned, "Transition Summary:");
    assertMatch(planned, /web-vip +\( +n1 \)/);
    assertMatch(await runInShell(n1, `crm_resource --why -r ${GROUP_NAME}`), /is running\n\[0\]/);

    // hb gives resource agents their own versions of the Pacemaker commands. Test those too. Each
    // queries the daemon, and runs the hb executable if the daemon cannot handle the command.
    const agents = n1.socket.replace(/[^/]+$/, "bin");
    assertMatch(
      await runInShell(n1, `${agents}/crmadmin -D`),
      /^Designated Controller is: n[12]\n\[0\]/,
    );
    assertMatch(
      await runInShell(n1, `${agents}/crm_simulate -Ls`),
      /Transition Summary:[^]*\[0\]\n$/,
    );
  },
);
