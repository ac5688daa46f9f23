/** Converts a Heartbeat cluster with nginx, and tunes its failover with crm's commands. */
import { assertEquals, assertMatch } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import { EVENTUAL_TIMEOUT_MS, HB, RELAXED, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { bareHostScenario, serveHostName } from "./host_scenario.ts";

const HEARTBEAT: Readonly<Record<string, string>> = {
  "ha.cf": "keepalive 500ms\ndeadtime 10\ninitdead 60\nbcast eth0\nauto_failback off\nnode n1 n2\n",
  haresources: `n1 IPaddr::${SERVICE_ADDRESS}/24/eth0 nginx\n`,
  authkeys: "auth 1\n1 sha1 0123456789abcdef0123456789abcdef\n",
};

bareHostScenario(
  "after crm configure sets migration-threshold and failure-timeout, a failed nginx moves and its failure expires",
  async (lab) => {
    const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
    await Promise.all(lab.hosts.map(async (host) => {
      await serveHostName(host);
      await host.copy(HB[0], "/root/hb", 0o755);
      await host.shell(
        "set -e; /root/hb install; mkdir /root/ha.d",
      );
    }));
    for (const [name, text] of Object.entries(HEARTBEAT)) {
      await n1.write(`/root/ha.d/${name}`, text, 0o600);
    }
    await n1.shell("hb convert /root/ha.d -o /etc/hb --force");
    for (const path of ["/etc/hb/keys", "/etc/hb/cluster.toml"]) {
      await n2.write(path, await n1.shell(`cat ${path}`), 0o600);
    }
    const probe = lab.probe(SERVICE_ADDRESS, RELAXED);
    await Promise.all(lab.hosts.map((host) => host.shell("systemctl enable --now hb")));
    await until("n1 serves", EVENTUAL_TIMEOUT_MS, () => probe.last?.from === "n1");

    await n1.shell("crm configure rsc_defaults migration-threshold=1");
    await n1.shell("crm configure rsc_defaults failure-timeout=10s");
    const file = await n2.shell("cat /etc/hb/cluster.toml");
    assertMatch(file, /^migration_threshold = 1\b/m);
    assertMatch(file, /^failure_timeout = "10s"/m);

    // All commands on standard input form one transaction.
    const script = "op_defaults timeout=90\nrsc_defaults priority=7";
    const refused = await n2.run("sh", "-c", `echo '${script} zork=1' | crm configure`);
    assertEquals([refused.code, await n2.shell("cat /etc/hb/cluster.toml")], [1, file]);
    await n2.shell(`echo '${script}' | crm configure`);
    assertMatch(await n1.shell("cat /etc/hb/cluster.toml"), /^priority = 7\b/m);

    const showsFailure = async (): Promise<boolean> =>
      /nginx: migration-threshold=1 fail-count=1/.test(
        await n2.shell("crm_mon -1 --failcounts"),
      );
    await n1.shell("systemctl stop nginx");
    await until("crm_mon shows the failure", EVENTUAL_TIMEOUT_MS, showsFailure);
    await until("n2 serves", EVENTUAL_TIMEOUT_MS, () => probe.last?.from === "n2");
    await until(
      "the failure expires",
      10_000 + EVENTUAL_TIMEOUT_MS,
      async () => !await showsFailure(),
    );
    assertEquals((await n2.shell("systemctl is-active nginx")).trim(), "active");
  },
);
