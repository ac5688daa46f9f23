/** Adding and removing the sites and addresses of a shared server. */
import { assertEquals, assertMatch } from "@std/assert";
import { asNodeName, type ClusterConfig, statelessClonesOf } from "../../../src/model/mod.ts";
import { unwrapOrAbort } from "../../../src/cli/ssh/failure.ts";
import { parseConfig, removeConfigObjects } from "../../../src/config/mod.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";
import { Rig } from "../engine/node/rig.ts";
import { n1, ServiceRig } from "../engine/node/service_rig.ts";
import { runWithHosts } from "./run_with_hosts.ts";
import { hb } from "./simulated_cluster.ts";

const WEB = {
  nodes: 2,
  groups: ["web: vip nginx shop"],
  resource: {
    vip: ['agent = "hb:vip"', 'params = { address = "192.168.1.100/24", drain = "90s" }'],
    nginx: ['agent = "systemd:nginx"', "stateless = true", 'check = { http = "http://[vip]/" }'],
    shop: ['agent = "systemd:shop"', "stateless = true"],
  },
} as const;

const ADDRESS = "--vip 192.168.1.101";
const NGINX = "--service nginx --stateless";
const BLOG = `${ADDRESS} ${NGINX} --name blog`;

/** The scripted hosts report no status, so the command fails after its change. */
function add(rig: Rig, options: string, status = 200, bound = "*"): Promise<string> {
  const host = {
    "ss -Hln": `LISTEN 0 511 ${bound}:80 0.0.0.0:*`,
    "/dev/tcp": `HTTP/1.1 ${status}`,
    "-- nginx": "LoadState=loaded\nActiveState=active\nUnitFileState=disabled",
    "-- wiki": "LoadState=loaded\nActiveState=active\nUnitFileState=disabled",
    "hb status": 1,
  };
  return runWithHosts(rig, `service add ${options} --yes --timeout 5s`, { n1: host, n2: host });
}

const configOf = (rig: Rig): ClusterConfig => rig.host(asNodeName("n1")).file ?? rig.config;
const resourceOf = (rig: Rig, id: string) => configOf(rig).resources.find((one) => one.id === id);
const membersOf = (rig: Rig, group: string): string | undefined =>
  configOf(rig).groups.find(({ name }) => name === group)?.members.join(" ");
const tiesOf = (rig: Rig, site: string): readonly string[] =>
  configOf(rig).colocations.filter(({ resource }) => resource === site).map(({ id }) => id);

Deno.test("a new site uses only the server, and needs no page without --url", async () => {
  const rig = Rig.settled(WEB);
  assertMatch(await add(rig, BLOG, 200, "192.168.1.100"), /^\[1\].*would not accept connections/s);
  assertMatch(await add(rig, `${ADDRESS} --service nginx`), /^\[1\].*manages nginx.*--stateless/s);
  assertMatch(await add(rig, `${ADDRESS} ${NGINX} --name shop`), /^\[1\].*shop already exists/s);
  await add(rig, BLOG.replace("101", "101/16"), 404);
  const { params, check } = resourceOf(rig, "blog-vip")!;
  assertEquals([params["address"], params["drain"]], ["192.168.1.101/24", "90s"]);
  assertEquals(check?.tcp, "192.168.1.101:80");
  assertEquals(tiesOf(rig, "blog"), ["blog-uses-stateless-nginx"]);
  assertEquals(statelessClonesOf(configOf(rig), "blog"), [], "hb stop blog would stop nginx");
  const before = configOf(rig);
  await add(rig, BLOG);
  assertEquals(configOf(rig), before);
});

Deno.test("a dual-stack site with its application and check takes three commands", async () => {
  const rig = Rig.settled(WEB);
  const first = `${BLOG} --url http://blog.test/up`;
  assertMatch(await add(rig, first, 404), /^\[1\].*status 404 on n1, status 404 on n2/s);
  await add(rig, first);
  await add(rig, `${ADDRESS} --service wiki --stateless --check none`);
  for (const _ of ["adds", "repeats"]) await add(rig, "--vip fd00::101 --name blog");
  assertEquals(membersOf(rig, "blog"), "blog-vip blog-vip2");
  assertEquals(tiesOf(rig, "blog"), ["blog-uses-stateless-nginx", "blog-with-stateless-wiki"]);
  assertEquals(tiesOf(rig, "web"), ["web-with-stateless-nginx", "web-with-stateless-shop"]);
  assertEquals(
    ["blog-vip", "blog-vip2"].map((id) => resourceOf(rig, id)!)
      .map(({ check, params }) => [check?.http, check?.host, params["drain"]]),
    [
      ["http://192.168.1.101/up", "blog.test", "90s"],
      ["http://[fd00::101]/up", "blog.test", "90s"],
    ],
  );
});

Deno.test("an existing site gets a check or a shared service, but no other site's application", async () => {
  const rig = Rig.settled(WEB);
  await add(rig, BLOG);
  await add(rig, "--vip 192.168.1.100 --service wiki --stateless --check none");
  assertEquals(tiesOf(rig, "web").at(-1), "web-with-stateless-wiki");
  assertEquals(tiesOf(rig, "blog"), ["blog-uses-stateless-nginx"]);
  await add(rig, `${BLOG} --url http://blog.test/`);
  const { tcp, host } = resourceOf(rig, "blog-vip")!.check!;
  assertEquals([tcp, host], [undefined, "blog.test"]);
  await add(rig, `${ADDRESS} --service shop --stateless`);
  assertEquals(tiesOf(rig, "blog"), ["blog-uses-stateless-nginx", "blog-uses-stateless-shop"]);
});

Deno.test("a new site follows a single instance beside its server", async () => {
  const rig = Rig.settled({
    ...WEB,
    resource: {
      ...WEB.resource,
      vip: ['agent = "hb:vip"', 'params = { address = "192.168.1.100/24" }'],
      shop: ['agent = "systemd:shop"', 'requires = "quorum"'],
    },
  });
  await add(rig, BLOG);
  assertEquals(tiesOf(rig, "blog"), ["colocation-blog-with-web", "blog-uses-stateless-nginx"]);
  await add(rig, "--vip 192.168.1.102 --name web");
  assertEquals(membersOf(rig, "web"), "vip shop web-vip2");
});

const vip = (name: string, last: number): string =>
  `[[resource]]\nname = "${name}"\nagent = "hb:vip"\nparams = { address = "192.168.1.${last}/24" }\n`;

/** The simulator prints its file, which then has neither stateless members nor `[vip]`. */
const fileWith = (members: readonly string[], more: string): string => `[cluster]
name = "web"
${TWO_NODES}
[[group]]
name = "web"
members = ${JSON.stringify(["vip", "nginx", "shop", ...members])}
${vip("vip", 100)}
[[resource]]
name = "nginx"
agent = "systemd:nginx"
stateless = true
check = { http = "http://[vip]/" }
[[resource]]
name = "shop"
agent = "systemd:shop"
stateless = true
${more}`;

const SECOND = `[[group]]\nname = "blog"\nmembers = ["new"]\n${vip("new", 101)}`;

/** The constraints of 0.9.0's `hb service add`. */
const tie = (
  service: string,
): string => `[[colocation]]\nresource = "blog"\nwith = "${service}"\ninfluence = false
[[order]]\nfirst = "${service}"\nthen = "blog"\nkind = "optional"\n`;

const without = (text: string, ...names: readonly string[]) =>
  parseConfig(unwrapOrAbort(removeConfigObjects(names)(text)), "c.toml");

Deno.test("the first address can be removed beside its successor, and only then", () => {
  const cases = [
    [fileWith(["new"], vip("new", 101)), "web"],
    [fileWith([], SECOND + tie("nginx")), "blog"],
  ] as const;
  for (const [text, group] of cases) {
    const { config, problems } = without(text, "vip");
    assertEquals(problems.filter(({ severity }) => severity === "error"), []);
    assertEquals(config!.groups.map(({ name, members }) => `${name} ${members}`), [`${group} new`]);
    assertEquals(config!.clones.map(({ name }) => `${name}`), ["nginx-clone", "shop-clone"]);
    assertEquals(config!.resources[0]?.check?.http, "http://192.168.1.101/");
    assertEquals(without(text, "new").config?.resources[1]?.check?.http, "http://192.168.1.100/");
  }
  for (const more of ["", SECOND]) assertEquals(without(fileWith([], more), "vip").config, null);
});

/** A group with one nginx, and the addresses that `hb service add --name web` has appended. */
const singleWith = (...checks: readonly string[]): string =>
  fileWith(
    checks.map((_, at) => `web-vip${at + 2}`),
    checks.map((check, at) => `${vip(`web-vip${at + 2}`, 101 + at)}check = { ${check} }\n`).join(
      "",
    ),
  ).replace("stateless = true\n", "");

Deno.test("the successors of an address start before its single instance", () => {
  const text = singleWith('tcp = "[web-vip2]:80"', 'tcp = "192.168.1.1:53"');
  for (const file of [text, text.replace('check = { http = "http://[vip]/" }', "")]) {
    const { groups, resources } = without(file, "vip").config!;
    assertEquals(groups[0]!.members.join(" "), "web-vip2 web-vip3 nginx");
    assertEquals(resources.slice(2).map(({ check }) => check?.tcp), [undefined, "192.168.1.1:53"]);
  }
  const members = (file: string, name: string): string =>
    without(file, name).config!.groups[0]!.members.join(" ");
  assertEquals(members(text, "web-vip2"), "vip nginx web-vip3");
  const written = text.replaceAll("web-vip", "public");
  assertEquals(members(written, "vip"), "public2 public3 nginx");
  assertEquals(members(written.replace("[vip]", "localhost"), "vip"), "nginx public2 public3");
  const refused = removeConfigObjects(["vip"])(singleWith('http = "http://[web-vip2]/up"'));
  assertMatch(refused.ok ? "" : refused.problem, /web-vip2 must start before nginx.*check/);
});

Deno.test("a successor takes its position without a restart of the single instance", async () => {
  const address = (last: number) =>
    ['agent = "hb:vip"', `params = { address = "192.168.1.${last}/24" }`] as const;
  const rig = new ServiceRig({
    nodes: 2,
    groups: ["web: vip nginx web-vip2 prefer n1"],
    resource: {
      vip: address(100),
      nginx: ['agent = "ocf:heartbeat:nginx"'],
      "web-vip2": address(101),
    },
  }).boot();
  rig.actions.length = 0;
  assertMatch(await hb(rig, n1, "resource remove vip"), /^\[0\]/);
  rig.run(10_000);
  assertEquals(rig.actions, ["stop vip n1"]);
  rig.actions.length = 0;
  await hb(rig, n1, "move web n2");
  rig.run(10_000);
  assertEquals(rig.actions.slice(-2), ["start web-vip2 n2", "start nginx n2"]);
});

Deno.test("a site keeps its page check when the address that has it is removed", () => {
  const checksAfter = (check: string) =>
    without(
      fileWith(
        ["old", "new"],
        `${vip("old", 101)}check = { http = "http://[old]/up", host = "blog.test" }\n` +
          `${vip("new", 102)}[resource.check]\n${check}\n`,
      ),
      "old",
    ).config!.resources.flatMap(({ check }) => check ? [[check.http, check.host]] : []).slice(1);
  assertEquals(checksAfter('tcp = "[new]:80"'), [["http://192.168.1.102/up", "blog.test"]]);
  assertEquals(checksAfter('http = "http://[new]/"'), [["http://192.168.1.102/", undefined]]);
  assertEquals(checksAfter('tcp = "[new]:25"'), [[undefined, undefined]]);
});
