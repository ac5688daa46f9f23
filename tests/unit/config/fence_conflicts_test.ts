/** Detection of fence devices that are configured to fence the wrong node. */
import { assert, assertEquals, assertNotEquals } from "@std/assert";
import { ConfigDigests, parseConfig } from "../../../src/config/mod.ts";
import {
  type ClusterConfig,
  findNodeMatchingPlugName,
  findWrongNodeFencingRisks,
} from "../../../src/model/mod.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";

/**
 * Builds a two-node configuration. Each argument is a device's agent name, followed by further keys
 * of its table.
 */
function configOf(...devices: readonly string[]): ClusterConfig {
  const tables = devices.map((device, at) =>
    `[[fence]]\nname = "d${at + 1}"\n${device.replace(/^\S+/, 'agent = "$&"\n')}\n`
  );
  const text = `[cluster]\nname = "shop"\n${TWO_NODES}${tables.join("")}`;
  const { config, problems } = parseConfig(text, "");
  assert(config !== null, JSON.stringify(problems));
  return config;
}

const refused = (...devices: readonly string[]): string =>
  findWrongNodeFencingRisks(configOf(...devices).fencing).map(({ device, target }) =>
    `${device}:${target}`
  )
    .join(" ");

Deno.test("if two nodes have the same fence plug, hb refuses to use it, except to fence a node with the plug's name", () => {
  assertEquals(refused('fence_apc nodes = { n1 = "1,3", n2 = "2, 3" }'), "d1:n1 d1:n2");
  assertEquals(refused('fence_gce nodes = { n1 = "n1", n2 = "n1" }'), "d1:n2");
  assertEquals(refused('fence_gce nodes = { n1 = "n2", n2 = "n1" }'), "d1:n1 d1:n2");
  assertEquals(refused('fence_apc nodes = { n1 = "1,2", n2 = "3,4" }', "fence_gce"), "");
  assertEquals(refused('fence_apc nodes = { n1 = "1", n2 = "1" }\nallow_shared_plug = true'), "");
});

Deno.test("two [[fence]] tables describe the same physical device if they have the same address", () => {
  const first = 'fence_apc nodes = { n1 = "1" }\nparams = { ip = "a", delay = 15 }';
  const second = (ip: string): string =>
    `fence_apc nodes = { n2 = "1" }\nparams = { ip = "${ip}" }`;
  assertEquals(refused(first, second("a")), "d1:n1 d2:n2");
  assertEquals(refused(first, second("b")), "");
});

Deno.test("one BMC, such as an IPMI device, cannot fence two nodes, even if they are given different plug names", () => {
  const bmc = (node: string, ip: string): string =>
    `fence_ilo5_ssh nodes = ["${node}"]\nparams = { ip = "${ip}" }`;
  const plugs = 'fence_ipmilan nodes = { n1 = "a", n2 = "b" }\nparams = { ip = "a"';
  assertEquals(refused('fence_redfish params = { ip = "a" }'), "d1:n1 d1:n2");
  assertEquals(refused(`${plugs} }`), "d1:n1 d1:n2");
  assertEquals(refused(`${plugs}, port_as_ip = true }`), "");
  assertEquals(refused(bmc("n1", "a"), bmc("n2", "a")), "d1:n1 d2:n2");
  assertEquals(refused(bmc("n1", "a"), bmc("n2", "b")), "");
  assertEquals(refused('external/ipmi params = { hostname = "n1", ipaddr = "a" }'), "d1:n2");
});

Deno.test("findNodeMatchingPlugName ignores case and domain, and returns null if several nodes match the plug name", () => {
  const nodes = ["n1.example.org", "n10", "db.north", "db.south", "7"];
  assertEquals(
    ["N1", "n10.example.org", "db.south", "db", "n", "7"].map((plug) =>
      findNodeMatchingPlugName(plug, nodes)
    ),
    ["n1.example.org", "n10", "db.south", null, null, null],
  );
});

Deno.test("if allow_shared_plug is unset, the configuration digest is the same as in hb versions without that key", () => {
  const digests = new ConfigDigests([{ id: "1", secret: new Uint8Array(32) }]);
  const config = configOf("fence_gce");
  const older = JSON.parse(
    JSON.stringify(config, (key, value) => key === "allowSharedPlug" ? undefined : value),
  );
  assertEquals(digests.ofConfig(config), digests.ofConfig(older));
  assertNotEquals(
    digests.ofConfig(config),
    digests.ofConfig(configOf("fence_gce allow_shared_plug = true")),
  );
});
