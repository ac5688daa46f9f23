/**
 * `deno task bench deploy-floor`: the cost of deploying one edit beside 2,000 TLS sites, and that of
 * rsync, a test and a reload. See tests/bench/README.md.
 */
import { existsSync } from "node:fs";
import type { HbExecutableArgv } from "../../src/cli/demo/lab/mod.ts";
import { exitWithError } from "../../tools/command.ts";
import { type BootedHost, bootProblem } from "../support/lab/booted_host.ts";
import { BootedLab } from "../support/lab/booted_lab.ts";
import { setUp } from "./large_deploy.ts";

/** The servers and the daemons are still at work when a command ends. */
const AFTERMATH = "sleep 25";

/** The journal drops a preflight's messages of a lower priority. */
const COUNT_CALLS = `mkdir /usr/sbin/real; mv /usr/sbin/nginx /usr/sbin/real
printf '%s\\n' '#!/bin/sh' 'logger -p crit -t nginx-call -- "$*"' 'exec /usr/sbin/real/nginx "$@"' \\
  >/usr/sbin/nginx; chmod 755 /usr/sbin/nginx`;

const FLOOR = `nginx -t && rsync -a /etc/nginx /etc/letsencrypt n2:/etc &&
ssh n2 systemctl reload nginx && systemctl reload nginx`;

export async function compareDeployWithFloor(hb: HbExecutableArgv): Promise<void> {
  const problem = await bootProblem();
  if (problem !== null) exitWithError(`Cannot boot hosts: ${problem}`);
  const lab = await BootedLab.open(hb, 2);
  try {
    const { hosts } = lab;
    const [n1] = hosts as [BootedHost];
    for (const host of hosts) await host.shell(COUNT_CALLS);
    await setUp(hosts, Deno.realPathSync(hb[0]), { sites: 2000, versions: 6 });
    // On a busy machine, the reload command needs more than the default.
    await n1.shell("hb set defaults.timeouts.reload 3m");
    await n1.shell(`hb deploy nginx --yes --no-reload && ${AFTERMATH}`);
    console.log(`hb deploy: ${await measure(hosts, "hb deploy nginx --yes")}`);
    await n1.shell("hb maintenance on");
    for (const host of hosts) await host.shell("systemctl stop hb");
    await n1.shell("rsync -a /etc/nginx /etc/letsencrypt n2:/etc");
    console.log(`rsync, a test and a reload: ${await measure(hosts, FLOOR)}`);
  } finally {
    await lab.close();
  }
}

/** The command runs as a unit, so that the host's control group includes it. */
async function measure(hosts: readonly BootedHost[], command: string): Promise<string> {
  const [n1] = hosts as [BootedHost];
  await n1.write("/opt/job", `echo '# edit' >>/etc/nginx/conf.d/s0.test.conf\n${command}\n`);
  const [since, before] = [Math.floor(Date.now() / 1000), processorTimeOf(hosts)];
  await n1.shell(`systemd-run -q --wait --pipe -p User=root sh /opt/job && ${AFTERMATH}`);
  const seconds = processorTimeOf(hosts) - before;
  const logs = await Promise.all(
    hosts.map((host) => host.shell(`journalctl -q -o cat -t nginx-call --since=@${since}`)),
  );
  // For a reload, both the command and the master read the configuration.
  const [tests = 0, reloads = 0] = [/-t\b/g, /-s reload/g]
    .map((call) => logs.join("\n").match(call)?.length);
  return `${seconds.toFixed(1)} s of processor time, ${tests + 2 * reloads} readings ` +
    `(${tests} tests, ${reloads} reloads)`;
}

export function processorTimeOf(hosts: readonly BootedHost[]): number {
  const tree = existsSync("/sys/fs/cgroup/unified") ? "/sys/fs/cgroup/unified" : "/sys/fs/cgroup";
  return hosts.reduce((sum, host) => {
    const groups = Deno.readTextFileSync(`/proc/${host.processes()[0]}/cgroup`);
    const [, group] = /^0::(.*?)(\/init\.scope)?$/m.exec(groups)!;
    const usage = /usage_usec (\d+)/.exec(Deno.readTextFileSync(`${tree}${group}/cpu.stat`))!;
    return sum + Number(usage[1]) / 1e6;
  }, 0);
}
