/** `hb setup` and `hb node` on booted hosts with sshd, sudo and firewalld. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import type { LabCommandResult } from "../../../src/cli/demo/lab/command.ts";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import { EVENTUAL_TIMEOUT_MS, HB, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { expectExit } from "./expect_exit.ts";
import {
  enableSsh,
  labAddress,
  runOnTerminal,
  SSH_PROMPT_LOG,
  SUDO_PASSWORD,
} from "./ssh_access.ts";
import { bareHostScenario, serveHostName } from "./host_scenario.ts";

const CLIENT = labAddress(100);
const WEB = `--vip ${SERVICE_ADDRESS} --service nginx`;

const hb = (host: BootedHost, args: string): Promise<LabCommandResult> =>
  host.run("/opt/hb", ...args.split(" "));

const FINGERPRINT =
  `find /etc/hb /etc/firewalld /etc/systemd/system /usr/local/bin -printf '%p %C@\\n' 2>&1
systemctl show -p MainPID hb nginx`;

bareHostScenario(
  "hb setup creates a cluster on new hosts, and hb node changes the cluster's membership",
  async (lab) => {
    const [n1, n2, n3] = lab.hosts as [BootedHost, BootedHost, BootedHost];
    const fingerprints = () => Promise.all(lab.hosts.map((host) => host.shell(FINGERPRINT)));
    const page = async () =>
      (await lab.runOnClient(`curl -s --noproxy '*' -m 10 http://${SERVICE_ADDRESS}/`)).output;
    await enableSsh(lab.hosts);
    await n2.shell("ip link set eth0 down && ip link set eth0 name ens192 up");
    await Promise.all(lab.hosts.map(async (host) => {
      await serveHostName(host);
      await host.copy(HB[0], "/opt/hb", 0o755);
      await host.shell(`set -e
      update-rc.d -f nginx remove; update-rc.d nginx defaults
      mount -t tmpfs -o noexec tmpfs /tmp
      ip route replace default via ${CLIENT}
      cd /etc/firewalld/zones
      echo '<zone><service name="ssh"/></zone>' >public.xml
      echo '<zone><service name="ssh"/><interface name="ens192"/></zone>' >internal.xml
      echo '<zone target="ACCEPT"><source address="${
        labAddress(host === n1 ? 2 : 1)
      }"/></zone>' >trusted.xml
      firewall-cmd --reload`);
    }));
    await n2.shell(
      `mkdir /etc/systemd/system/nginx.service.d; cd /etc/systemd/system/nginx.service.d
    printf '[Service]\\nExecStop=\\nKillSignal=SIGQUIT\\nTimeoutStopSec=90\\n' >graceful.conf
    systemctl daemon-reload; systemctl enable --now nginx`,
    );

    console.log("a refusal changes nothing");
    const bare = await fingerprints();
    await lab.runOnClient("echo 1 >/proc/sys/net/ipv4/icmp_echo_ignore_all");
    await expectExit(
      hb(n3, `setup n1 deploy@n2 --vip ${CLIENT} --service absent --port 25 --local-data --yes`),
      1,
      /gateway \S+ does not answer/,
      /already in use by MAC address/,
      /n2: the systemd unit absent is missing/,
    );
    await lab.runOnClient("echo 0 >/proc/sys/net/ipv4/icmp_echo_ignore_all");
    await n2.shell("hostname dhcp-17");
    await expectExit(hb(n1, `setup n1 n2 ${WEB} --yes`), 1, /the host name dhcp-17 is not static/);
    await n2.shell("hostname n2");
    assertEquals(await fingerprints(), bare);

    console.log("a full disk interrupts the set-up before any service stops");
    await n3.shell("mount -t tmpfs -o size=1m tmpfs /usr/local/bin");
    await expectExit(
      hb(n1, `setup n1 n2 --witness n3 ${WEB} --yes`),
      1,
      /n3: .*No space left/,
      /n2: set KillSignal=SIGTERM .* nginx.service waits up to/,
    );
    await n2.shell("systemctl is-active nginx && ! systemctl is-active hb");
    assertEquals(await n3.shell("ls /usr/local/bin && umount /usr/local/bin"), "");
    const keys = await n1.shell("cat /etc/hb/keys");

    console.log("the set-up resumes with passwords and sudo");
    await n2.shell("rm /etc/hb/keys");
    await expectExit(
      runOnTerminal(
        n1,
        `/opt/hb setup n1 alice-n2 --witness deploy@n3 ${WEB} --yes`,
        SUDO_PASSWORD,
      ),
      0,
      /returns status 200 to a request from n[12]/,
      /Split-brain protection/,
    );
    assertMatch(await page(), /^n[12]\n$/);
    assertEquals(await n1.shell(`cat ${SSH_PROMPT_LOG}; find /tmp -name 'hb-ssh-*'`), "\n");
    assertEquals(
      await n2.shell("stat -c '%U %a' /etc/hb/keys; cat /etc/hb/keys"),
      `root 600\n${keys}`,
    );
    await n2.shell("systemctl is-enabled hb && ! systemctl is-enabled nginx");
    assertEquals(await n2.shell("systemctl show -P KillSignal nginx"), "15\n");
    assertMatch(
      await n2.shell("cat /etc/firewalld/zones/internal.xml"),
      /"694".*"80"|"80".*"694"/s,
    );
    assertStringIncludes(
      await n3.shell("cat /etc/hb/cluster.toml"),
      `[[ping]]\naddress = "${CLIENT}"`,
    );
    const log = await n2.journal();
    assertStringIncludes(log, "COMMAND=");
    assert(
      !log.includes(keys.match(/[\w+/]{40,}/)![0]) && !log.includes("$ecret"),
      "sudo logged a secret",
    );

    console.log("the witness is removed");
    await expectExit(hb(n1, "node remove n2 --yes --host n3"), 1, /this host is not n2/);
    await expectExit(hb(n1, "node remove n3 --yes"), 0, /the network is partitioned/);
    await n3.shell(
      "! systemctl is-enabled hb && ! test -e /etc/hb/keys -o -e /etc/hb/cluster.toml",
    );

    console.log("a second run, from a workstation, changes nothing");
    const complete = await fingerprints();
    await expectExit(
      hb(n3, `setup n1 n2 ${WEB}`),
      0,
      /No changes are needed/,
      /hb node add HOST --witness/,
    );
    await expectExit(hb(n3, `setup n3 n2 ${WEB} --yes`), 1, /n2: existing cluster found/);
    await expectExit(hb(n3, `setup n1 n2 ${WEB} --stateless --yes`), 1, /does not match/);
    assertEquals(await fingerprints(), complete);

    console.log("a new node replaces the active node");
    await expectExit(hb(n2, "move web n1"), 0);
    await expectExit(hb(n2, "node add deploy@n3 --yes"), 0, /n3 is a member/);
    assertEquals(await n3.shell("systemctl show -P TimeoutStopUSec nginx"), "1s\n");
    // An unfinished request keeps nginx from stopping gracefully.
    await n1.shell(
      `systemd-run bash -c 'exec 3<>/dev/tcp/127.0.0.1/80; echo GET / HTTP/1.1 >&3; sleep 300'`,
    );
    await expectExit(hb(n2, "node remove n1 --yes"), 0, /n1 was removed/);
    assertEquals(await n1.shell("systemctl show -P Result nginx; ! pgrep nginx"), "timeout\n");
    assert(!(await n1.shell("ip address")).includes(SERVICE_ADDRESS));
    assert(!(await n3.shell("cat /etc/hb/cluster.toml")).includes("n1"));
    for (const name of ["n2", "n3"]) {
      await expectExit(hb(n2, `move web ${name}`), 0);
      await until(`${name} serves`, EVENTUAL_TIMEOUT_MS, async () => await page() === `${name}\n`);
    }
  },
  3,
);

bareHostScenario(
  "hb setup --insecure copies an open port of a stopped HTTPS site, and the site moves if it freezes",
  async (lab) => {
    const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
    const page = async (port: number) =>
      (await lab.runOnClient(`curl -sk --noproxy '*' -m 2 https://${SERVICE_ADDRESS}:${port}/`))
        .output;
    await enableSsh(lab.hosts);
    await Promise.all(lab.hosts.map(async (host) => {
      await host.write(
        "/etc/nginx/sites-available/default",
        `server { listen 443 ssl; listen 8443 ssl; listen 9443 ssl; listen 127.0.0.1:81;
        ssl_certificate /etc/site.crt; ssl_certificate_key /etc/site.key;
        return 200 "$hostname"; }`,
      );
      await host.shell(`set -e
      update-rc.d -f nginx remove; update-rc.d nginx defaults; systemctl stop nginx
      openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=site \\
        -keyout /etc/site.key -out /etc/site.crt`);
    }));
    await n2.shell("firewall-cmd --add-port=8443/tcp");
    await n1.copy(HB[0], "/opt/hb", 0o755);
    await expectExit(
      hb(n1, `setup n1 n2 ${WEB} --insecure --yes`),
      0,
      /correct files, run: hb deploy nginx --force\s*$/,
      /files differ between the nodes: \/etc\/site\.crt, \/etc\/site\.key\. /,
      /nginx listens on 443\/tcp, 8443\/tcp, 9443\/tcp\n/,
      /9443\/tcp, which firewalld blocks on n1, n2/,
    );
    await expectExit(
      n1.hb("config"),
      0,
      /preflight = \["nginx", "-t"\]/,
      /compare = \["\/etc\/nginx"\]/,
    );
    await until("a node serves", EVENTUAL_TIMEOUT_MS, async () => /^n\d$/.test(await page(8443)));
    const [active, standby] = await page(443) === "n1" ? [n1, n2] : [n2, n1];
    await active.shell("systemctl kill --signal=STOP nginx");
    await until(
      `${standby.name} serves`,
      EVENTUAL_TIMEOUT_MS,
      async () => await page(8443) === standby.name,
    );
    assertEquals([await page(443), await page(9443)], [standby.name, ""]);
  },
);

bareHostScenario(
  "a failed hb setup restores nginx, and the repeated command takes it over",
  async (lab) => {
    const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
    const onAll = (script: string) => Promise.all(lab.hosts.map((host) => host.shell(script)));
    const states = async () =>
      (await onAll("echo $(systemctl is-enabled nginx hb; systemctl is-active nginx)")).map((one) =>
        one.trim()
      );
    await enableSsh(lab.hosts);
    await onAll(
      `update-rc.d -f nginx remove; update-rc.d nginx defaults; systemctl disable --now nginx
    mkdir -p /etc/systemd/system/hb.service.d
    printf '[Unit]\\nAssertPathExists=/run/allowed\\n' >/etc/systemd/system/hb.service.d/fault.conf`,
    );
    await n1.shell("systemctl enable --now nginx");
    await n1.copy(HB[0], "/opt/hb", 0o755);
    await expectExit(hb(n1, `setup n1 n2 ${WEB} --yes`), 1, /Service restored: n1/);
    assertEquals(await states(), ["enabled disabled active", "disabled disabled inactive"]);

    await n1.shell("touch /run/allowed");
    await expectExit(hb(n1, `setup n1 n2 ${WEB} --stateless --yes`), 1, /Service restored: n1/);
    assertEquals((await states())[0], "enabled enabled active");

    await n2.shell("touch /run/allowed");
    await expectExit(hb(n1, `setup n1 n2 ${WEB} --stateless --yes`), 0);
    assertEquals(await states(), ["disabled enabled active", "disabled enabled active"]);
  },
);
