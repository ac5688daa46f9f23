import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import { EVENTUAL_TIMEOUT_MS, GROUP_NAME, scenario } from "./scenario.ts";

const ADDED = `
[[resource]]
name = "added"
agent = "ocf:heartbeat:Dummy"
params = { state = "/run/added.state" }
overlap = true
`;

scenario(
  "a node that cannot write cluster.toml takes over with the revision that it missed",
  { cluster: { nodes: ["n1", "n2"], deadtime: "10s", initdead: "30s" } },
  async (lab) => {
    const [n1, n2] = [lab.node(1), lab.node(2)];
    const path = `${n2.directory}/cluster.toml`;
    const eventually = (what: string, check: () => Promise<boolean>) =>
      until(what, EVENTUAL_TIMEOUT_MS, check);
    const addedSince = () => n2.shell("stat -c %y /run/added.state 2>/dev/null || true");
    const status = async () => (await n2.hb("status")).output;
    const activations = async () =>
      (await Deno.readTextFile(n2.logFile)).split("activated without the file").length - 1;
    for (const node of [n1, n2]) node.start();
    await n2.sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS);
    await n2.stop();
    const before = await Deno.readTextFile(path);
    await Deno.writeTextFile(`${n1.directory}/new.toml`, before + ADDED);
    const applied = await n1.hb("apply", `${n1.directory}/new.toml`);
    assertEquals(applied.code, 0, applied.output);

    // A bind mount cannot be replaced.
    await n2.shell(`mount --bind ${path} ${path}`);
    n2.start();
    await eventually("n2 warns", async () => (await status()).includes("not installed on n2"));
    await n1.crash();
    await eventually("n2 starts the added resource", async () => await addedSince() !== "");
    await n2.sees(GROUP_NAME, "n2", EVENTUAL_TIMEOUT_MS);
    assertEquals(await Deno.readTextFile(path), before);
    assertStringIncludes(await status(), "not installed on n2");
    assertEquals(await activations(), 1);

    const [since, service] = [await addedSince(), n2.processes("nginx")];
    n2.signal("SIGHUP");
    await new Promise((resolve) => setTimeout(resolve, 4000));
    const logged = await activations();
    await n2.killDaemon();
    n2.start();
    // Without a daemon, `hb status` prints the saved status, which has the warning too.
    await n2.sees(GROUP_NAME, "n2", EVENTUAL_TIMEOUT_MS);
    assertStringIncludes(await status(), "not installed on n2");
    assertEquals(await activations(), logged + 1);
    await n2.shell(`umount ${path}`);
    await eventually("n2 installs", async () => await Deno.readTextFile(path) === before + ADDED);
    await eventually("the warning ends", async () => !(await status()).includes("not installed"));
    assert(service.length > 0);
    assertEquals([await addedSince(), n2.processes("nginx")], [since, service]);
  },
);

const ON_EXTRA_INTERFACE = `
[[resource]]
name = "added"
agent = "hb:vip"
params = { address = "192.0.2.10/24", interface = "extra" }
`;

scenario(
  "a daemon whose host rejects the latest revision logs why once, and starts no resource",
  { cluster: { nodes: ["n1", "n2"], deadtime: "3s", initdead: "6s" } },
  async (lab) => {
    const [n1, n2] = [lab.node(1), lab.node(2)];
    await n1.shell("ip link add extra up type veth peer name other && ip link set other up");
    for (const node of [n1, n2]) node.start();
    await n2.sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS);
    await n2.stop();
    const before = await Deno.readTextFile(`${n1.directory}/cluster.toml`);
    await Deno.writeTextFile(`${n1.directory}/new.toml`, before + ON_EXTRA_INTERFACE);
    const applied = await n1.hb("apply", `${n1.directory}/new.toml`);
    assertEquals(applied.code, 0, applied.output);
    n2.start();
    await until(
      "n2 warns",
      EVENTUAL_TIMEOUT_MS,
      async () => (await n2.hb("status")).output.includes("not installed on n2"),
    );
    await n2.stop();
    await n1.crash();

    const earlier = (await Deno.readTextFile(n2.logFile)).length;
    n2.start();
    const log = async () => (await Deno.readTextFile(n2.logFile)).slice(earlier);
    await until(
      "n2 reports the blocked group",
      EVENTUAL_TIMEOUT_MS,
      async () => (await log()).includes(`Resource blocked: ${GROUP_NAME}`),
    );
    assertEquals(n2.processes("nginx"), []);
    const lines = (await log()).split("\n");
    const warnings = lines.filter((line) => line.includes("Configuration not activated"));
    assertEquals(warnings.length, 1, lines.join("\n"));
    assertStringIncludes(warnings[0] ?? "", "Cannot bring up added");
  },
);
