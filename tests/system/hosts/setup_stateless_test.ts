/** The README's set-up, its growth and a failover, on booted hosts with sshd and firewalld. */
import { assertEquals } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { EVENTUAL_TIMEOUT_MS, HB, RELAXED, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { expectExit } from "./expect_exit.ts";
import { bareHostScenario, replaceSite, serveHostName } from "./host_scenario.ts";
import { enableSsh, labAddress } from "./ssh_access.ts";

const WEB = `--vip ${SERVICE_ADDRESS} --service nginx`;
/** Debian's package does that. RHEL's has no init script. */
const ENABLE_INIT_SCRIPT =
  "[ ! -e /etc/init.d/nginx ] || { update-rc.d -f nginx remove; update-rc.d nginx defaults; }";

bareHostScenario(
  "hb setup --stateless and hb node add adopt a running nginx, and a move does not stop it",
  async (lab) => {
    const [n1, n2, n3] = lab.hosts as [BootedHost, BootedHost, BootedHost];
    const pids = () =>
      Promise.all([n2, n3].map((host) => host.shell("systemctl show -P MainPID nginx")));
    const hb = (args: string) => n1.run("/opt/hb", ...args.split(" "));
    await enableSsh(lab.hosts);
    await Promise.all(lab.hosts.map(serveHostName));
    await Promise.all(
      lab.hosts.map((host) => host.shell(ENABLE_INIT_SCRIPT)),
    );
    await Promise.all([n2, n3].map((host) => host.shell("systemctl enable --now nginx")));
    const before = await pids();
    await n1.copy(HB[0], "/opt/hb", 0o755);
    await expectExit(
      hb(`setup n1 n2 ${WEB} --stateless --yes`),
      0,
      /nginx started on n1, n2; .* status 200/,
    );
    await expectExit(hb(`setup n1 n2 ${WEB} --stateless`), 0, /No changes are needed/);
    await expectExit(hb("node add n3 --yes"), 0, /n3 is a member/);
    for (const { name } of [n3, n2, n1]) {
      await expectExit(hb(`move web ${name}`), 0);
      const { output } = await lab.runOnClient(
        `curl -s --noproxy '*' -m 10 http://${SERVICE_ADDRESS}/`,
      );
      assertEquals(output, `${name}\n`);
    }
    console.log("a second service and an alert take one command each");
    await Promise.all(lab.hosts.map(async (host) => {
      await host.write(
        "/etc/systemd/system/app.service",
        "[Service]\nExecStart=/usr/bin/python3 -m http.server 9100 -d /var/www/html\n",
      );
      await host.shell("echo $(uname -n) >/var/www/html/name; systemctl daemon-reload");
    }));
    await n2.shell("systemctl start app");
    const second = labAddress(101);
    await expectExit(
      hb(`service add --vip ${second} --service app --port 9100 --local-data --yes`),
      0,
    );
    const served = await lab.runOnClient(`curl -s --noproxy '*' -m 10 http://${second}:9100/name`);
    assertEquals(served.output, "n2\n");
    await expectExit(hb("alert add ops /usr/bin/true"), 0);
    await expectExit(hb("alert test ops"), 0, /n1: the command.*n2: .*n3: the command/s);
    assertEquals(await pids(), before);
    await n3.shell("! systemctl is-enabled nginx && ! test -e /etc/systemd/system/nginx.service.d");

    console.log("the active node loses power");
    const probe = lab.probe(SERVICE_ADDRESS, RELAXED);
    await until("n1 serves", EVENTUAL_TIMEOUT_MS, () => probe.last?.from === "n1");
    await n1.powerOff();
    await until(
      "another node serves",
      EVENTUAL_TIMEOUT_MS,
      () => /^n[23]$/.test(probe.last?.from ?? ""),
    );
    assertEquals(await pids(), before);
  },
  3,
);

bareHostScenario(
  "fresh hosts join an HTTPS site without waiting for its check, and serve it after hb deploy",
  async (lab) => {
    const [n1, n2, n3] = lab.hosts as [BootedHost, BootedHost, BootedHost];
    const hb = (args: string) => n1.run("/opt/hb", ...args.split(" "));
    const page = async () =>
      (await lab.runOnClient(`curl -sk --noproxy '*' -m 10 https://${SERVICE_ADDRESS}/`)).output;
    await enableSsh(lab.hosts);
    await Promise.all(
      lab.hosts.map((host) => host.shell(`${ENABLE_INIT_SCRIPT}; systemctl stop nginx`)),
    );
    await replaceSite(
      n1,
      `server { listen 443 ssl; ssl_certificate /etc/site.crt; ssl_certificate_key /etc/site.key;
        return 200 "$hostname"; }`,
    );
    await n1.shell(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes \\
      -subj /CN=site -keyout /etc/site.key -out /etc/site.crt && systemctl start nginx`);
    await n1.copy(HB[0], "/opt/hb", 0o755);
    const deployAndMove = async ({ name }: BootedHost, options: string) => {
      await expectExit(hb(`deploy nginx ${options} --yes`), 0);
      await until(
        "the status is OK",
        EVENTUAL_TIMEOUT_MS,
        async () => /^\S* ?OK/.test((await hb("status --nagios")).output),
      );
      await expectExit(hb(`move web ${name}`), 0);
      assertEquals(await page(), name);
    };
    await expectExit(
      hb(`setup n1 n2 ${WEB} --stateless --insecure --yes`),
      0,
      /n2 cannot take over until nginx passes/,
      /run: hb deploy nginx --force --delete\s*$/,
    );
    assertEquals(await page(), "n1");
    await deployAndMove(n2, "--force --delete");

    await n3.shell("systemctl start nginx");
    await expectExit(hb("node add n3 --yes"), 0, /^(?!.*still busy).*hb deploy nginx --delete/s);
    await expectExit(hb("move web n3"), 1);
    assertEquals(await page(), "n2");
    await deployAndMove(n3, "--delete");
  },
  3,
);
