/**
 * Runs hb's scripts for systemd units against a real systemd, and checks the results in the process
 * table.
 */
import { assert, assertEquals, assertMatch, assertNotEquals, assertNotMatch } from "@std/assert";
import {
  agentInvocationOf,
  interpretAgentOutcome,
  type InterpretedAgentResult,
} from "../../../src/engine/executor/mod.ts";
import { monotonicNow } from "../../../src/host/system/clock.ts";
import type { AgentAction } from "../../../src/model/mod.ts";
import { HOST, operation } from "../../unit/engine/executor/agents.ts";
import { exited } from "../../unit/engine/executor/executor_rig.ts";
import { HB } from "../e2e/scenario.ts";
import { type BootedHost, bootProblem } from "../../support/lab/booted_host.ts";
import { BootedLab } from "../../support/lab/booted_lab.ts";
import { eventually } from "../../support/eventually.ts";

const IGNORES_TERM = "SendSIGKILL=no\nTimeoutStopSec=100ms\nExecStart=/opt/stubborn";
const FORKS = "Type=forking\nExecStart=/bin/sh -c 'sleep 4321 &'";

const WRAPPER = "Type=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true";
const PART = "\n[Unit]\nPartOf=suite.service";

const SERVICES: Readonly<Record<string, string>> = {
  "my-db@": IGNORES_TERM,
  sliced: `${IGNORES_TERM}\nSlice=data-sql.slice`,
  nested: `${IGNORES_TERM} sub-group\nDelegate=yes`,
  missing: "ExecStart=/opt/missing",
  skipped: `${FORKS}\n[Unit]\nConditionPathExists=/opt/missing`,
  oneshot: "Type=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true",
  forks: FORKS,
  hangs: "Type=notify\nTimeoutStartSec=200ms\nExecStart=/bin/sleep 999",
  limited:
    "Type=oneshot\nExecStart=/bin/false\n[Unit]\nStartLimitBurst=2\nStartLimitIntervalSec=1h",
  plain: "ExecStart=/bin/sleep 999",
  lingers: "ExecStart=/bin/sleep 4321\n" +
    "ExecStopPost=/bin/sh -c 'until [ -e /run/cancelled ]; do sleep 0.1; done'",
  pinned: "ExecStart=/bin/sleep 999\n[Unit]\nRefuseManualStop=yes",
  holder: "ExecStart=/bin/sleep 999\nExecStop=/bin/sh -c 'until rm /run/go; do sleep 0.1; done'\n" +
    "[Unit]\nAfter=plain.service hb-resources.target",
  slow:
    "KillMode=none\nExecStart=/bin/sleep 4321\nExecStop=/bin/sh -c '(sleep 1; kill $MAINPID) &'",
  guests: "KillMode=process\nExecStart=/bin/sh -c 'sleep 4321 & exec sleep 999'",
  suite: `${WRAPPER}\n[Unit]\nWants=web.service worker.service task.service broken.service`,
  web: `ExecStart=/bin/sleep 4321\nExecStop=/bin/sleep 0.5${PART}`,
  worker: `ExecStart=/bin/sleep 999${PART}`,
  task: `Type=oneshot\nExecStart=/bin/true${PART}`,
  broken: `Type=forking\nExecStart=/bin/false${PART}`,
  lazy: "ExecStart=/bin/sleep 4321\n[Unit]\nStartLimitIntervalSec=0",
  empty: `${WRAPPER}\n[Unit]\nWants=only.service`,
  only: "Type=forking\nExecStart=/bin/false\n[Unit]\nPartOf=empty.service",
  outer: `${WRAPPER}\n[Unit]\nWants=guarded.service`,
  guarded: "ExecStart=/bin/sleep 999\n[Unit]\nPartOf=outer.service\n" +
    "ConditionPathExists=/run/hb-permit-earlier.service",
  vpn: `${WRAPPER}\n[Unit]\nWants=tunnel.service`,
  tunnel: "Type=notify\nExecStart=/bin/false\nRestart=on-failure\nRestartSec=1h\n" +
    "[Unit]\nPartOf=vpn.service",
  app: `${WRAPPER}\n[Unit]\nWants=loop.service`,
  loop: "ExecStart=/bin/sleep 999\nRestart=always\nRestartSec=1s\n[Unit]\nPartOf=app.service",
};

const STUBBORN = `#!/bin/sh
trap '' TERM
[ -z "$1" ] || for group in $(find /sys/fs/cgroup -name nested.service); do
  mkdir -p $group/$1 && echo $$ >$group/$1/cgroup.procs
done
exec sleep 4321
`;

async function runAction(
  host: BootedHost,
  unit: string,
  action: AgentAction,
  staleBefore = monotonicNow(),
): Promise<InterpretedAgentResult> {
  const signalsReadiness = SERVICES[unit]?.startsWith(FORKS) ?? false;
  const run = operation(`systemd:${unit}`, action, { signalsReadiness, staleBefore });
  const { programs, args } = agentInvocationOf(run, HOST)!;
  const { code, output } = await host.run("timeout", "30", ...programs, ...args);
  return interpretAgentOutcome(run.resource.agent, action, exited(code, output));
}

async function checkUnits(t: Deno.TestContext, host: BootedHost): Promise<void> {
  const isRunning = async (): Promise<boolean> =>
    (await host.run("pgrep", "-f", "^(/bin/|/bin/sh -c )?sleep 4321|^/bin/sh /opt/stubborn"))
      .code === 0;
  /** A start of Type=simple can end before the unit's script has set its trap or forked. */
  const awaitSleep = (): Promise<void> =>
    eventually(async () => (await host.run("pgrep", "-f", "^(/bin/)?sleep 4321")).code === 0);
  const expect = async (unit: string, action: AgentAction, verdict: string): Promise<string> => {
    const meaning = await runAction(host, unit, action);
    assertEquals(meaning.verdict, verdict, `${action} of ${unit}: ${meaning.reason}`);
    return meaning.reason;
  };
  for (const unit of ["my-db@example.com", "sliced", "alias", "nested", "forks", "slow", "suite"]) {
    await t.step(`no process survives the stop of ${unit}`, async () => {
      await expect(unit, "start", "done");
      await awaitSleep();
      await expect(unit, "stop", "done");
      assert(!await isRunning());
    });
  }
  await t.step(
    "if a service's process survives systemctl stop, a probe reports the resource as failed",
    async () => {
      await expect("alias", "start", "done");
      await awaitSleep();
      await host.shell("systemctl stop alias");
      assertMatch(await expect("alias", "probe", "failed"), /process \d+ still runs/);
      await expect("alias", "stop", "done");
      assert(!await isRunning());
      await expect("alias", "probe", "stopped");
    },
  );
  await t.step("a probe names a part that runs without its unit", async () => {
    const { programs, args } = agentInvocationOf(operation("systemd:plain", "probe"), HOST)!;
    const probe = async () => (await host.run(...programs, ...args)).output;
    await host.shell("systemd-run --unit=helper -p PartOf=plain.service sleep 999");
    assertMatch(await probe(), /^PartRuns=helper.service$/m);
    await expect("plain", "probe", "stopped");
    await host.shell("systemctl stop helper");
    assertNotMatch(await probe(), /PartRuns/);
  });
  await t.step("a unit still runs while a shutdown's stop job waits for hb", async () => {
    await host.write("/run/systemd/system/hb-resources.target", "[Unit]\nDescription=hb\n");
    const units = "holder hb-resources.target plain";
    await host.shell(`systemctl start ${units} && systemctl stop --no-block ${units}`);
    await expect("plain", "monitor", "running");
    await host.shell(`touch /run/go; systemctl stop ${units}`);
    await expect("plain", "monitor", "stopped");
  });
  await t.step("a start succeeds only if the unit is active afterwards", async () => {
    assertMatch(await expect("missing", "start", "failed"), /exit-code, status 203/);
    assertMatch(await expect("skipped", "start", "failed"), /condition/);
    assertMatch(await expect("outer", "start", "failed"), /guard has skipped its part guarded/);
    await expect("absent", "start", "failed");
    assertEquals((await runAction(host, "hangs", "start")).text, "timed out");
    await expect("oneshot", "start", "done");
    for (const unit of ["missing", "absent", "oneshot"]) await expect(unit, "stop", "done");
  });
  await t.step("a wrapper fails with its parts, but not for one that never ran", async () => {
    assertMatch(await expect("empty", "start", "failed"), /its part only.service is failed/);
    await expect("suite", "start", "done");
    await expect("suite", "monitor", "running");
    await host.shell("systemctl restart web && systemctl stop worker");
    await expect("suite", "monitor", "running");
    await host.shell(`systemctl start worker && systemctl kill --signal=KILL worker
      until systemctl is-failed --quiet worker; do sleep 0.02; done`);
    assertMatch(await expect("suite", "monitor", "failed"), /its part worker.service is failed/);
    await expect("suite", "stop", "done");
    await expect("suite", "probe", "stopped");
  });
  await t.step("a wrapper has not started if its only part waits for a restart", async () => {
    assertMatch(await expect("vpn", "start", "failed"), /its part tunnel.service keeps failing/);
    await expect("vpn", "probe", "failed");
    await expect("vpn", "stop", "done");
    await expect("vpn", "probe", "stopped");
  });
  await t.step("a wrapper survives a restart of its only part, but not a crash loop", async () => {
    // The pause before the last restart lasts until the monitor has run.
    const crash = (pause: string): Promise<string> =>
      host.shell(`sed -i 's/RestartSec=.*/RestartSec=${pause}/' /etc/systemd/system/loop.service
        systemctl daemon-reload; old=$(systemctl show -P MainPID loop); kill -KILL $old
        while [ "$(systemctl show -P MainPID loop)" = $old ]; do sleep 0.02; done`);
    await expect("app", "start", "done");
    await crash("1h");
    await expect("app", "monitor", "running");
    await expect("app", "stop", "done");
    await expect("app", "start", "done");
    for (let restart = 0; restart < 2; restart += 1) {
      await crash("10ms");
      await host.shell("until systemctl is-active --quiet loop; do sleep 0.02; done");
    }
    await crash("1h");
    assertMatch(await expect("app", "monitor", "failed"), /its part loop.service keeps failing/);
    await expect("app", "stop", "done");
  });
  await t.step("a part that runs without its wrapper is not stopped", async () => {
    await host.shell("systemctl start web");
    assertMatch(await expect("suite", "probe", "failed"), /its part web.service runs/);
    await expect("suite", "stop", "done");
    assert(!await isRunning());
  });
  for (const unit of ["lazy.socket", "lazy"]) {
    await t.step(
      `a waiting client does not keep a service alive after the stop of ${unit}`,
      async () => {
        await expect("lazy.socket", "start", "done");
        await host.shell(`curl -s --noproxy '*' -m 0.2 http://127.0.0.1:8000/
        until systemctl is-active --quiet lazy; do sleep 0.02; done`);
        await expect(unit, "stop", "done");
        await host.shell("sleep 0.3");
        assert(!await isRunning());
      },
    );
  }
  await t.step("a stop is repeated if a start cancels its job", async () => {
    await expect("lingers", "start", "done");
    await Promise.all([
      host.shell(`until [ $(systemctl is-active lingers) = deactivating ]; do :; done
        systemctl start --no-block lingers && touch /run/cancelled`),
      expect("lingers", "stop", "done"),
    ]);
    await expect("lingers", "probe", "stopped");
    assert(!await isRunning());
  });
  await t.step("a stop that cannot succeed is not repeated", async () => {
    await expect("pinned", "start", "done");
    assertMatch(await expect("pinned", "stop", "failed"), /status pinned/);
    await expect("mnt.mount", "start", "done");
    await host.shell(`systemd-run --quiet --unit=user sh -c 'cd /mnt; touch busy; sleep 999'
      until [ -e /mnt/busy ]; do sleep 0.02; done`);
    assertMatch(await expect("mnt.mount", "stop", "failed"), /Job .*failed/);
    await host.shell("systemctl stop user.service");
    await expect("mnt.mount", "stop", "done");
  });
  await t.step("a start that hits systemd's start limit reports the limit", async () => {
    for (let start = 0; start < 2; start += 1) {
      assertNotMatch(await expect("limited", "start", "failed"), /start limit/);
    }
    assertMatch(await expect("limited", "start", "failed"), /start limit.*reset-failed limited/);
  });
  for (const unit of ["plain", "plain-alias", "oneshot", "mnt.mount"]) {
    const isRestarted = unit !== "mnt.mount";
    await t.step(
      `a start ${
        isRestarted ? "restarts" : "adopts"
      } ${unit} if it was already started outside the cluster`,
      async () => {
        const invocation = () => host.shell(`systemctl show --property=InvocationID ${unit}`);
        const before = monotonicNow();
        await host.shell(`systemctl start ${unit}`);
        const stray = await invocation();
        assertEquals((await runAction(host, unit, "start", before)).verdict, "done");
        assertEquals(await invocation(), stray, "a copy from this sequence of starts is adopted");
        await expect(unit, "start", "done");
        (isRestarted ? assertNotEquals : assertEquals)(await invocation(), stray);
        await expect(unit, "stop", "done");
      },
    );
  }
  await t.step(
    "a stop with KillMode=process leaves the unit's other processes running",
    async () => {
      await expect("guests", "start", "done");
      await awaitSleep();
      await expect("guests", "stop", "done");
      await expect("guests", "probe", "stopped");
      assert(await isRunning());
    },
  );
}

Deno.test(
  "on a real host, hb's start, stop and probe results for systemd units match the process table",
  {
    ignore: await bootProblem() !== null,
  },
  async (t) => {
    const lab = await BootedLab.open(HB, 1);
    try {
      const [host] = lab.hosts as [BootedHost];
      await host.write("/opt/stubborn", STUBBORN, 0o755);
      for (const [name, lines] of Object.entries(SERVICES)) {
        await host.write(`/etc/systemd/system/${name}.service`, `[Service]\n${lines}\n`);
      }
      await host.shell("ln -s sliced.service /etc/systemd/system/alias.service");
      await host.shell("ln -s plain.service /etc/systemd/system/plain-alias.service");
      await host.write(
        "/etc/systemd/system/mnt.mount",
        "[Mount]\nWhat=tmpfs\nWhere=/mnt\nType=tmpfs\n",
      );
      await host.write("/etc/systemd/system/lazy.socket", "[Socket]\nListenStream=8000\n");
      await host.shell("systemctl daemon-reload");
      await checkUnits(t, host);
    } finally {
      await lab.close();
    }
  },
);
