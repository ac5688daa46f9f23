/**
 * Tests hangs, failed reloads, restarts and starts of hb under systemd. None of them may leave
 * resources running without a daemon.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { sleepMillis, until } from "../../../src/cli/demo/lab/until.ts";
import { EVENTUAL_TIMEOUT_MS, GROUP_NAME, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { type BootedHost, unlessGone } from "../../support/lab/booted_host.ts";
import { awaitBothReportActive, type BootedCluster, hostScenario } from "./host_scenario.ts";

const HB = "/usr/local/bin/hb";
const FILE = "/etc/hb/cluster.toml";
const KILL = "systemctl kill --kill-who=main --signal=KILL hb";
/** This deadtime is long enough for the daemon to restart without a failover. */
const CLUSTER = { deadtime: "3s" };

hostScenario(
  "if systemctl reload fails on an invalid cluster.toml or hb executable, a killed daemon can still restart",
  CLUSTER,
  async (hosts) => {
    const { n1, probe, addressMonitor } = hosts;
    await n1.shell(`cp ${FILE} /root/good && echo 'monitr = "5s"' >>${FILE}`);
    await assertReloadFails(n1, "Configuration file refused");
    await restartsAfter(hosts, KILL);
    await restartsAfter(hosts, "systemctl restart hb");
    await n1.shell(`cp /root/good ${FILE} && systemctl reload hb`);
    assertEquals((await n1.status())?.rejected, []);

    // Replace hb with a script that acts like an older version: it runs, but rejects cluster.toml.
    await n1.shell(`mv ${HB} /root/hb`);
    await n1.write(HB, '#!/bin/sh\n[ "$1" = version ] || exit 78\n', 0o755);
    await assertReloadFails(n1, "New executable not loaded", "/root/hb");
    await restartsAfter(hosts, `rm ${HB} && cp /root/hb ${HB} && systemctl reload hb`);
    assertEquals((await n1.status())?.rejected, []);

    // Simulate a stalled disk by making the log file a FIFO. Opening it for writing then blocks.
    await n1.shell(`mkfifo /root/log && printf '[log]\\nfile = "/root/log"\\n' >>${FILE}`);
    await n1.shell(`systemctl reload hb && mv /root/hb ${HB}`);
    await assertReloadFails(n1, "New executable not loaded");

    await n1.shell(`cp /root/good ${FILE} && mount -o remount,size=32m /run`);
    assertStringIncludes((await n1.run("cp", "/dev/zero", "/run/filler")).output, "No space left");
    await restartsAfter(hosts, KILL);
    assertEquals(probe.firstFrom("n2", 0), null, "the service moved");
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
);

const override = (setting: string): string => `mkdir -p /run/systemd/system/hb.service.d &&
  printf '[Service]\\n${setting}\\n' >/run/systemd/system/hb.service.d/test.conf &&
  systemctl daemon-reload`;

/**
 * A shell command that fakes a record of 20 recent daemon crashes. The next daemon then waits for
 * the maximum back-off before it starts.
 */
const CRASH_LOOP =
  `echo "{\\"begun\\":$(cut -d. -f1 /proc/uptime)000,\\"count\\":20,\\"why\\":\\"bug\\"}" \
  >/run/hb/last-life`;

const FAULTS: Readonly<Record<string, string>> = {
  "a stop right after a kill": `${KILL}; systemctl stop hb`,
  "a stop right after a restart": "systemctl restart hb; systemctl stop hb",
  "a stop before the automatic restart": `${
    override("RestartSec=60")
  }; ${KILL}; sleep 0.3; systemctl stop hb`,
  "a stop during an upgrade":
    `touch ${HB}; systemctl reload --no-block hb; sleep 0.3; systemctl stop hb`,
  "a back-off after crashes": `${CRASH_LOOP}; ${KILL}`,
  "a restart without keys": `rm /etc/hb/keys; ${KILL}`,
};

hostScenario(
  "under systemd, a node's resources stop if its daemon ends and cannot be started again",
  CLUSTER,
  async (hosts) => {
    const { n1, n2, addressMonitor } = hosts;
    for (const host of [n1, n2]) await host.shell("cp -p /etc/hb/keys /root/keys");
    let [active, standby] = [n1, n2];
    for (const [fault, command] of Object.entries(FAULTS)) {
      await active.shell(command);
      await standby.sees(GROUP_NAME, standby.name, EVENTUAL_TIMEOUT_MS);
      assert(!(await active.shell("ip -o address")).includes(` ${SERVICE_ADDRESS}/`), fault);
      // Wait separately for nginx to stop. If removing the virtual IP has interrupted a request,
      // stopping can take longer than `deadtime`.
      await until(
        `nginx has stopped after ${fault}`,
        EVENTUAL_TIMEOUT_MS,
        async () => (await active.run("pgrep", "-x", "nginx")).code === 1,
      );
      assertEquals(await active.status(), null, `nginx ran until the daemon returned: ${fault}`);
      await active.shell(
        `cp -p /root/keys /etc/hb/keys; ${override("RestartSec=0")}; systemctl restart hb`,
      );
      await awaitBothReportActive(hosts, standby.name);
      [active, standby] = [standby, active];
    }
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
);

const HANG = "systemctl kill --kill-who=main --signal=STOP hb";
/** `hb why` counts a fault within 10 s of a hang towards the incident of that hang. */
const INCIDENT_ENDS_MS = 11_000;

hostScenario(
  "a hung daemon is replaced, and its successor adopts the service or gives it up",
  CLUSTER,
  async (hosts) => {
    const { n1, n2, probe } = hosts;
    const awaitReport = (host: BootedHost, text: RegExp) =>
      until(
        `hb why on ${host.name} matches ${text}`,
        EVENTUAL_TIMEOUT_MS,
        async () => text.test((await host.run("hb", "why")).output),
      );

    // On n1, every process of the unit hangs.
    await Promise.all([n1.shell("systemctl kill --signal=STOP hb"), n2.shell(HANG)]);
    await Promise.all([n1, n2].map((host) => awaitReport(host, /Hung daemon replaced/)));
    await awaitBothReportActive(hosts, "n1");
    const journal = await n1.shell("journalctl -t hb");
    assertStringIncludes(journal, "Hung daemon killed");
    assert(!journal.includes("Result of stop"), journal);
    assertEquals(probe.firstFrom("n2", 0), null, "the service moved");

    // The daemon replaces a timer that has ended.
    await n1.shell("systemctl stop 'hb-hang-timer-*'");
    await sleepMillis(INCIDENT_ENDS_MS);
    await n1.shell(HANG);
    await awaitReport(n2, /n1 was declared dead.*Hung daemon replaced/s);
    await awaitBothReportActive(hosts, "n2");
    assert(!(await n1.shell("ip -o address")).includes(` ${SERVICE_ADDRESS}/`));
  },
);

/** Longer than the time after which a daemon counts as hung. */
const PAUSE_MS = 13_000;

hostScenario(
  "after a pause of its host, a daemon is not killed, and stops its resources although its disk stalls",
  CLUSTER,
  async (hosts) => {
    const { n1, n2 } = hosts;
    const daemon = () => n1.shell("systemctl show --value -p MainPID hb");
    const before = await daemon();
    await n1.shell(`mkfifo /root/log && printf '[log]\\nfile = "/root/log"\\n' >>${FILE}`);
    await n1.shell("systemctl reload hb");

    const processes = n1.processes();
    const isDaemon = (pid: number): boolean =>
      Deno.readTextFileSync(`/proc/${pid}/comm`).trim() === "hb";
    const last = new Set(processes.filter((pid) => unlessGone(() => isDaemon(pid))));
    const signal = (pids: Iterable<number>, name: Deno.Signal): void => {
      for (const pid of pids) unlessGone(() => Deno.kill(pid, name));
    };
    signal(processes, "SIGSTOP");
    await sleepMillis(PAUSE_MS);
    await n2.sees(GROUP_NAME, "n2", EVENTUAL_TIMEOUT_MS);
    // Whatever watches the daemon resumes first.
    signal(new Set(processes).difference(last), "SIGCONT");
    await sleepMillis(1000);
    signal(last, "SIGCONT");

    await awaitBothReportActive(hosts, "n2");
    assertEquals(await daemon(), before);
    assertEquals((await n1.run("pgrep", "-x", "nginx")).code, 1);
    assert(!(await n1.shell("ip -o address")).includes(` ${SERVICE_ADDRESS}/`));

    // An exit instead of a signal leaves no core dump.
    await n1.shell("rm /root/log");
    await restartsAfter(hosts, "systemctl kill --kill-who=main --signal=ABRT hb", "n2");
    assertStringIncludes(await n1.shell("journalctl -u hb"), "code=exited, status=6");
  },
);

async function assertReloadFails(host: BootedHost, warning: string, hb = HB): Promise<void> {
  assertEquals((await host.run("systemctl", "reload", "hb")).code, 1);
  const { code, output } = await host.run(hb, "status", "--nagios");
  assertEquals(code, 1, output);
  assertStringIncludes(output, warning);
}

async function restartsAfter(hosts: BootedCluster, command: string, active = "n1"): Promise<void> {
  const generation = async () => (await hosts.n1.status())?.snapshot.generation;
  const before = await generation();
  await hosts.n1.shell(command);
  await until(
    `a restart after ${command}`,
    EVENTUAL_TIMEOUT_MS,
    async () => (await generation() ?? before) !== before,
  );
  await awaitBothReportActive(hosts, active);
}
