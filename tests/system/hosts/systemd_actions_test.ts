/**
 * Tests how hb reacts when systemd or an administrator acts on a systemd unit that hb manages. hb
 * must start a recovery only after a real failure.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { agentInvocationOf } from "../../../src/engine/executor/mod.ts";
import { labNow, until } from "../../../src/cli/demo/lab/mod.ts";
import { HOST, operation } from "../../unit/engine/executor/agents.ts";
import { watchService } from "../e2e/continuity.ts";
import { EVENTUAL_TIMEOUT_MS, LONG_TIMERS, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import {
  awaitBothReportActive,
  failCountOnN1,
  hostScenario,
  killNginx,
  printDowntime,
} from "./host_scenario.ts";

hostScenario(
  "hb recovers a systemd service that is killed or masked, but does not treat systemctl daemon-reexec as a failure",
  { ...LONG_TIMERS, measuresGaps: true },
  async (hosts) => {
    const { n1, n2, probe, addressMonitor } = hosts;
    const assertUninterrupted = await watchService(n1, hosts);
    for (let round = 0; round < 3; round += 1) await n1.shell("systemctl daemon-reexec");
    await assertUninterrupted();
    assertEquals(await failCountOnN1(hosts), 0);

    await n1.shell(ALWAYS);
    const killed = labNow();
    await killNginx(n1);
    await until(
      "hb has counted the failure",
      EVENTUAL_TIMEOUT_MS,
      async () => await failCountOnN1(hosts) === 1,
    );
    await until(
      "the service responds again",
      EVENTUAL_TIMEOUT_MS,
      () => (probe.last?.at ?? 0) > killed + 500,
    );
    printDowntime(probe, killed, "nginx with Restart=always killed");
    assertEquals(
      await n1.shell("systemctl show --property=NRestarts,Restart nginx"),
      "Restart=no\nNRestarts=0\n",
    );

    const masked = labNow();
    await n1.shell("systemctl mask nginx");
    assertEquals(probe.last?.from, "n1");
    await killNginx(n1);
    await awaitBothReportActive(hosts, "n2");
    printDowntime(probe, masked, "nginx masked and killed");
    assertMatch((await n1.hb("status", "-1f")).output, /masked/);

    await n1.shell("systemctl unmask nginx && hb cleanup");
    const off = labNow();
    await n2.run("systemctl", "poweroff");
    await n1.sees("web", "n1", EVENTUAL_TIMEOUT_MS);
    printDowntime(probe, off, "poweroff of the active host");
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
);

hostScenario(
  "stopping a systemd resource leaves none of its processes running",
  LONG_TIMERS,
  async ({ n1 }) => {
    assertEquals((await n1.hb("maintenance", "on")).code, 0);
    await n1.shell(`systemctl stop nginx
    groups=/sys/fs/cgroup; [ ! -d $groups/systemd ] || groups=$groups/systemd
    mkdir -p $groups/system.slice/nginx.service
    sleep 1234 >/dev/null 2>&1 &
    echo $! >$groups/system.slice/nginx.service/cgroup.procs`);
    const isLeft = async () => (await n1.run("pgrep", "-f", "^sleep 1234")).code === 0;
    assertEquals(await isLeft(), true);
    const stop = agentInvocationOf(operation("systemd:nginx", "stop"), HOST);
    const [program = "", ...args] = [...stop?.programs ?? [], ...stop?.args ?? []];
    const stopped = await n1.run(program, ...args);
    assertEquals([stopped.code, await isLeft()], [0, false], stopped.output);
  },
);

const ALWAYS = `mkdir -p /etc/systemd/system/nginx.service.d
printf '[Service]\\nRestart=always\\n' >/etc/systemd/system/nginx.service.d/override.conf
systemctl daemon-reload`;
