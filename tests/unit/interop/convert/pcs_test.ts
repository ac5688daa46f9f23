/**
 * Tests `hb convert` on pcs scripts. tests/contracts/conformance compares the commands with the
 * real pcs.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { parseConfig } from "../../../../src/config/mod.ts";
import {
  type ConfigConversionResult,
  convertConfigFiles,
} from "../../../../src/interop/convert/mod.ts";
import type { ClusterConfig } from "../../../../src/model/mod.ts";

const SETUP = "pcs cluster setup shop --start n2 addr=10.0.0.2 n1 addr=10.0.0.1";
const CREATE = "pcs resource create a App";
const AGENTS = new Map([
  ["App", [{ name: "ocf:test:App", metadata: null }]],
  ["stonith:fence_x", [{
    name: "stonith:fence_x",
    metadata: null,
  }]],
]);

const converted = (text: string): ConfigConversionResult =>
  convertConfigFiles([{ name: "setup.sh", text }], (count) => new Uint8Array(count), null, AGENTS);

function configOf(text: string): ClusterConfig {
  const { config: toml, remarks } = converted(text);
  assertEquals(remarks.filter(({ outcome }) => outcome === "refused"), []);
  const { config } = parseConfig(toml, "cluster.toml");
  assert(config !== null, text);
  return config;
}

const remarksOf = (script: string): string =>
  converted(script).remarks.map(({ statement: { line, column }, outcome, text }) =>
    `${line}:${column} ${outcome}: ${text}`
  ).join("\n");

Deno.test("a pcs script and a terminal transcript of the same commands convert to the same configuration", () => {
  const expected = configOf(`${SETUP}\n${CREATE} x='1 2' y=3`);
  assertEquals([expected.name, ...expected.nodes.map(({ name }) => name)], ["shop", "n1", "n2"]);
  assertEquals(expected.resources[0]?.params, { x: "1 2", y: "3" });
  for (
    const text of [
      `${SETUP}\r\n${CREATE} \\\r\n  x="1 2" y=3 # it's a comment\r\n`,
      `#!/bin/sh\nset -e\n${SETUP} && sudo -E /usr/sbin/${CREATE} x=1\\ 2 y=3;\n# pcs resource delete a`,
      `X="1 2"\nexport P="${CREATE}"\n${SETUP} >/dev/null 2>&1\n$P x="\${X}" y=3`,
      `[root@n1 ~]# ${SETUP}\nIt's done (2 nodes)\nroot@n1:~$ sudo ${CREATE} \\\n> x='1 2' y=3`,
      `# ${SETUP}\nSuccess\n# ${CREATE} "x=1 2" y=3`,
      `${SETUP}\npcs cluster cib > old\ncp old new\n${CREATE} x='1 2' y=3 -f new\npcs cluster cib-push new diff-against=old`,
      `${SETUP}\n${CREATE} x='1 2' y=3 -f only.xml`,
    ]
  ) assertEquals(configOf(text), expected, text);
});

Deno.test("if a pcs script uses shell syntax that hb convert cannot evaluate, the error gives the line and column", () => {
  for (
    const [line, column] of [
      [`${CREATE} x=$(hostname)`, 29],
      [`${CREATE} x="\`hostname\`"`, 30],
      [`${CREATE} x=$UNSET`, 29],
      [`${CREATE} x={1,2}`, 29],
      [`${CREATE} x='open`, 29],
      [`${CREATE} x=1\u00A0y=2`, 30],
      [`pcs status || ${CREATE}`, 12],
      [`  if false; then\n${CREATE}\nfi`, 3],
      [`f() {\n${CREATE}\n}`, 2],
      [`cat <<END\n${CREATE}\nEND`, 5],
    ] as const
  ) {
    const script = `${SETUP}\n${line}\n`;
    assertMatch(remarksOf(script), new RegExp(`^2:${column} refused`, "m"));
    assertMatch(converted(script).open.join(), /No resources found/);
  }
});

Deno.test("hb convert lists the script commands that it did not convert, without printing their passwords", () => {
  const script = `pcs host auth a1 a2 -u hacluster -p Secret\n${CREATE}\npcs -f f resource delete a
pcs alert create path=/x\npcs resource update a password=Top Secret\nmkfs /dev/x`;
  for (
    const expected of [
      /1:1 left: assuming the nodes a1, a2/,
      /3:1 left: .*never pushes/,
      /4:1 left: .*\[\[alert/,
      /5:1 refused/,
      /6:1 left/,
    ]
  ) {
    assertMatch(remarksOf(script), expected);
  }
  assert(!JSON.stringify(converted(script)).includes("Secret"));
});

Deno.test("hb convert rejects the output of pcs config and suggests pcs cluster cib instead", () => {
  const { config, open } = converted("Cluster Name: shop\nCorosync Nodes:\n n1 n2\n\nResources:\n");
  assertEquals(config, "");
  assertMatch(open.join(), /pcs cluster cib cib\.xml/);
});

Deno.test("a fence device whose plug is named after a node targets only that node", () => {
  const script = (plug: string): string =>
    `${SETUP}\n${CREATE}\npcs stonith create p fence_x port=${plug}\n` +
    "pcs stonith create b fence_x port=n2\npcs constraint location b avoids n2";
  const devices = configOf(script("n1")).fencing.devices
    .map(({ targets, from }) => `${JSON.stringify(targets)} ${from}`);
  assertEquals(devices, ['{"n1":"n1"} n1,n2', '{"n2":"n2"} n1']);
  assertEquals(
    configOf(script("dynamic")).fencing.devices.map(({ targets }) => Object.values(targets).join()),
    ["n1,n2", "n2"],
  );
  assertMatch(converted(script("7")).open.join(), /Wrong fence target/);
});

Deno.test("hb convert never advises running pcs cluster destroy on the new cluster", () => {
  assertMatch(
    remarksOf(`pcs cluster destroy\n${SETUP}\n${CREATE}`),
    /1:1 left: this command discards a cluster/,
  );
});

Deno.test("pcs resource create accepts RHEL 7's --clone, followed by the clone's options", () => {
  const config = configOf(`${SETUP}\n${CREATE} x=1 --clone clone-max=1`);
  assertEquals(config.clones.map(({ of }) => String(of)), ["a"]);
  assertEquals(config, configOf(`${SETUP}\n${CREATE} x=1 clone clone-max=1`));
});

Deno.test("RHEL 7's master resources become promotable clones", () => {
  for (
    const [old, modern] of [
      ["\npcs resource master all a master-max=1 notify=true", "all promoted-max=1 notify=true"],
      ["\npcs resource master a notify=true", "a-master notify=true"],
      ["\npcs resource master a", "a-master"],
      [" --master notify=true", "a-master notify=true"],
      [" master", "a-master"],
    ]
  ) {
    assertEquals(
      configOf(`${SETUP}\n${CREATE}${old}`),
      configOf(`${SETUP}\n${CREATE}\npcs resource promotable a ${modern}`),
      old,
    );
  }
});

Deno.test("a colocation may omit the word with, as on RHEL 7, unless it names a role", () => {
  const add = `${SETUP}\n${CREATE}\npcs resource create b App promotable\n` +
    "pcs constraint colocation add";
  for (const rest of ["", "INFINITY", "-100", "INFINITY with-rsc-role=Master", "id=x"]) {
    assertEquals(
      configOf(`${add} a b-clone ${rest}`),
      configOf(`${add} a with b-clone ${rest}`),
      rest,
    );
  }
  for (const words of ["a master b-clone", "master b-clone a", "a with"]) {
    assertMatch(remarksOf(`${add} ${words}`), /4:1 refused: usage/, words);
  }
});

Deno.test("a pcs command that conflicts with an unrelated resource is rejected at its own line", () => {
  const lines = [..."abcdefg"].map((id) => `pcs resource create ${id} App`);
  const order = (ids: string): string => `pcs constraint order ${ids[0]} then ${ids[1]}`;
  const script = [SETUP, ...lines, ...["ab", "bc", "cd", "da", "ef", "fg"].map(order)].join("\n");
  const { config, remarks } = converted(script);
  const refused = remarks.filter(({ outcome }) => outcome === "refused");
  assertEquals(refused.map(({ statement }) => statement.line), [12]);
  assertEquals(parseConfig(config, "").config?.orders.map(({ first }) => first).join(""), "abcef");
});

Deno.test("a generated constraint id differs from that of unrelated resources", () => {
  const { orderSets } = configOf([
    SETUP,
    ...["a1x", "a2x", "a3x", "a4x"].map((id) => `pcs resource create ${id} App`),
    "pcs constraint order set a1x a2x",
    "pcs constraint order set a3x a4x",
  ].join("\n"));
  assertEquals(orderSets.map(({ id }) => String(id)), ["order_set_axax", "order_set_axax-1"]);
});
