/**
 * Tests a systemd unit that is monitored only once an hour. hb must still detect its exit
 * immediately.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { labNow, until } from "../../../src/cli/demo/lab/mod.ts";
import { EVENTUAL_TIMEOUT_MS, LONG_TIMERS, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import {
  failCountOnN1,
  hostJourney,
  killNginx,
  printDowntime,
  serviceStateOnN1,
} from "./host_scenario.ts";

/** A monitor interval so long that no test can depend on the next monitor. */
const SELDOM = { defaults: 'monitor = "1h"' };

const leg = hostJourney("exits of a systemd service", {
  ...SELDOM,
  ...LONG_TIMERS,
  measuresGaps: true,
});

leg(
  "a killed systemd service is restarted, and systemctl restart does not count as a failure",
  async (hosts) => {
    const { n1, probe, addressMonitor } = hosts;
    for (let round = 0; round < 2; round += 1) await n1.shell("systemctl restart nginx");
    for (const deaths of [1, 2]) {
      await until(
        "the service runs",
        EVENTUAL_TIMEOUT_MS,
        async () => (await serviceStateOnN1(hosts))?.state === "started",
      );
      const before = labNow();
      await killNginx(n1);
      const died = labNow();
      await until(
        "the fail count has changed",
        EVENTUAL_TIMEOUT_MS,
        async () => await failCountOnN1(hosts) !== deaths - 1,
      );
      assertEquals(await failCountOnN1(hosts), deaths);
      await until(
        "the service responds again",
        EVENTUAL_TIMEOUT_MS,
        () => (probe.last?.at ?? 0) > died + 500,
      );
      printDowntime(probe, before, "nginx killed, monitor every hour");
    }
    assertEquals([probe.last?.from, addressMonitor.overlaps(SERVICE_ADDRESS)], ["n1", []]);
  },
);

/**
 * A systemctl wrapper that kills nginx in the middle of a monitor action, just after systemctl has
 * reported it as running. It then deletes itself, so it kills only once.
 */
const KILL_DURING_MONITOR = `#!/bin/sh
state=$(/usr/bin/systemctl "$@") || exit
echo "$state"
if echo "$state" | grep -qx SubState=running && echo "$state" | grep -qx Job=; then
  rm "$0"
  /usr/bin/systemctl kill --signal=KILL nginx
  sleep 0.2
fi
exit 0
`;

leg(
  "if a systemd service dies while its monitor action is running, hb counts the failure and restarts the service",
  async (hosts) => {
    const { n1, probe } = hosts;
    await n1.write("/usr/local/sbin/systemctl", KILL_DURING_MONITOR);
    await n1.shell("chmod +x /usr/local/sbin/systemctl; /usr/bin/systemctl restart nginx");
    await until(
      "the failure is counted",
      EVENTUAL_TIMEOUT_MS,
      async () => await failCountOnN1(hosts) === 1,
    );
    const counted = labNow();
    await until("nginx responds again", EVENTUAL_TIMEOUT_MS, () => (probe.last?.at ?? 0) > counted);
    assertEquals(probe.last?.from, "n1");
  },
);

leg(
  "a service is restarted after systemctl stop, but stays stopped after hb stop",
  async (hosts) => {
    const { n1, probe } = hosts;
    await n1.shell("systemctl stop nginx");
    const stopped = labNow();
    await until(
      "the service responds again",
      EVENTUAL_TIMEOUT_MS,
      () => (probe.last?.at ?? 0) > stopped + 500,
    );
    printDowntime(probe, stopped, "systemctl stop nginx");
    assertEquals((await n1.hb("stop", "web-service")).code, 0);
    assertMatch((await n1.run("systemctl", "is-active", "nginx")).output, /^inactive/);
  },
);
