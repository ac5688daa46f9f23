/** Tests a service that runs on every node (`stateless = true`), while only its virtual IP moves. */
import { assertEquals } from "@std/assert";
import { eventually } from "../../support/eventually.ts";
import { awaitServedBy } from "./continuity.ts";
import { GROUP_NAME, LONG_TIMERS, scenarioServedByN1, SERVICE_ADDRESS } from "./scenario.ts";

scenarioServedByN1(
  "a stateless nginx keeps running during a move, and the virtual IP leaves it after a crash",
  {
    needs: { nginx: "nginx-light" },
    cluster: {
      ...LONG_TIMERS,
      groups: [{
        name: GROUP_NAME,
        address: SERVICE_ADDRESS,
        agent: "lsb:nginx",
        prefer: ["n1"],
        more: "stateless = true\nmigration_threshold = 10",
      }],
    },
  },
  async ({ n1, n2, probe, addressMonitor }) => {
    const hb = async (...args: string[]) => {
      const { code, output } = await n1.hb(...args);
      assertEquals(code, 0, output);
    };
    await eventually(async () => (await n1.hb("status", "--nagios")).code === 0, "n2 is ready");
    const pids = () => [n1, n2].flatMap((node) => node.processes("nginx"));
    const before = pids();
    // A service on the standby can bind to the virtual IP.
    await n2.shell(
      `perl -MIO::Socket::INET -e 'IO::Socket::INET->new(LocalAddr => "${SERVICE_ADDRESS}", Listen => 1) or die $!'`,
    );
    await hb("move", GROUP_NAME, "n2");
    await awaitServedBy(probe, "n2");
    assertEquals(pids(), before);

    n2.killService();
    await awaitServedBy(probe, "n1");
    await eventually(() => n2.processes("nginx").length > 0, "nginx restarts on n2");

    await hb("ban", GROUP_NAME, "n2");
    await hb("stop", GROUP_NAME);
    assertEquals(pids(), []);
    await hb("start", GROUP_NAME);
    await awaitServedBy(probe, "n1");
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
);
