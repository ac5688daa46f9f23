/** Adding nodes to cluster.toml and removing them. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import {
  addNodeToConfig,
  type ConfigTextTransform,
  parseConfig,
  readTomlValue,
  removeNodeFromConfig,
} from "../../../src/config/mod.ts";

const PAIR = `[cluster]
name = "web" # a comment

[[node]]
name = "old.example"

[[node]]
name = "b"

[[link]]
kind = "ucast"
interfaces = { "old.example" = "eth0", b = "ens3" }
addresses = { "old.example" = "10.0.0.1", b = "10.0.0.2" }

[[link]]
kind = "serial"
device = "/dev/ttyS0"
baud = 115200

[[resource]]
name = "vip"
agent = "hb:vip"
prefer = ["old.example", "b"]
params = { address = "10.0.0.9/24", interfaces = ["old.example=eth0", "b=ens3"] }

[[location]]
resource = "vip"
node = "old.example"
score = 5

[[fence]]
name = "ipmi"
agent = "fence_ipmilan"
nodes = ["old.example"]

[[fence]]
name = "pdu"
agent = "fence_apc"
nodes = { "old.example" = "1", b = "2" }
delay = { "old.example" = "5s" }
`;

function edited(edit: ConfigTextTransform, text: string): string {
  const result = edit(text);
  assert(result.ok, JSON.stringify(result));
  assertEquals(
    parseConfig(result.value, "").problems.filter(({ severity }) => severity === "error"),
    [],
  );
  assertStringIncludes(result.value, "# a comment");
  return result.value;
}

const trio = (): string =>
  edited(addNodeToConfig("c", true, [{ interface: "bond0", address: "10.0.0.3" }, null]), PAIR);

Deno.test("addNodeToConfig adds the new node to network links but not to a serial link", () => {
  const text = trio();
  assertEquals(readTomlValue(text, ["node", "c", "witness"]), true);
  assertEquals(readTomlValue(text, ["link", 0, "addresses", "c"]), "10.0.0.3");
  assertEquals(readTomlValue(text, ["link", 0, "interfaces", "c"]), "bond0");
  assertEquals(Object.keys(readTomlValue(text, ["link", 1, "devices"]) ?? {}), [
    "old.example",
    "b",
  ]);
});

Deno.test("removeNodeFromConfig deletes every reference to the node, and the remaining link keeps its name", () => {
  const text = edited(removeNodeFromConfig("old.example"), trio());
  assert(!text.includes("old.example"), text);
  const { links, fencing } = parseConfig(text, "").config!;
  assertEquals(links.map(({ name }) => String(name)), ["ucast:eth0"]);
  assertEquals(fencing.devices.map(({ name }) => String(name)), ["pdu"]);
  assertEquals(readTomlValue(text, ["resource", "vip", "params", "interfaces"]), ["b=ens3"]);
});

Deno.test("removeNodeFromConfig refuses to remove the only node that may use a fence device", () => {
  const result = removeNodeFromConfig("old.example")(`${trio()}from = ["old.example"]\n`);
  assert(!result.ok);
  assertStringIncludes(result.problem, "fence device pdu");
});

Deno.test("addNodeToConfig adds the new node to a fence device's `from` list if that list contains every node except the device's target", () => {
  const text = `${PAIR}
[[fence]]
name = "own"
agent = "fence_gce"
nodes = ["b"]
from = ["old.example"]

[[fence]]
name = "operator"
agent = "manual"
level = 9
`;
  const ends = [{ interface: "eth0", address: "10.0.0.3" }, null];
  const added = edited(addNodeToConfig("c", false, ends), text);
  assertEquals(readTomlValue(added, ["fence", "own", "from"]), ["old.example", "c"]);
});

Deno.test("a pair's node can go although only it may fence the other, and its successor may too", () => {
  const text = `${PAIR}
[[fence]]
name = "ipmi-b"
agent = "fence_ipmilan"
nodes = ["b"]
from = ["old.example"]
`;
  const result = removeNodeFromConfig("old.example")(text);
  assert(result.ok);
  assertEquals(readTomlValue(result.value, ["fence", "ipmi-b", "nodes"]), ["b"]);
  assertEquals(readTomlValue(result.value, ["fence", "ipmi-b", "from"]), undefined);
});
