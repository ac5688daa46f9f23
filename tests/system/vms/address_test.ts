/**
 * Tests the example configurations whose service runs on both hosts, so that only virtual IPs move.
 */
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

scenario(
  "with address.toml, the virtual IP fails over if the active node loses power",
  {},
  async (lab) => {
    await writeHostNameWebPages(lab.guests);
    await Promise.all(lab.guests.map((guest) => guest.sh("systemctl start nginx")));
    await installHb(lab.guests, await readExampleConfig("address"));
    await startHb(lab.guests);
    const active = await awaitServingGuest(lab, lab.guests);
    const standby = lab.guest(3 - active.number);
    assertEquals(await standby.hasAddress(VIP), false);
    await active.powerOff();
    await awaitServingGuest(lab, [standby]);
  },
);

scenario(
  "with haproxy.toml, the surviving node serves both virtual IPs if its peer loses power",
  {},
  async (lab) => {
    const [node1, node2] = [lab.guest(1), lab.guest(2)];
    for (const guest of lab.guests) {
      await guest.sh(
        "cat >>/etc/haproxy/haproxy.cfg",
        `frontend web\n bind :80\n monitor-uri /healthz\n` +
          ` http-request return content-type text/plain string ${guest.name}\n`,
      );
    }
    await installHb(lab.guests, await readExampleConfig("haproxy"));
    await startHb(lab.guests);
    await awaitServingGuest(lab, [node1], "192.168.1.101");
    await awaitServingGuest(lab, [node2], "192.168.1.102");
    await node1.powerOff();
    await awaitServingGuest(lab, [node2], "192.168.1.101");
    await awaitServingGuest(lab, [node2], "192.168.1.102");
  },
);
