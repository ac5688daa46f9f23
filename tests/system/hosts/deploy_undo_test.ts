/** A script sets up a cluster and deploys at once, before the daemons have compared their files. */
import { assertEquals } from "@std/assert";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { HB, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { expectExit } from "./expect_exit.ts";
import { bareHostScenario, replaceSite } from "./host_scenario.ts";
import { enableSsh, labAddress } from "./ssh_access.ts";
import { deploy } from "./tls_site.ts";

bareHostScenario("a deployment directly after the set-up can be undone", async (lab) => {
  const [n1] = lab.hosts as [BootedHost];
  const pages = () =>
    Promise.all([labAddress(1), labAddress(2), SERVICE_ADDRESS].map(async (address) => {
      const { output } = await lab.runOnClient(`curl -sS --noproxy '*' -m 5 http://${address}/`);
      return output;
    }));
  await enableSsh(lab.hosts);
  for (const host of lab.hosts) {
    await replaceSite(host, `server { listen 80; return 200 "page1"; }\n`);
    await host.shell("systemctl mask --now firewalld && systemctl restart nginx");
  }
  await n1.copy(HB[0], "/opt/hb", 0o755);
  await n1.shell(`site=$(grep -rl page1 /etc/nginx) &&
    /opt/hb setup n1 n2 --vip ${SERVICE_ADDRESS} --service nginx --stateless --yes &&
    sed -i s/page1/page2/ "$site" && hb deploy nginx --yes`);
  assertEquals(await pages(), ["page2", "page2", "page2"]);
  await expectExit(deploy(n1, "--undo"), 0);
  assertEquals(await pages(), ["page1", "page1", "page1"]);
});
