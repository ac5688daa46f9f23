/**
 * Follows the README's two-node set-up on booted hosts that run firewalld. The commands and the
 * configuration come from the README itself; the lab replaces only names, addresses and scp.
 */
import { assert, assertEquals } from "@std/assert";
import { codeBlocks, readPage, section } from "../docs/markdown.ts";
import { ADDRESS, HB } from "../e2e/scenario.ts";
import type { BootedHost } from "../lab/booted_host.ts";
import { bothSee, onBareHosts, serveHostName } from "./stage.ts";

onBareHosts("the README's set-up serves a client through firewalld", async (lab) => {
  const steps = section(readPage("README.md"), "## Set up two nodes")
    .replaceAll("192.168.1.100", ADDRESS)
    .replaceAll("192.168.1.", ADDRESS.replace(/\d+$/, ""))
    .replaceAll(/\bnode(\d)\b/g, "n$1");
  const [, install, createKey, start, request] = codeBlocks(steps, "sh");
  const [config] = codeBlocks(steps, "toml");
  assert(install && createKey && start && request && config, "the README lacks a step");
  const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
  const follow = (host: BootedHost, commands: string): Promise<string> =>
    host.shell(`set -e; cd /root\n${commands}`);
  const curl = () => lab.runOnClient(`${request.trim()} --silent --noproxy '*' --max-time 10`);

  await Promise.all(lab.hosts.map(async (host) => {
    // The lab has removed the runlevel links that the nginx package installs.
    await host.shell(
      "update-rc.d -f nginx remove && update-rc.d nginx defaults",
    );
    // The lab has opened the port that the README's steps must open.
    await host.shell("firewall-cmd --permanent --remove-service=http && firewall-cmd --reload");
    await serveHostName(host);
    await host.copy(HB[0], "/root/hb", 0o755);
    await follow(host, install);
  }));
  await n1.write("/etc/hb/cluster.toml", config, 0o640);
  await follow(n1, createKey.replace(/^scp .*$/m, ""));
  for (const path of ["/etc/hb/keys", "/etc/hb/cluster.toml"]) {
    await n2.write(path, await n1.shell(`cat ${path}`), 0o600);
  }
  await Promise.all(lab.hosts.map((host) => follow(host, start)));
  await bothSee({ n1, n2 }, "n1");
  assertEquals(await curl(), { code: 0, output: "n1\n" });

  // Only permanent rules survive a reload, as after a reboot.
  await n2.shell("firewall-cmd --reload && hb move web n2");
  await bothSee({ n1, n2 }, "n2");
  assertEquals(await curl(), { code: 0, output: "n2\n" });

  await n2.shell("firewall-cmd --remove-service=http");
  assert((await curl()).code !== 0, "firewalld does not filter the client's requests");
});
