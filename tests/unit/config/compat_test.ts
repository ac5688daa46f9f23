/**
 * Tests of the [compat] table (Heartbeat 3 mode): its keys, the features that it excludes, and its
 * weaker guarantees.
 */
import "../../support/pure.ts";
import { assert, assertEquals, assertMatch } from "@std/assert";
import {
  checkConfigAgainstHost,
  formatConfigAsToml,
  guaranteesOf,
  parseConfig,
  reasonToRefuseLiveConfigChange,
  summarizeGuarantee,
} from "../../../src/config/mod.ts";
import { asNodeName, type ClusterConfig } from "../../../src/model/mod.ts";

/** Heartbeat has no clones, so nginx runs on one node. */
const BASE = Deno.readTextFileSync(new URL("../../../config/minimal.toml", import.meta.url))
  .replaceAll(/^(stateless|on_drain) = .*\n|, drain = "60s"/gm, "");
const COMPAT = "[compat]\nheartbeat3 = true\n";

function read(text: string): ClusterConfig {
  const { config, problems } = parseConfig(text, "f");
  assert(config !== null, problems.map(({ message }) => message).join("\n"));
  return config;
}

const errors = (text: string): string =>
  parseConfig(text, "f").problems.filter(({ severity }) => severity === "error")
    .map(({ message }) => message).join("\n");

Deno.test("the [compat] keys authkeys, legacy_failback and lines have defaults, and are unchanged after printing and parsing", () => {
  assertEquals(read(`${BASE}\n${COMPAT}`).heartbeat, {
    authkeys: "/etc/ha.d/authkeys",
    legacyFailback: false,
    lines: {},
  });
  assertEquals(read(`${BASE}\n[compat]\nheartbeat3 = false\n`).heartbeat, null);
  const [unit] = read(BASE).groups.map(({ name }) => name as string);
  const whole = read(
    `${BASE}\n${COMPAT}authkeys = "/a"\nlegacy_failback = true\nlines = { ${unit} = "IPaddr::10.0.0.9" }\n`,
  );
  assertEquals(read(formatConfigAsToml(whole)), whole);
  assertEquals(whole.heartbeat?.lines, { [unit as string]: "IPaddr::10.0.0.9" });
});

Deno.test("[compat] rejects a third node, clones, encryption, unknown groups and a missing heartbeat3 key", () => {
  const third = '[[node]]\nname = "third"\n';
  assertMatch(errors(`${BASE.replace(/addresses = .*/g, "")}\n${third}${COMPAT}`), /two nodes/);
  const clone = '[[resource]]\nname = "r"\nagent = "lsb:r"\n[[clone]]\nname = "c"\nof = "r"\n';
  assertMatch(errors(`${BASE}\n${clone}${COMPAT}`), /does not support clones/);
  const secret = BASE.replace("[cluster]", "[cluster]\nencrypt = true");
  assertMatch(errors(`${secret}\n${COMPAT}`), /Heartbeat does not support encryption/);
  assertMatch(errors(`${BASE}\n${COMPAT}lines = { nothing = "x" }\n`), /no group|group nothing/);
  assertMatch(errors(`${BASE}\n[compat]\n`), /heartbeat3 is missing/);
});

Deno.test("in Heartbeat 3 mode, hb's guarantees rule out split brain after a crash, but not after a hang or network partition", () => {
  const promises = guaranteesOf(read(`${BASE}\n${COMPAT}`));
  const held = Object.fromEntries(promises.map((each) => [each.fault, summarizeGuarantee(each)]));
  assertEquals(held["crash"], "exactly one");
  for (const fault of ["hang", "vmPause", "cut", "oneWayCut", "slowStop", "powerUp"]) {
    assertEquals(held[fault], "split brain possible", fault);
  }
});

Deno.test("Heartbeat 3 mode can be disabled while hb runs, but enabling it requires a daemon restart", () => {
  const [plain, member] = [read(BASE), read(`${BASE}\n${COMPAT}`)];
  assertEquals(reasonToRefuseLiveConfigChange(member, plain), null);
  assertMatch(reasonToRefuseLiveConfigChange(plain, member) ?? "", /systemctl restart hb/);
});

Deno.test("the authkeys file must exist and be readable only by root", () => {
  const parsed = parseConfig(`${BASE}\n${COMPAT}`, "f");
  const found = (exists: boolean, mode: number) =>
    checkConfigAgainstHost(parsed, asNodeName("node1"), {
      hostname: "node1",
      interfaces: [{ name: "eth0", up: true, broadcast: true, addresses: ["192.168.1.1/24"] }],
      keysFile: { exists: true, mode: 0o600, owner: 0, problem: null },
      fileExists: () => exists,
      wayTo: (path) => [{ path, mode, uid: 0, gid: 0 }],
      self: { uid: 0, gid: 0 },
      commandPath: (name) => `/usr/bin/${name}`,
    }, "f").filter(({ message }) => message.includes("authkeys")).map(({ severity, message }) =>
      `${severity}: ${message}`
    ).join();
  assertEquals(found(true, 0o600), "");
  assertMatch(found(false, 0o600), /^error: Cannot use authkeys = .*there is no such file/);
  assertMatch(found(true, 0o644), /^error: Cannot use authkeys = .*non-root users can read it/);
});
