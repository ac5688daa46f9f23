/** The migration example: hb on node2 takes over from the real Heartbeat 3 on node1. */
import { assertEquals } from "@std/assert";
import {
  awaitServingGuest,
  installHb,
  readExampleConfig,
  scenario,
  startHb,
  VIP,
  writeHostNameWebPages,
} from "./lab/scenario.ts";

const FILES = {
  "ha.cf":
    "keepalive 1\ndeadtime 10\ninitdead 20\nbcast eth0\nauto_failback off\nnode node1 node2\ncrm off\n",
  haresources: `node1 IPaddr2::${VIP}/24/eth0 nginx\n`,
  authkeys: "auth 1\n1 sha1 secret-of-the-lab\n",
};

scenario(
  "with heartbeat.toml, hb takes over if the node that runs Heartbeat 3 loses power",
  {},
  async (lab) => {
    const [node1, node2] = [lab.guest(1), lab.guest(2)];
    await writeHostNameWebPages(lab.guests);
    for (const [name, text] of Object.entries(FILES)) {
      for (const guest of lab.guests) await guest.write(`/etc/ha.d/${name}`, text, "600");
    }
    await node1.sh("systemctl start heartbeat");
    await installHb([node2], await readExampleConfig("heartbeat"));
    await awaitServingGuest(lab, [node1]);
    await startHb([node2]);
    await node1.until("cl_status nodestatus node2 | grep -x active");
    await node2.until("curl -fs localhost:7694/health");
    assertEquals(await node2.hasAddress(VIP), false);
    await node1.powerOff();
    await awaitServingGuest(lab, [node2]);
  },
);
