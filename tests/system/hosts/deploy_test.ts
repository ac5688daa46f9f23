/** Deploys sites and renewed certificates to booted hosts, through failures and interruptions. */
import { assertEquals, assertMatch } from "@std/assert";
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { EVENTUAL_TIMEOUT_MS, HB, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { expectExit } from "./expect_exit.ts";
import { bareHostScenario } from "./host_scenario.ts";
import { installCluster } from "./install_cluster.ts";
import { enableSsh } from "./ssh_access.ts";

const DEPLOY = "hb deploy nginx --yes";
const JOURNAL = "/var/lib/hb/deploy";
const LABEL = "system_u:object_r:cert_t:s0";
const LIVE = "/etc/letsencrypt/live/www";

/** A script that stores a certificate for `vNUMBER` as certbot does. */
const renewal = (
  number: number,
): string => `mkdir -p ${LIVE} /etc/letsencrypt/archive/www; cd /etc/letsencrypt/archive; chmod 700 .
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=v${number} \\
    -keyout www/privkey${number}.pem -out www/cert${number}.pem 2>/dev/null
  chown tls:tls www/privkey${number}.pem; chmod 640 www/privkey${number}.pem
  for name in cert privkey; do ln -sf ../../archive/www/\${name}${number}.pem ${LIVE}/$name.pem; done`;

const TLS_SITE = `server { listen 443 ssl; ssl_certificate ${LIVE}/cert.pem;
  ssl_certificate_key ${LIVE}/privkey.pem; return 200; }\n`;

/** A preflight that waits while /tmp/hold exists, so that the test can interrupt a deployment. */
const PREFLIGHT = `#!/bin/sh
while [ -e /tmp/hold ] && [ -e /var/lib/hb/deploy ]; do touch /tmp/held; sleep 0.1; done
exec nginx -t`;

const PROXY_PAIR = `[cluster]
name = "shop"
deadtime = "5s"
[[node]]
name = "n1"
[[node]]
name = "n2"
[[node]]
name = "n3"
witness = true
[[link]]
kind = "bcast"
interface = "eth0"
[[resource]]
name = "vip"
agent = "hb:vip"
params = { address = "${SERVICE_ADDRESS}/24" }
[[resource]]
name = "nginx"
agent = "systemd:nginx"
stateless = true
preflight = ["/usr/local/bin/preflight"]
compare = ["/etc/nginx", "/etc/letsencrypt/live"]
compare_exclude = ["local.conf"]
[[group]]
name = "web"
members = ["vip", "nginx"]
prefer = ["n1"]
`;

bareHostScenario(
  "hb deploy brings a renewed certificate to the clients, and a failure leaves the old one",
  async (lab) => {
    const [n1, n2, client] = lab.hosts as [BootedHost, BootedHost, BootedHost];
    const serves = (address: string, name: string) =>
      until(`${address} presents ${name}`, EVENTUAL_TIMEOUT_MS, async () => {
        const { output } = await client.run(
          ...["sh", "-c", `timeout 5 openssl s_client -connect ${address}:443 </dev/null`],
        );
        return new RegExp(`^subject=CN ?= ?${name}$`, "m").test(output);
      });
    const files = (host: BootedHost) =>
      host.shell(`find /etc/nginx /etc/letsencrypt ! -name local.conf -printf '%p %y %m %u:%g %l ' \
        \\( -type f -exec sha256sum {} \\; -o -printf '\\n' \\) | sort`);
    const hook = (host: BootedHost) =>
      host.run(
        ...["systemd-run", "--quiet", "--wait", "--pipe", "--property=PrivateTmp=yes"],
        ...["/usr/local/bin/hb", "deploy", "nginx", "--yes"],
      );
    const exists = async (path: string) => (await n2.run("test", "-e", path)).code === 0;
    await enableSsh(lab.hosts);
    await Promise.all(lab.hosts.map(async (host, at) => {
      await host.write("/usr/local/bin/preflight", PREFLIGHT, 0o755);
      await host.shell(`systemctl stop firewalld; useradd -u ${3000 + at} tls`);
    }));
    await installCluster(lab.hosts, HB[0], PROXY_PAIR);
    await n1.sees("web", "n1", EVENTUAL_TIMEOUT_MS);
    await until(
      "nginx runs on the standby",
      EVENTUAL_TIMEOUT_MS,
      async () => (await n2.hb("reload", "nginx")).code === 0,
    );

    console.log("a new site reaches the standby, with the key's owner but not its content");
    await n1.write("/etc/nginx/sites-available/tls", TLS_SITE);
    await n1.shell(`ln -s /etc/nginx/sites-available/tls /etc/nginx/sites-enabled; ${renewal(1)}`);
    // The hosts do not enforce SELinux, but they store its labels.
    const labelled = `${LIVE}/cert.pem /etc/letsencrypt/archive/www/privkey1.pem ${LIVE}`;
    await n1.shell(`chcon -h ${LABEL} ${labelled}`);
    await n2.shell("chcon system_u:object_r:etc_t:s0 /etc");
    const bare = await files(n2);
    const preview = await n1.hb("deploy", "nginx", "--dry-run");
    assertMatch(
      preview.output,
      /privkey1.pem \(mode 640, owner tls:tls, label .*, content not shown\)/,
    );
    assertEquals(await files(n2), bare);
    await expectExit(hook(n1), 0, /reloaded on n2.*reloaded on n1/s);
    assertEquals(await files(n2), await files(n1));
    assertEquals(await n2.shell(`stat -c %C ${labelled}`), `${LABEL}\n`.repeat(3));
    for (const address of [SERVICE_ADDRESS, "n2"]) await serves(address, "v1");

    console.log("another user's link cannot choose one of root's files");
    await n1.shell("ln -s /etc/hostname /etc/nginx/name; chown -h tls /etc/nginx/name");
    await expectExit(hook(n1), 1, /etc\/hostname/);
    assertEquals(await n2.shell("cat /etc/hostname"), "n2\n");
    await n1.shell("rm /etc/nginx/name");

    console.log("a preflight that fails on the standby leaves both nodes on the old certificate");
    const old = await files(n2);
    await n2.write("/etc/nginx/conf.d/local.conf", "upstream app { server 127.0.0.1:1; }\n");
    await n1.write("/etc/nginx/conf.d/app.conf", "upstream app { server 127.0.0.1:2; }\n");
    await n1.shell(renewal(2));
    await expectExit(hook(n1), 1, /duplicate upstream/, /n2: old files\n +n1: new files, not rel/);
    assertEquals(await files(n2), old);
    for (const address of [SERVICE_ADDRESS, "n2"]) await serves(address, "v1");

    const interrupt = async (how: string): Promise<void> => {
      await n2.shell("rm -f /tmp/held; touch /tmp/hold");
      const running = n1.run("setsid", "-w", "sh", "-c", "echo $$ >/tmp/pid; exec $0", DEPLOY);
      await until("n2 has replaced its files", EVENTUAL_TIMEOUT_MS, () => exists("/tmp/held"));
      await n1.shell(`kill -${how} -$(cat /tmp/pid)`);
      const { output } = await running;
      if (how === "INT") assertMatch(output, /n2: unknown.*\n +n1: new files, not reloaded/);
      await n2.shell("rm /tmp/hold");
      await until("n2 is done", EVENTUAL_TIMEOUT_MS, async () => !await exists(JOURNAL));
    };
    console.log("after Ctrl-C, the standby restores failing files by itself");
    await interrupt("INT");
    assertEquals(await files(n2), old);

    console.log("after the loss of SSH, it completes a deployment that passes");
    await n2.shell("rm /etc/nginx/conf.d/local.conf");
    await interrupt("KILL");
    await serves("n2", "v2");
    await serves(SERVICE_ADDRESS, "v1");

    console.log("the active node is reloaded although the files are equal");
    await expectExit(hook(n1), 0, /No differences on n2/);
    await serves(SERVICE_ADDRESS, "v2");

    console.log("a deployment from the standby also ends on the active node");
    await n2.shell(renewal(3));
    await expectExit(hook(n2), 0, /reloaded on n2.*reloaded on n1/s);
    await serves(SERVICE_ADDRESS, "v3");
    await expectExit(hook(client), 1, /n3 is a witness/);

    console.log("a single instance is not started on the standby, and has the files after a move");
    await expectExit(n1.hb("set", "resource.nginx.stateless", "false"), 0);
    const runsOnN2 = async () => (await n2.run("systemctl", "is-active", "nginx")).code === 0;
    await until("nginx runs once", EVENTUAL_TIMEOUT_MS, async () => !await runsOnN2());
    await n1.shell(renewal(4));
    await n1.shell(`sed -i 's/443/${SERVICE_ADDRESS}:8443/' /etc/nginx/sites-available/tls`);
    await runOrThrow(n2.space.enter(["sh", "-c", "echo 0 >/proc/sys/net/ipv4/ip_nonlocal_bind"]));
    await expectExit(hook(n1), 0, /n2: new files, untested/);
    await n1.write("/etc/nginx/sites-available/tls", TLS_SITE);
    await expectExit(hook(n1), 0, /nginx is stopped on n2/);
    assertEquals(await runsOnN2(), false);
    await expectExit(n1.hb("move", "web", "n2"), 0);
    await serves(SERVICE_ADDRESS, "v4");

    console.log("the clients get the certificate while a node is offline");
    await n1.shell("systemctl stop hb");
    await n2.shell(renewal(5));
    await expectExit(hook(n2), 1, /n2: new files\n +n1: offline, not changed/);
    await serves(SERVICE_ADDRESS, "v5");
  },
  3,
);
