/** Links that omit nodes, and the guarantees of a cluster that is stateless. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import {
  addNodeToConfig,
  type ConfigTextTransform,
  diffConfigs,
  formatConfigAsToml,
  guaranteesOf,
  parseConfig,
  removeNodeFromConfig,
  splitBrainRisksOf,
} from "../../../src/config/mod.ts";
import { type ClusterConfig, isAttachedToLink, mergeLinkConfigs } from "../../../src/model/mod.ts";

const PAIR = `[cluster]
name = "web"
[[node]]
name = "n1"
[[node]]
name = "n2"
[[link]]
kind = "ucast"
interface = "eth0"
addresses = { n1 = "10.0.0.1", n2 = "10.0.0.2" }
[[group]]
name = "web"
members = ["vip", "nginx"]
[[resource]]
name = "vip"
agent = "hb:vip"
params = { address = "10.0.0.100/24" }
[[resource]]
name = "nginx"
agent = "systemd:nginx"
stateless = true
`;
const DIRECT = {
  ucast: '[[link]]\nkind = "ucast"\ninterface = "eth1"\n' +
    'addresses = { n1 = "10.0.1.1", n2 = "10.0.1.2" }\n',
  bcast: '[[link]]\nkind = "bcast"\ninterface = "eth1"\n',
};

function edited(text: string, edit: ConfigTextTransform): string {
  const result = edit(text);
  assert(result.ok);
  return result.value;
}
const withThird = (text: string, witness = true, name = "eth0"): string =>
  edited(text, addNodeToConfig("n3", witness, [{ interface: name, address: "10.0.0.3" }, null]));
const problemsOf = (text: string): string =>
  parseConfig(text, "").problems.map(({ message }) => message).join("\n");
const configOf = (text: string): ClusterConfig => {
  const { config } = parseConfig(text, "");
  assert(config !== null, problemsOf(text));
  return config;
};
const endsOf = ({ links, nodes }: ClusterConfig): readonly string[] =>
  links.map((link) => nodes.flatMap(({ name }) => isAttachedToLink(link, name) ? name : []).join());

for (const [kind, direct] of Object.entries(DIRECT)) {
  Deno.test(`a witness can skip a ${kind} link, without a warning`, () => {
    // The witness may use the name eth1 for the other network.
    for (const name of ["eth0", "eth1"]) {
      const text = withThird(PAIR + direct, true, name);
      assertEquals(problemsOf(text), "");
      assertEquals(endsOf(configOf(text)), ["n1,n2,n3", "n1,n2"]);
      assertEquals(configOf(formatConfigAsToml(configOf(text))).links, configOf(text).links);
    }
  });

  Deno.test(`a node that runs resources and skips a ${kind} link has no redundant link`, () => {
    assertMatch(problemsOf(withThird(PAIR + direct, false)), /only one link connects n1 and n3/);
  });

  Deno.test(`a ${kind} link is removed with its last node`, () => {
    const one = edited(withThird(PAIR + direct, false), removeNodeFromConfig("n1"));
    assertEquals(endsOf(configOf(one)), ["n2,n3", "n2"]);
    assertEquals(endsOf(configOf(edited(one, removeNodeFromConfig("n2")))), ["n3"]);
  });
}

Deno.test("every two nodes must share a link, even if a third could relay", () => {
  const chain = `${PAIR}[[node]]\nname = "n3"\n${DIRECT.ucast.replace("n1", "n3")}`;
  assertEquals(parseConfig(chain, "").config, null);
  assertMatch(problemsOf(chain), /no link connects n1 and n3/);
});

Deno.test("nodes must list known nodes, and applies only to bcast and mcast", () => {
  assertMatch(problemsOf(`${PAIR}${DIRECT.bcast}nodes = []`), /Cannot use nodes = \[\]/);
  assertMatch(problemsOf(`${PAIR}${DIRECT.bcast}nodes = ["n1", "n9"]`), /Cannot link n9/);
  assertMatch(problemsOf(`${PAIR}${DIRECT.ucast}nodes = ["n1"]`), /only to bcast, mcast/);
});

Deno.test("during a change, a link connects the nodes of both configurations", () => {
  const some = configOf(withThird(PAIR + DIRECT.bcast));
  const all = configOf(withThird(PAIR) + DIRECT.bcast);
  for (const [one, other] of [[some, all], [all, some]] as const) {
    const links = mergeLinkConfigs(one.links, other.links);
    assertEquals(endsOf({ ...one, links }), ["n1,n2,n3", "n1,n2,n3"]);
  }
});

const risksOf = (text: string) => splitBrainRisksOf(guaranteesOf(configOf(text)));

Deno.test("stateless services need a third vote, but no fencing", () => {
  assertEquals(risksOf(PAIR).length, 5);
  assertEquals(risksOf(withThird(PAIR)), []);
  for (const text of [PAIR, withThird(PAIR)]) {
    const advice = guaranteesOf(configOf(text)).flatMap(({ strengthen }) => strengthen);
    assert(!/\[\[fence\]\]/.test(advice.join() + problemsOf(text)));
  }
});

Deno.test("anything but a stateless service and its address keeps the advice to add fencing", () => {
  const base = withThird(PAIR);
  const resource = (keys: string): string => `${base}[[resource]]\nname = "more"\n${keys}\n`;
  for (
    const text of [
      base.replace("stateless = true\n", ""),
      resource('agent = "systemd:app"\n[fencing]\nenabled = false'),
      resource('agent = "ocf:heartbeat:Filesystem"\nrequires = "quorum"'),
      resource('agent = "hb:vip"\nparams = { address = "10.0.0.101/24" }'),
      `${base}[[notify]]\nresource = "vip"\ncommand = ["/usr/local/bin/promote"]\n`,
    ]
  ) {
    const remedies = risksOf(text).map(({ strengthen }) => strengthen[0]);
    assertEquals(remedies, Array(3).fill("a [[fence]] device for every node"), text);
    assertEquals(diffConfigs(configOf(base), configOf(text)).weaker.length, 3);
  }
});
