/** The README's set-up, its growth and a failover, on booted hosts with sshd and firewalld. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import type { BootedLab } from "../../support/lab/booted_lab.ts";
import { EVENTUAL_TIMEOUT_MS, HB, RELAXED, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { expectExit } from "./expect_exit.ts";
import { bareHostScenario, replaceSite, serveHostName } from "./host_scenario.ts";
import { enableSsh, labAddress } from "./ssh_access.ts";

const WEB = `--vip ${SERVICE_ADDRESS} --service nginx`;
/** Debian's package does that. RHEL's has no init script. */
const ENABLE_INIT_SCRIPT =
  "[ ! -e /etc/init.d/nginx ] || { update-rc.d -f nginx remove; update-rc.d nginx defaults; }";

/** Leaves the group web with SERVICE_ADDRESS on n1. */
async function addAndRetireAddresses(lab: BootedLab): Promise<void> {
  const [n1, ...standbys] = lab.hosts as [BootedHost, ...BootedHost[]];
  const [first, successor, spare] = [labAddress(102), labAddress(103), labAddress(104)];
  const page = async (address: string, name: string = address): Promise<string> =>
    (await lab.runOnClient(`curl -fs --noproxy '*' -m 2 -H Host:${name} http://${address}/`))
      .output;
  const blog = (address: string): Promise<string> => page(address, "blog.test");
  await Promise.all(
    lab.hosts.map((host) =>
      host.shell(`mkdir /srv/blog; uname -n >/srv/blog/index.html
      echo 'server { listen 80; server_name blog.test; root /srv/blog; }' >/etc/nginx/conf.d/z.conf
      sed -i 's/listen 80;/listen 80 default_server;/' $(grep -rl keepalive_timeout.0 /etc/nginx)
      systemctl reload nginx`)
    ),
  );

  console.log("a site that fails only on the standbys is a warning, and refuses a move");
  await n1.shell(`hb service add --vip ${first} --service nginx --stateless --name blog \
    --url http://blog.test/ --yes && hb service add --vip ${successor} --name blog --yes`);
  await n1.shell("hb move blog n1 && hb clear blog");
  for (const host of standbys) await host.shell("mv /srv/blog /srv/gone");
  const warning = /blog-vip2? answers worse on n[23] than on n1 \(.*404/;
  const isWarned = async (): Promise<boolean> => warning.test(await n1.shell("hb status; true"));
  await until("the status warns", EVENTUAL_TIMEOUT_MS, isWarned);
  assertMatch(await n1.shell("! hb move blog n2 2>&1"), warning);
  for (const host of standbys) await host.shell("mv /srv/gone /srv/blog");
  await until("the warning ends", EVENTUAL_TIMEOUT_MS, async () => !await isWarned());

  console.log("a site's fault moves both of its addresses, and no other");
  await n1.shell("mv /srv/blog /srv/gone");
  await until(
    "another node serves the site",
    EVENTUAL_TIMEOUT_MS,
    async () => /^(n[23]\n)\1$/.test(await blog(first) + await blog(successor)),
  );
  assertEquals(await page(SERVICE_ADDRESS), "n1\n");
  await n1.shell("mv /srv/gone /srv/blog; hb cleanup blog");

  console.log("the first address of each site is removed beside its successor");
  await n1.shell(`hb service add --vip ${spare} --name web --yes`);
  assertNotMatch(
    await n1.shell("hb resource remove vip blog-vip 2>&1"),
    /^ +(\S+vip2|nginx\S*): |stale/m,
  );
  assertEquals([await page(SERVICE_ADDRESS), await page(spare)], ["", "n1\n"]);
  assertMatch(await blog(successor), /^n[23]\n$/);
  await n1.shell(`hb service add --vip ${SERVICE_ADDRESS} --name web --yes`);
}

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
    await addAndRetireAddresses(lab);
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
