import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import {
  configuredVipInterface,
  formatConfigAsToml,
  parseConfig,
} from "../../../src/config/mod.ts";
import { linkInterfaceOnNode } from "../../../src/model/mod.ts";

const parse = (link: string, params: string) =>
  parseConfig(
    `[cluster]
name = "t"
[[node]]
name = "n1"
[[node]]
name = "n2"
[[link]]
kind = "bcast"
${link}
[[resource]]
name = "vip"
agent = "hb:vip"
params = { address = "10.0.0.100/24", ${params} }
`,
    "cluster.toml",
  );

const LINK = 'interfaces = { n2 = "ens192", n1 = "eth0" }';
const VIP = 'interface = "eth0", interfaces = ["n2=ens192"]';

Deno.test("links and virtual IPs can use a different interface on each node", () => {
  const { config } = parse(LINK, VIP);
  const link = config?.links[0];
  assert(config && link?.kind === "bcast");
  assertEquals<string>(link.name, "bcast:eth0");
  assertEquals(config.nodes.map(({ name }) => linkInterfaceOnNode(link, name)), ["eth0", "ens192"]);
  assertEquals(
    config.nodes.map(({ name }) => configuredVipInterface(config.resources[0]!.params, name)),
    [
      "eth0",
      "ens192",
    ],
  );
  assertEquals(parseConfig(formatConfigAsToml(config), "printed").config, config);
});

Deno.test("the configuration check rejects invalid per-node interface names and invalid virtual IP parameters", () => {
  for (
    const [link, params, expected] of [
      ['interfaces = { n1 = "eth0" }', VIP, "no interface for n2"],
      ['interface = "eth0"\ninterfaces = { n3 = "eth1" }', VIP, "the interface of n3"],
      [`${LINK}\n[[link]]\nkind = "mcast"\ninterface = "ens192"`, VIP, "already uses both"],
      [LINK, 'interfaces = ["n3=eth0"]', "the interface of n3"],
      [LINK, 'interfaces = ["eth0"]', "NODE=INTERFACE"],
      [LINK, 'interfaces = ["n1=a", "n1=b"]', "lists a node twice"],
      [LINK, 'interfaces = ["n1=enp0s31f6.100"], label = "web"', "Linux allows 15"],
      [LINK, 'garp_refresh = "5ms"', "a duration from"],
      [LINK, "preferred_lft = -1", "number of seconds"],
      [LINK, "preferred_lft = 0", "requires an IPv6 address"],
    ] as const
  ) {
    const { config, problems } = parse(link, params);
    assertEquals(config, null);
    assertStringIncludes(problems.map(({ message }) => message).join("\n"), expected);
  }
});
