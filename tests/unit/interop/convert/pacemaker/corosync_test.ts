/** Every corosync.conf setting that affects the cluster is converted or reported. */
import "../../../../support/pure.ts";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { parseConfig } from "../../../../../src/config/mod.ts";
import {
  type ConfigConversionResult,
  convertConfigFiles,
} from "../../../../../src/interop/convert/mod.ts";
import type { ClusterConfig } from "../../../../../src/model/mod.ts";

const section = (name: string, ...lines: readonly string[]): string =>
  [`${name} {`, ...lines, "}"].join("\n");

const TWO = ["ring0_addr: 10.0.0.1", "ring0_addr: 10.0.0.2"];
const THREE = [...TWO, "ring0_addr: 10.0.0.3"];

function converted(text: string, nodes = TWO, crm = "primitive a Dummy"): ConfigConversionResult {
  const members = nodes.map((lines, index) => section("node", `name: n${index + 1}`, lines));
  const file = [text, section("totem", "version: 2"), section("nodelist", ...members)].join("\n");
  const files = [{ name: "a.crm", text: crm }, { name: "corosync.conf", text: file }];
  return convertConfigFiles(files, (count) => new Uint8Array(count), null);
}

function configOf(text: string, nodes = TWO): ClusterConfig {
  const { config, problems } = parseConfig(converted(text, nodes).config, "cluster.toml");
  assert(config !== null, JSON.stringify(problems));
  return config;
}

/**
 * Returns the conversion's errors and warnings, except the warning that corosync.conf names no
 * network interface.
 */
const reported = ({ remarks }: ConfigConversionResult): string =>
  remarks.filter(({ outcome, text }) =>
    /left|refused/.test(outcome) && !text.includes("not specify")
  )
    .map(({ statement: at, outcome, text }) =>
      `${at.line}:${at.column} ${outcome} ${at.text}: ${text}`
    )
    .join("\n");

Deno.test("deadtime is converted from Corosync's effective token timeout", () => {
  for (
    const [lines, nodes, expected] of [
      ["version: 2", TWO, [600, 3000]],
      ["version: 2", THREE, [730, 3650]],
      ["token: 30000", TWO, [1000, 30_000]],
      ["token: 5000\ntoken: 1000", TWO, [200, 1000]],
      ["token: 5000", THREE, [1000, 5650]],
      ["token: 5000\ntoken_coefficient: 0", THREE, [1000, 5000]],
      ["token_coefficient: 2000", THREE, [1000, 5000]],
    ] as const
  ) {
    const { keepalive, deadtime } = configOf(section("totem", lines), nodes);
    assertEquals([keepalive, deadtime], [...expected], lines);
    assertEquals(reported(converted(section("totem", lines), nodes)), "");
  }
});

Deno.test("Corosync's encryption setting is converted, and its key is never printed", () => {
  const settings = ["crypto_cipher: aes256", "secauth: on", "crypto_cipher: none\nsecauth: on", ""];
  const found = settings.map((lines) => configOf(section("totem", lines)).encrypt);
  assertEquals(found, [true, true, false, false]);
  assert(!JSON.stringify(converted(section("totem", "key: Secret"))).includes("Secret"));
});

Deno.test("node votes are converted, and two_node implies wait_for_all", () => {
  const { nodes } = configOf("", [...TWO, "ring0_addr: 10.0.0.3\nquorum_votes: 3"]);
  assertEquals(nodes.map(({ votes }) => votes), [1, 1, 3]);
  assertEquals(configOf(section("quorum", "two_node: 1")).waitForAll, true);
  assertEquals(configOf(section("quorum", "wait_for_all: 0", "two_node: 1")).waitForAll, false);
});

Deno.test("IPv6 rings are converted; rings with host names or missing addresses are reported", () => {
  assertEquals(
    configOf("", ["ring0_addr: fd00::1", "ring0_addr: fd00::2"]).links[0]?.kind,
    "ucast",
  );
  const named = TWO.map((line, index) => `${line}\nring1_addr: ring${index}.example.org`);
  assertEquals(configOf("", named).links.map(({ kind }) => kind), ["ucast", "bcast"]);
  assertMatch(reported(converted("", named)), /ring0.example.org, ring1.example.org/);
  const partial = [...TWO, "ring0_addr: 10.0.0.3\nring1_addr: 10.0.1.3"];
  assertMatch(reported(converted("", partial)), /left ring1_addr/);
});

Deno.test("hb convert reports unsupported, unknown and invalid corosync.conf settings with their line numbers", () => {
  for (
    const [name, line, outcome] of [
      ["quorum", "auto_tie_breaker: 1", "left"],
      ["quorum", "last_man_standing: 1", "left"],
      ["quorum", "expected_votes: 5", "left"],
      ["quorum", "provider: corosync_votequorum", "left"],
      ["quorum", "wait_for_all: yes", "refused"],
      ["resources", "watchdog_device: /dev/watchdog", "left"],
      ["nozzle", "name: nozzle0", "left"],
      ["uidgid", "uid: monitor", "left"],
      ["totem", "consensus: 36000", "left"],
      ["totem", "future_setting: 1", "left"],
      ["totem", "token: 3s", "refused"],
      ["totem", "token 3000", "refused"],
    ] as const
  ) assertMatch(reported(converted(section(name, line))), new RegExp(`^2:1 ${outcome} ${line}`));
  assertMatch(reported(converted("quorum {")), /^1:1 refused/m);
  assertMatch(reported(converted(" }")), /^1:2 refused/);
});

Deno.test("the default corosync.conf settings that pcs and crmsh write convert without a warning", () => {
  const text = [
    section("totem", "transport: knet", "crypto_hash: sha256", "cluster_uuid: 1f"),
    section("quorum", "provider: corosync_votequorum", "two_node: 1", "expected_votes: 2"),
    section("logging", "to_logfile: yes", "logfile: /var/log/corosync.log", "timestamp: on"),
  ].join("\n");
  const crm = "primitive a Dummy op monitor interval=9 depth=0\nproperty expected-quorum-votes=2";
  assertEquals(reported(converted(text, TWO, crm)), "");
});

Deno.test("hb convert and hb check report agents that require Corosync", () => {
  const made = converted("", TWO, "primitive locks ocf:pacemaker:controld");
  assertMatch(reported(made), /left .*controld requires Corosync/);
  const { problems } = parseConfig(made.config, "cluster.toml");
  assertMatch(problems.map(({ message }) => message).join(), /controld requires Corosync/);
});
