/** Tests draining in the README's cluster, with firewalld, NetworkManager and real clients. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { labNow, until } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { enableNetworkManager, moveClientBehindRouter } from "../../support/lab/nmcli.ts";
import { installTransferSite } from "../../support/lab/transfer_site.ts";
import { type Transfer, Transfers } from "../../support/lab/transfers.ts";
import { EVENTUAL_TIMEOUT_MS, HB, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { expectExit } from "./expect_exit.ts";
import { bareHostScenario } from "./host_scenario.ts";
import { enableSsh } from "./ssh_access.ts";

/** The lab configures eth0 at boot, so NetworkManager does not activate the profile by itself. */
const CONNECT = "nmcli --wait 30 connection up lan";

/** nginx closes a connection that is idle at its reload, and a request can cross that close. */
const hasFailed = ({ kind, problem }: Transfer) =>
  problem !== undefined && !(kind === "keepalive" && /closed without|reset/i.test(problem));

bareHostScenario(
  "transfers and busy connections stay intact while the nodes are rebooted one by one",
  async (lab) => {
    const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
    const healthy = () =>
      until(
        "the cluster is healthy",
        EVENTUAL_TIMEOUT_MS,
        async () => (await n1.hb("status", "--nagios")).code === 0,
        async () => (await n1.hb("status")).output,
      );
    await enableSsh(lab.hosts);
    await enableNetworkManager(lab.hosts);
    const authority = await installTransferSite(lab.hosts, "nginx", [SERVICE_ADDRESS, "fd00::200"]);
    for (const [index, host] of lab.hosts.entries()) {
      await host.shell(`set -e; update-rc.d -f nginx remove; update-rc.d nginx defaults
        nmcli connection modify lan ipv6.method manual ipv6.addresses fd00::${index + 1}/64
        ${CONNECT}`);
    }
    await lab.runOnClient("ip address add fd00::100/64 dev eth0 nodad");
    await moveClientBehindRouter(lab, SERVICE_ADDRESS);
    await n1.copy(HB[0], "/opt/hb", 0o755);
    await n1.shell(`set -e
      /opt/hb setup n1 n2 --vip ${SERVICE_ADDRESS} --service nginx --stateless --yes
      sed 's|"${SERVICE_ADDRESS}/24"|[&, "fd00::200/64"]|' /etc/hb/cluster.toml >/root/cluster.toml
      hb apply /root/cluster.toml`);
    await healthy();
    assertMatch(await n1.shell("ip address show eth0"), /fd00::200/, "n1 is the preferred node");

    const transfers = new Transfers(lab, [SERVICE_ADDRESS, "[fd00::200]"]);
    /** Runs `leave`, and verifies that `old` finished transfers after its peer had taken over. */
    const drains = async (old: BootedHost, leave: () => Promise<unknown>) => {
      const began = labNow();
      await leave();
      await transfers.settle();
      const since = transfers.all.filter(({ at }) => at > began);
      assertEquals(since.filter(hasFailed), []);
      const takeover = since.find(({ node }) => node !== old.name)?.at ?? Infinity;
      assert(since.some(({ node, at }) => node === old.name && at > takeover), "no drain");
    };
    try {
      await transfers.start(authority);
      await drains(n1, async () => {
        await expectExit(n1.hb("move", "web", "n2"), 0);
        await Promise.all(lab.hosts.map((host) => host.shell("firewall-cmd --reload")));
      });
      await drains(n2, async () => {
        await expectExit(n2.hb("standby"), 0, /n2 can be rebooted/);
        await n2.run("systemctl", "reboot");
      });
      await n2.booted();
      await n2.shell(CONNECT);
      await n2.sees("web", "n1", EVENTUAL_TIMEOUT_MS);
      await expectExit(n2.hb("online"), 0);
      await healthy();
      await drains(n1, async () => {
        await n1.run("systemctl", "reboot");
        await n2.sees("web", "n2", EVENTUAL_TIMEOUT_MS);
      });
      await n1.booted();
      await n1.shell(CONNECT);
      await healthy();
      assertEquals(transfers.all.filter(hasFailed), []);
      // Only a drain that cuts nothing excuses the errors that `hasFailed` ignores.
      assertEquals((await n1.journal() + await n2.journal()).match(/.*hb cut.*/g), null);
      await until(
        "no rule is left",
        EVENTUAL_TIMEOUT_MS,
        async () => !(await n2.shell("nft list tables")).includes("hb_drain"),
      );
    } finally {
      await transfers.end();
    }
  },
);
