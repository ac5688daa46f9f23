/** The README's command on different web servers, which share one pair of hosts. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { setTimeout as delay } from "node:timers/promises";
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import type { VethLink } from "../../../src/cli/demo/lab/veth_link.ts";
import { SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { Pair } from "../services/pair.ts";
import { NGINX } from "../services/web.ts";
import { expectExit } from "./expect_exit.ts";
import { bareHostScenario } from "./host_scenario.ts";
import {
  APPLICATION,
  INIT_SCRIPT_SITE,
  NAMED_SITE,
  NO_NAMED_SITE,
  PEM,
  PLAIN,
  REDIRECT,
  type Site,
  SITE_NAME,
  SITES,
  tcpProxy,
} from "./sites.ts";

const DRY_RUN = `${NGINX.options} --dry-run`;
const START_APPLICATION = `systemd-run --unit=wiki python3 -m http.server -d /var/www/html -b ${
  APPLICATION.replace(":", " ")
}
  curl -s --noproxy '*' --retry 60 --retry-delay 1 --retry-connrefused ${APPLICATION}`;

async function prepareHosts(pair: Pair): Promise<void> {
  await pair.client.run(
    `openssl req -x509 -newkey rsa:2048 -nodes -days 365 -subj /CN=${SITE_NAME} -keyout - >wiki.pem`,
  );
  await pair.write(PEM, await Deno.readTextFile(`${pair.client.directory}/wiki.pem`), 0o600);
  await pair.shell("mkdir /usr/local/web; hostname >/var/www/html/index.html");
  await pair.shell(
    `for scope in "" --permanent; do firewall-cmd $scope --remove-service=http; done`,
  );
  for (const { space } of pair.nodes) {
    await runOrThrow(space.enter(["sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_nonlocal_bind"]));
  }
}

async function serve(pair: Pair, { unit, files, prepare = "" }: Site): Promise<void> {
  for (const [path, text] of Object.entries(files)) await pair.write(path, text);
  const route = await pair.client.run(`ip route get ${SERVICE_ADDRESS}`);
  await pair.shell(
    `client=${/src (\S+)/.exec(route.output)?.[1]}\n${prepare}\nsystemctl restart ${unit}`,
  );
}

async function refuseBrokenSite(pair: Pair): Promise<void> {
  await serve(pair, REDIRECT);
  await expectExit(pair.setup(DRY_RUN), 0, /weak health check: https:\S+ gets status 502/);
  await serve(pair, PLAIN);
  await pair.assertRefused(NGINX.options, /status 502 on n1, n2.*--check tcp/);
  await expectExit(pair.setup(`${DRY_RUN} --check tcp`), 0, /tcp = "\[vip\]:80"/);
  await pair.nodes[0].shell(START_APPLICATION);
  await pair.assertRefused(NGINX.options, /status 200 on n1 and status 502 on n2/);
  await pair.nodes[1].shell(START_APPLICATION);
  await pair.shell("systemctl kill --signal=STOP nginx");
  await pair.assertRefused(NGINX.options, /no HTTP response within 10 s/);
  await pair.shell("systemctl kill --signal=CONT nginx");
}

async function refuseOtherManagers(pair: Pair): Promise<void> {
  const [, n2] = pair.nodes;
  await n2.shell("mkdir -p /etc/keepalived/vrrp /etc/ha.d /var/lib/pacemaker/cib");
  const claims = [
    [
      "keepalived",
      "/etc/keepalived/vrrp/a.conf",
      "vrrp_instance a {\nvirtual_ipaddress {\n@/24\n}\n}",
    ],
    ["heartbeat", "/etc/ha.d/haresources", "n1 IPaddr2::@/24/eth0 nginx"],
    ["pacemaker", "/var/lib/pacemaker/cib/cib.xml", '<nvpair id="a" name="ip" value="@"/>'],
  ] as const;
  await n2.write(
    "/etc/keepalived/keepalived.conf",
    `include vrrp/*.conf\nvirtual_server ${SERVICE_ADDRESS} 25 {\n}\n`,
  );
  for (const [unit, path, text] of claims) {
    await n2.write(path, text.replace("@", SERVICE_ADDRESS));
    await n2.shell(`cd /etc/systemd/system; rm -f ${unit}.service /etc/init.d/${unit}
      printf '[Service]\\nExecStart=/bin/true\\n[Install]\\nWantedBy=multi-user.target' >${unit}.service
      systemctl enable ${unit}`);
    await pair.assertRefused(NGINX.options, new RegExp(`n2: ${unit} also manages .* next boot`));
    // Neither another address nor a disabled unit prevents the later set-ups.
    if (unit === "keepalived") await n2.write(path, text.replace("@", `1${SERVICE_ADDRESS}`));
    else await n2.shell(`systemctl disable ${unit}`);
  }
}

async function preferNamedSite(pair: Pair): Promise<void> {
  await serve(pair, NO_NAMED_SITE);
  await expectExit(pair.setup(DRY_RUN), 0, /will use http:\/\/[\d.]+\//, /weak .*old.* status 502/);
  await clusterSite(pair, NAMED_SITE, async () => {
    const { active, standby } = pair;
    const write = (root: string) =>
      active.write(
        "/etc/nginx/conf.d/docs.conf",
        `server { listen 80; server_name docs.test; root ${root}; }`,
      );
    const deploy = () => active.hb("deploy", "nginx", "--yes");
    const statusesAre = (pattern: RegExp) =>
      pair.awaitStatuses(`${pattern}`, (all) => all.every(({ output }) => pattern.test(output)));
    // No check names this site, and its pages are on one node.
    await active.shell("mkdir /srv/docs; echo docs >/srv/docs/index.html");
    await write("/srv/docs");
    await expectExit(deploy(), 0);
    await statusesAre(/Site fails: nginx .*docs\.test.* 404/);
    await expectExit(active.run("hb standby"), 1, /docs\.test.*Nothing was changed/);
    await standby.shell("mkdir /srv/docs; echo docs >/srv/docs/index.html");
    await statusesAre(/^CLUSTER OK/);
    await write("/srv/typo");
    await expectExit(deploy(), 1, /a site answered before the reload.*docs\.test/);
    await pair.shell("curl -fsS --noproxy '*' -H 'Host: docs.test' 127.0.0.1");
    await pair.shell("rm /etc/nginx/conf.d/docs.conf");
  });
}

async function protectBackNetwork(pair: Pair): Promise<void> {
  const [front, back] = await pair.lab.addPingNode("backend", 90) as [VethLink, VethLink];
  await serve(pair, tcpProxy(front.address));
  const near = pair.setup("--service haproxy --stateless --dry-run");
  await expectExit(near, 0, /^(?!.*proxy's backends)/s);
  const plan = [`addresses = ["${back.address}"]`, 'interface = "eth1"'];
  await clusterSite(pair, { ...tcpProxy(back.address), plan }, async () => {
    const { active, standby } = pair;
    const statusesAre = (pattern: RegExp) =>
      pair.awaitStatuses(`${pattern}`, (all) => all.every(({ output }) => pattern.test(output)));
    for (
      const [link, warning] of [[back, /ping/i], [standby.vethLinks[0]!, /Link down/]] as const
    ) {
      await link.unplug();
      await statusesAre(warning);
      // A change of the pings takes effect after deadtime.
      await delay(6000);
      assertEquals(pair.active.name, active.name);
      await link.plug();
      await statusesAre(/^CLUSTER OK/);
    }
    await active.vethLinks[1]!.disconnectSilently();
    await pair.awaitStatuses(
      "the address has moved",
      () => pair.addresses.nodesWith(SERVICE_ADDRESS).join() === standby.name,
    );
    await active.vethLinks[1]!.reconnectSilently();
  });
}

/** @param more runs on the finished cluster. */
async function clusterSite(pair: Pair, site: Site, more?: () => Promise<void>): Promise<void> {
  const options = `--service ${site.unit} --stateless`;
  await serve(pair, site);
  const { code, output } = await pair.setup(options);
  assertEquals(code, 0, output);
  const file = await pair.nodes[0].shell("cat /etc/hb/cluster.toml");
  for (const part of site.plan) assertStringIncludes(file, part);
  assertEquals(output.includes("weak health check"), site.isWeak ?? false, output);
  await pair.awaitStatuses("the status is OK", (all) => all.every(({ code }) => code === 0));
  await expectExit(pair.setup(options), 0, /No changes are needed/);
  for (const ports of await pair.shell("firewall-cmd --list-ports")) {
    assertEquals(ports.match(/\d+\/tcp/g)?.join(" ") ?? "", site.opened);
  }
  const { standby } = pair;
  await standby.shell(`hb move ${/hb drill (\S+)/.exec(output)![1]}`);
  const page = await pair.client.run(
    `curl -qksS --noproxy '*' --connect-to ::${SERVICE_ADDRESS}: ${site.request}`,
  );
  assertEquals(page.output, `${standby.name}\n`);
  await more?.();
  await pair.shell(
    `systemctl stop hb; systemctl stop ${site.unit}; rm -rf /etc/hb /var/lib/hb/* /run/hb
    for scope in "" --permanent; do firewall-cmd $scope --remove-port=80/tcp --remove-port=443/tcp; done`,
  );
}

bareHostScenario(
  "hb setup fits the server that runs on the hosts",
  async (lab, context) => {
    const packages = ["apache2", "libnginx-mod-stream", "haproxy"];
    const pair = new Pair(lab, { ...NGINX, packages, start: prepareHosts });
    const step = async (name: string, run: () => Promise<void>): Promise<void> =>
      assert(await context.step(name, run), "the later steps did not run");
    await pair.prepare();
    await step("a broken site gets no weaker check unasked", () => refuseBrokenSite(pair));
    await step("another manager claims the address", () => refuseOtherManagers(pair));
    await step("a named site beside the default page", () => preferNamedSite(pair));
    await step("a TCP proxy with a back network", () => protectBackNetwork(pair));
    for (const [name, site] of Object.entries(SITES)) {
      await step(name, () => clusterSite(pair, site));
    }
    await step("a stopped server with an init script", async () => {
      const { output } = await pair.setup(DRY_RUN);
      for (const part of INIT_SCRIPT_SITE.plan) assertStringIncludes(output, part);
    });
  },
  2,
  2,
);
