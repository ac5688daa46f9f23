/** Tests SBD fencing with the distribution's sbd and fence_sbd, without Corosync. */
import { assertEquals, assertNotMatch, assertStringIncludes } from "@std/assert";
import type { Guest } from "./lab/guest.ts";
import {
  awaitServingGuest,
  installHb,
  readExampleConfig,
  scenario,
  startHb,
  VIP,
  writeHostNameWebPages,
} from "./lab/scenario.ts";

const DISK = "/dev/vdc";
const BOOT_ID = "cat /proc/sys/kernel/random/boot_id";
const IS_READY = `hb status >status || true
  grep 'Online:.*node1 node2' status; ! grep 'SBD not ready' status`;

async function links(guest: Guest, state: "up" | "down"): Promise<void> {
  await guest.link("eth0", state);
  await guest.link("eth1", state);
}

scenario(
  "with the example sbd.toml, SBD fencing requires a running sbd, and resources fail over after a power failure",
  {},
  async (lab) => {
    await writeHostNameWebPages(lab.guests);
    await installHb(
      lab.guests,
      await readExampleConfig("sbd", { "/dev/disk/by-id/scsi-SBD": DISK }),
    );
    await lab.guest(1).sh(`sbd -d ${DISK} -1 15 -4 30 create`);
    assertStringIncludes(await lab.guest(1).sh("hb check"), "sbd is not running");
    for (const guest of lab.guests) {
      await guest.sh(`echo SBD_DEVICE=${DISK} >>/etc/default/sbd; systemctl enable --now hb-sbd`);
      // The frozen daemon would be replaced before its peer tries to fence it.
      await guest.sh(`mkdir -p /etc/systemd/system/hb.service.d
        printf '[Service]\\nWatchdogSec=1h\\n' >/etc/systemd/system/hb.service.d/hang.conf
        systemctl daemon-reload`);
    }
    assertNotMatch(await lab.guest(1).sh("hb check"), /SBD not ready/);
    assertNotMatch(
      await lab.guest(1).sh(
        `sed '/devices =/d; s,"fence_sbd","external/sbd",' /etc/hb/cluster.toml >plugin.toml
      hb fence test sbd --config plugin.toml; hb check plugin.toml`,
      ),
      /SBD not ready/,
    );
    await startHb(lab.guests);
    const first = await awaitServingGuest(lab, lab.guests);
    const second = lab.guest(3 - first.number);

    console.log("sbd outlives hb, and refuses a manual stop");
    const pid = await second.sh("cat /run/sbd.pid");
    await second.sh("systemctl stop hb hb-cleanup; systemctl start hb; ! systemctl stop hb-sbd");
    assertEquals(await second.sh("cat /run/sbd.pid"), pid);
    await first.until(IS_READY);

    console.log("A node without sbd is not fenced, and keeps its resources");
    await first.sh("kill $(cat /run/sbd.pid)");
    await second.until(`hb status | grep 'cannot fence ${first.name}: sbd is not running'`);
    await first.sh("systemctl kill --kill-who=main -s STOP hb");
    await second.until(`journalctl -u hb | grep 'SBD not ready on ${first.name}'`);
    await second.until(`hb status | grep 'UNCLEAN: ${first.name}'`);
    assertNotMatch(await second.sh(`sbd -d ${DISK} list`), /reset/);
    assertEquals([await first.hasAddress(VIP), await second.hasAddress(VIP)], [true, false]);
    await first.sh("systemctl kill --kill-who=main -s CONT hb");
    await second.until("hb status | grep 'Online:.*node1 node2'");
    await first.sh("systemctl start hb-sbd");
    await second.until(IS_READY);

    console.log("The loser of a network partition is reset, and sbd starts again at boot");
    const active = await awaitServingGuest(lab, lab.guests);
    const victim = lab.guest(3 - active.number);
    const [activeBoot, victimBoot] = [
      await active.sh(BOOT_ID),
      await victim.sh(`sync; ${BOOT_ID}`),
    ];
    await links(victim, "down");
    await active.until("journalctl -u hb | grep 'Fence action succeeded'");
    await links(victim, "up");
    await victim.until(`test $(${BOOT_ID}) != ${victimBoot}`);
    assertEquals(await active.sh(BOOT_ID), activeBoot);
    await victim.until("systemctl is-active hb");
    await victim.until(IS_READY);

    console.log("The service survives a power failure");
    assertEquals([await active.hasAddress(VIP), await victim.hasAddress(VIP)], [true, false]);
    await active.powerOff();
    await awaitServingGuest(lab, [victim]);
    assertStringIncludes(await victim.sh(`sbd -d ${DISK} list`), `${active.name}\treset`);
  },
);
