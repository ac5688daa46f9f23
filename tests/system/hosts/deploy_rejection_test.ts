/** Edits that nginx rejects, loads slowly, or must not load yet, and edits by other tools. */
import { assertEquals, assertMatch } from "@std/assert";
import { eventually, eventuallyMatches } from "../../support/eventually.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { HB, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { expectExit } from "./expect_exit.ts";
import { bareHostScenario } from "./host_scenario.ts";
import { enableSsh } from "./ssh_access.ts";

const SITE = "/etc/nginx/conf.d/site.conf";
const SSH_PORT = 22;

const siteOf = (page: string, port = 81): string =>
  `server { listen ${port} bind; return 200 ${page}; }\n`;
const pageOn = (host: BootedHost) => host.shell("curl -sS --noproxy '*' 127.0.0.1:81");
const deployFrom = (host: BootedHost) => host.hb("deploy", "nginx", "--yes");

bareHostScenario("a deployment is loaded on every node, and undoes only itself", async (lab) => {
  const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
  const serve = (page: string) =>
    Promise.all(lab.hosts.map((host) => eventuallyMatches(() => pageOn(host), new RegExp(page))));
  await enableSsh(lab.hosts);
  await n1.copy(HB[0], "/opt/hb", 0o755);
  for (const host of lab.hosts) {
    await host.write(SITE, siteOf("first"));
    await host.shell("systemctl disable --now firewalld; systemctl start nginx");
  }
  await n1.shell(`set -e
    /opt/hb setup n1 n2 --vip ${SERVICE_ADDRESS} --service nginx --stateless --yes
    hb set cluster.deadtime 6s; hb set resource.vip.params.drain 5s; hb move web n1`);

  /** Moves the virtual IP during a connection, and returns the log of the node that it leaves. */
  const drain = async (from: BootedHost, to: BootedHost): Promise<string> => {
    const log = `journalctl -t hb --since=@${Date.now() / 1000}`;
    const ended = lab.runOnClient(`bash -c 'cat </dev/tcp/${SERVICE_ADDRESS}/80'`);
    await expectExit(from.hb("move", "web", to.name), 0);
    await ended;
    await eventuallyMatches(() => from.shell(log), /on_drain/);
    return await from.shell(log);
  };

  console.log("a drain loads no edit that only its node has");
  await n1.write(SITE, siteOf("draft"));
  assertMatch(await drain(n1, n2), /on_drain would load an edit/);
  await serve("first");

  console.log("files that differ, but are loaded, do not prevent on_drain");
  assertMatch(await drain(n2, n1), /on_drain asked/);
  await expectExit(deployFrom(n1), 0);
  await serve("draft");

  console.log("an edit of both nodes is loaded by a drain, and is the base of the next deployment");
  for (const host of lab.hosts) await host.write(SITE, siteOf("common"));
  await eventually(async () => {
    await n1.hb("cleanup");
    const isSaved = `grep -rq $(sha256sum <${SITE} | cut -c-64) /var/lib/hb/deployments`;
    const results = await Promise.all(lab.hosts.map((host) => host.run("sh", "-c", isSaved)));
    return results.every(({ code }) => code === 0);
  });
  assertMatch(await drain(n1, n2), /on_drain asked/);

  console.log("an occupied port passes the preflight, but the reload is rejected");
  await n2.write(SITE, siteOf("occupied", SSH_PORT));
  const { code, output } = await deployFrom(n2);
  assertEquals([code, output.includes("kept its old workers")], [1, true], output);
  for (const host of lab.hosts) assertEquals(await host.shell(`cat ${SITE}`), siteOf("common"));
  await n2.shell(/get them back, run: (.*)/.exec(output)![1]!);
  await expectExit(n2.hb("reload", "nginx"), 1, /kept its old workers/);

  console.log("an edit that cannot be set aside stays, and the rejection is still reported");
  const copies = "/var/lib/hb/deployments/nginx/replaced";
  await n2.shell(`mount --bind -o ro ${copies} ${copies}`);
  await expectExit(deployFrom(n2), 1, /kept its old workers/, /Cannot restore the old files on n2/);
  assertEquals(await n2.shell(`umount ${copies}; cat ${SITE}`), siteOf("occupied", SSH_PORT));
  await expectExit(n2.hb("reload", "nginx"), 1, /a deployment has rejected its files/);

  console.log("a master that needs longer than a rejection is awaited");
  await n2.write(SITE, siteOf("slow"));
  await n2.shell(`master=$(cat /run/nginx.pid); kill -STOP $master
    systemd-run sh -c "sleep 13; kill -CONT $master"`);
  await expectExit(n2.hb("reload", "nginx"), 0, /^(?!.*cannot verify)/s);
  await expectExit(deployFrom(n2), 0);
  await serve("slow");
}, 2);
