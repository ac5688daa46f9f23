/** A site whose home page gets a login prompt after the set-up, and is then closed. */
import { assertEquals } from "@std/assert";
import { eventuallyMatches } from "../../support/eventually.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { HB, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { expectExit } from "./expect_exit.ts";
import { bareHostScenario } from "./host_scenario.ts";
import { enableSsh } from "./ssh_access.ts";

const SITE = "/etc/nginx/conf.d/site.conf";

const siteOf = (status: number): string => `server { listen 81; return ${status}; }\n`;
const commandIn = (output: string): string => /run: (hb set \S+ \S+')/.exec(output)?.[1] ?? "false";

bareHostScenario(
  "a login prompt passes, and a printed command accepts another error",
  async (lab) => {
    const [n1] = lab.hosts as [BootedHost];
    const status = async () => (await n1.hb("status", "--nagios")).output;
    const deploy = async (answer: number) => {
      await n1.write(SITE, siteOf(answer));
      return await n1.hb("deploy", "nginx", "--yes");
    };
    await enableSsh(lab.hosts);
    await n1.copy(HB[0], "/opt/hb", 0o755);
    for (const host of lab.hosts) {
      await host.write(SITE, siteOf(200));
      await host.shell("systemctl disable --now firewalld; systemctl start nginx");
    }
    await n1.shell(`set -e
    /opt/hb setup n1 n2 --vip ${SERVICE_ADDRESS} --service nginx --port 81 --stateless --yes
    hb set cluster.deadtime 6s`);
    await expectExit(deploy(401), 0, /passes \(HTTP status 401/);

    console.log("a rejected deployment prints the command");
    const { code, output } = await deploy(403);
    assertEquals(code, 1, output);
    await n1.shell(commandIn(output));
    await expectExit(deploy(403), 0, /passes \(HTTP status 403/);

    console.log("the status prints it while the check fails on every node");
    for (const host of lab.hosts) {
      await host.write(SITE, siteOf(404));
      await host.shell("systemctl reload nginx");
    }
    await eventuallyMatches(status, /CRIT: .* on n1 and n2: HTTP status 404.*401,403,404/);
    await n1.shell(commandIn(await status()));
    await eventuallyMatches(status, /^CLUSTER OK/);
  },
  2,
);
