/** Deploys in a cluster that hb 0.5.0 set up, while one node still runs that release. */
import { assertEquals } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { EVENTUAL_TIMEOUT_MS, HB } from "../e2e/scenario.ts";
import { expectExit } from "../hosts/expect_exit.ts";
import { bareHostScenario } from "../hosts/host_scenario.ts";
import { deploy, presents, renew, setUpTlsSite, SITE, siteOf } from "../hosts/tls_site.ts";
import { buildRelease } from "./release.ts";

bareHostScenario("hb deploy protects and completes the files of a 0.5.0 peer", async (lab) => {
  const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
  await setUpTlsSite(lab, await buildRelease("0.5.0"));
  await n1.copy(HB[0], "/opt/hb", 0o755);
  await n1.shell("/opt/hb install && systemctl reload hb");
  await until("n1 runs the new hb beside n2", EVENTUAL_TIMEOUT_MS, async () => {
    const { output } = await n1.run(
      "sh",
      "-c",
      "cmp /opt/hb /proc/$(systemctl show -p MainPID --value hb)/exe && hb status",
    );
    return output.includes("Online: [ n1 n2 ]");
  });
  await n1.sees("web", "n1", EVENTUAL_TIMEOUT_MS);

  await n2.shell("mount --bind -o noexec /var/lib/hb /var/lib/hb");
  await n1.write(SITE, siteOf("page2", 8018));
  await expectExit(deploy(n1), 1, /n2: the health check/, /n2: old files/);
  await presents(lab, 2, "v1", "page1");

  console.log("the key is deployed, although compare lists only its certificate");
  await n1.write(SITE, siteOf("page2"));
  await renew(n1, "v2");
  await expectExit(deploy(n1), 0);
  await presents(lab, 2, "v2", "page2");
  const bin = '"$(dirname "$(command -v hb)")"';
  assertEquals(await n2.shell(`find ${bin}/ -name 'hb.*deploy*'`), "");

  console.log("a peer that cannot run a copy of hb still receives the files");
  await n2.shell(`mount --bind -o ro ${bin} ${bin}`);
  await renew(n1, "v3");
  await expectExit(deploy(n1), 0, /no health check on n2/);
  await presents(lab, 2, "v3", "page2");

  console.log("an include outside compare that differs prevents a success");
  for (const host of [n1, n2]) await host.write("/etc/more.conf", `# ${host.name}\n`);
  await n1.write("/etc/nginx/conf.d/more.conf", "include /etc/more.conf;\n");
  for (const _ of [1, 2]) await expectExit(deploy(n1), 1, /outside compare .*\/etc\/more.conf/);
  await expectExit(deploy(n1, "--force"), 0);
  assertEquals(await n2.shell("cat /etc/more.conf"), "# n1\n");

  console.log("the old release still deploys, shows the history and takes over");
  await n2.write(SITE, siteOf("page3"));
  await expectExit(deploy(n2), 0);
  await presents(lab, 1, "v3", "page3");
  await expectExit(n2.hb("history"), 0, /Files deployed/);
  await expectExit(n1.hb("move", "web", "n2"), 0);

  console.log("both releases need --no-reload for a service that cannot reload");
  for (const host of [n1, n2]) {
    await host.shell(`cd /etc/systemd/system; mkdir -p nginx.service.d
      printf '[Service]\\nExecReload=\\n' >nginx.service.d/zz.conf; systemctl daemon-reload`);
  }
  for (const host of [n1, n2]) {
    await host.write(`/etc/nginx/conf.d/${host.name}.conf`, "# new\n");
    await expectExit(deploy(host), 1, /cannot reload nginx/i, /old files/);
    await expectExit(deploy(host, "--no-reload"), 0);
  }
});
