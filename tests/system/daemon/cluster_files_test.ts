/**
 * Tests which problems in the configuration and keys files prevent a start, and which only cause a
 * warning.
 */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { loadConfigText, readConfigAndKeys } from "../../../src/daemon/core/cluster_files.ts";

const CONFIG = `
[cluster]
name = "test"
keys = "KEYS"
[[node]]
name = "n1"
[[node]]
name = "n2"
[[link]]
kind = "bcast"
interface = "nosuch0"
`;

const IS_ROOT = Deno.uid() === 0;
if (!IS_ROOT) console.log("skipped: tests of the keys file, because it must belong to root");

const inDirectory = (
  name: string,
  act: (read: (node: string, when: "start" | "reload") => Promise<string>, keys: string) => unknown,
) =>
  Deno.test({
    name,
    ignore: !IS_ROOT,
    fn: async () => {
      const directory = await Deno.makeTempDir();
      try {
        const [config, keys] = [`${directory}/cluster.toml`, `${directory}/keys`];
        await Deno.writeTextFile(config, CONFIG.replace("KEYS", keys));
        await Deno.writeTextFile(keys, `k1 ${"0123456789abcdef".repeat(4)}\n`, { mode: 0o600 });
        await act(async (node, when) => {
          const files = await readConfigAndKeys(config, node, when);
          return (files.ok ? ["started", ...files.value.warnings] : files.problem).join("\n");
        }, keys);
      } finally {
        await Deno.remove(directory, { recursive: true });
      }
    },
  });

inDirectory(
  "if a link's interface does not exist, the daemon still starts, but a reload is rejected",
  async (read) => {
    const missing = /error: Cannot use link bcast:nosuch0: this host has no interface nosuch0/;
    const start = await read("n1", "start");
    assertMatch(start, /^started\n/);
    assertMatch(start, missing);
    const reload = await read("n1", "reload");
    assert(!reload.startsWith("started"));
    assertMatch(reload, missing);
  },
);

Deno.test("an error in a proposed configuration is not attributed to the installed file", async () => {
  const options = { config: "/etc/hb/cluster.toml", node: "n1" };
  const files = await loadConfigText(CONFIG.replace("KEYS", "/no/keys"), options);
  const errors = files.ok ? null : files.problem;
  assertMatch(errors ?? "", /; new cluster\.toml:11:\d+: error: Cannot use link bcast:nosuch0/);
  assertNotMatch(errors ?? "", /\/etc\/hb\/cluster\.toml:\d/);
});

inDirectory("a node cannot start if the configuration does not list it", async (read) => {
  assertMatch(
    await read("n3", "start"),
    /error: Cannot find this node in the file: the requested name is n3/,
  );
});

inDirectory(
  "the daemon does not start if the keys file is world-readable, invalid or missing",
  async (read, keys) => {
    await Deno.chmod(keys, 0o644);
    assertMatch(await read("n1", "start"), /error: Cannot use keys = .*its mode is 0644/);
    await Deno.chmod(keys, 0o600);
    await Deno.writeTextFile(keys, "k1 tooshort\n");
    assertMatch(await read("n1", "start"), /keys:1:\d+: error: /);
    await Deno.remove(keys);
    assertMatch(await read("n1", "start"), /there is no such file; create it once with/);
  },
);

Deno.test("a missing configuration file is reported with its path and the reason", async () => {
  const files = await readConfigAndKeys("/no/such/cluster.toml", "n1", "start");
  assert(!files.ok);
  assertEquals(files.problem, ["Cannot read /no/such/cluster.toml: there is no such file"]);
});
