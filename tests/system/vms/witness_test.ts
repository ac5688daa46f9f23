/** Tests config/witness.toml with a witness node and the kernel's real watchdog driver. */
import { assert, assertEquals } from "@std/assert";
import {
  awaitServingGuest,
  installHb,
  readExampleConfig,
  scenario,
  startHb,
  VIP,
  writeHostNameWebPages,
} from "./lab/scenario.ts";

const guests = ["node1", "node2", "witness"];

scenario(
  "witness.toml example: the watchdog resets a node whose daemon hangs, and a power failure causes a failover",
  { guests },
  async (lab) => {
    const nodes = [lab.guest(1), lab.guest(2)];
    const config = (await readExampleConfig("witness"))
      .replace('deadtime = "10s"', 'deadtime = "30s"').replace('timeout = "7s"', 'timeout = "21s"');
    await writeHostNameWebPages(nodes);
    await installHb(lab.guests, config);
    await startHb(lab.guests);
    await lab.guest(3).until("hb status | grep 'Watchdog: armed on node1, node2 and witness'");
    const hung = await awaitServingGuest(lab, nodes);
    const peer = lab.guest(3 - hung.number);

    console.log("The watchdog resets the host before the takeover");
    await hung.sh("sync; systemctl kill --kill-who=main -s STOP hb");
    await lab.sh(`while curl -s --noproxy '*' -m 3 http://192.168.1.${hung.number}/; do
    test $SECONDS -lt 120; sleep 0.5; done`);
    assertEquals(await peer.hasAddress(VIP), false);
    await awaitServingGuest(lab, [peer]);

    console.log("The node reports the reset after its boot");
    await hung.until("journalctl -b -u hb | grep 'Watchdog reset: /dev/watchdog0'");
    await peer.until("hb status | grep 'Watchdog: armed on node1, node2 and witness'");
    await hung.sh("hb history | grep 'Watchdog reset'; hb why | grep 'Watchdog reset'");

    console.log("The service survives a power failure");
    const active = await awaitServingGuest(lab, nodes);
    const standby = lab.guest(3 - active.number);
    await active.powerOff();
    await awaitServingGuest(lab, [standby]);
    assert(await standby.hasAddress(VIP));
  },
);
