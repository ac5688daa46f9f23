/** Tests the validation of a configuration against the resource agents' meta-data. */
import { TWO_NODES } from "../../support/cluster_config.ts";
import { assertEquals } from "@std/assert";
import postgresqlExample from "../../../config/postgresql.toml" with { type: "text" };
import { parseAgentMetadataXml } from "../../../src/engine/executor/mod.ts";
import {
  type AgentMetadataByName,
  checkConfigAgainstHost,
  formatConfigProblem,
  parseConfig,
} from "../../../src/config/mod.ts";
import { refuse } from "../../../src/base/mod.ts";
import { asNodeName } from "../../../src/model/mod.ts";

const parse = (xml: string) =>
  parseAgentMetadataXml(`<resource-agent name="a">${xml}</resource-agent>`);

const FILESYSTEM = parse(`<parameters>
  <parameter name="device" required="1"><content type="string"/></parameter>
  <parameter name="fstype" required="1"><content type="string" default="ext4"/></parameter>
  <parameter name="directory" required="1"/>
  <parameter name="force"><shortdesc>deprecated - do not use anymore</shortdesc></parameter>
</parameters><actions>
  <action name="start" timeout="60s"/>
  <action name="monitor" depth="0" timeout="40s" interval="20s"/>
  <action name="monitor" depth="20" timeout="90s" interval="2m"/>
</actions>`);

const FENCE = (...actions: readonly string[]) =>
  parse(`<parameters>
  <parameter name="action" required="1"/><parameter name="plug" required="1" obsoletes="port"/>
  <parameter name="ip" required="1" obsoletes="ipaddr"/><parameter name="ipaddr" deprecated="1"/>
</parameters><actions>${actions.map((name) => `<action ${name}/>`).join("")}</actions>`);

function check(agents: AgentMetadataByName, more: string): readonly string[] {
  const text = `[cluster]
name = "shop"
keys = "/keys"
${TWO_NODES}${more}`;
  const parsed = parseConfig(text, "c");
  assertEquals(parsed.config === null, false, parsed.problems.map(formatConfigProblem).join("\n"));
  const facts = {
    hostname: "n1",
    interfaces: [{ name: "eth0", up: true, broadcast: true, addresses: [] }],
    keysFile: { exists: true, mode: 0o600, owner: 0, problem: null },
    fileExists: () => true,
    wayTo: () => [],
    self: { uid: 0, gid: 0 },
    commandPath: (name: string) => `/usr/sbin/${name}`,
    agents,
  };
  return checkConfigAgainstHost(parsed, asNodeName("n1"), facts, "c")
    .map((problem) => formatConfigProblem(problem).replace(/^c:\d+:\d+: /, ""));
}

const disk = (more: string) =>
  check(
    new Map([["ocf:heartbeat:Filesystem", FILESYSTEM]]),
    `[[resource]]\nname = "disk"\nagent = "ocf:heartbeat:Filesystem"\n${more}`,
  );

const GOOD = 'params = { device = "/dev/sdb", directory = "/mnt" }';

Deno.test("missing, unknown and deprecated agent parameters cause warnings", () => {
  assertEquals(disk(GOOD), []);
  assertEquals(disk('params = { device = "/dev/sdb", directry = "/mnt", force = 1 }'), [
    "warning: disk lacks the parameter directory, which its agent requires",
    "warning: directry has no effect: the agent of disk has no such parameter; did you " +
    'mean "directory"?',
    "warning: Deprecated agent parameter: force of disk; remove it",
  ]);
  assertEquals(disk(GOOD.replace("{", "{ trace_ra = 1,")), []);
});

const monitor = (depth: number, interval: string, more = "") =>
  `[[resource.operation]]\nname = "monitor"\ndepth = ${depth}\ninterval = "${interval}"\n${more}`;

Deno.test("the configuration check warns if a timeout or interval is shorter than the agent recommends for that action and monitor depth", () => {
  const begin =
    "warning: Timeouts or intervals below the agent's recommendation (in parentheses) for disk: ";
  assertEquals(disk(`${GOOD}\nmonitor = "5s"`), [`${begin}interval of monitor 5s (20s)`]);
  assertEquals(disk(`${GOOD}\n[[resource.operation]]\nname = "start"\ntimeout = "30s"`), [
    `${begin}timeout of start 30s (1m)`,
  ]);
  assertEquals(disk(`${GOOD}\n${monitor(20, "1m")}`), [
    `${begin}timeout of monitor with depth = 20 40s (90s), interval of monitor with depth = 20 ` +
    "1m (2m)",
  ]);
  assertEquals(disk(`${GOOD}\n${monitor(20, "2m", 'timeout = "90s"')}`), []);
  assertEquals(disk(`${GOOD}\n${monitor(10, "30s")}`), []);
});

Deno.test("the monitor intervals in the postgresql.toml example cause no warning, although they are shorter than pgsql recommends", () => {
  const pgsql = parse(`<actions><action name="promote"/><action name="demote"/>
    <action name="notify"/><action name="monitor" depth="0" timeout="30s" interval="30s"/></actions>`);
  const resources = postgresqlExample.slice(postgresqlExample.indexOf("[[clone]]"));
  const problems = check(new Map([["ocf:heartbeat:pgsql", pgsql]]), resources);
  assertEquals(problems.filter((problem) => problem.includes("recommendation")), []);
});

Deno.test("an agent whose meta-data cannot be read causes a warning with the reason", () => {
  const why = refuse("/etc/init.d/a is not executable; run: chmod 755 /etc/init.d/a");
  assertEquals(check(new Map([["lsb:a", why]]), '[[resource]]\nname = "a"\nagent = "lsb:a"'), [
    `warning: a: ${why.problem}`,
  ]);
});

const fence = (metadata: ReturnType<typeof FENCE>, params: string) =>
  check(
    new Map([["fence_x", metadata]]),
    `[[fence]]\nname = "d"\nagent = "fence_x"\nparams = { ${params} }`,
  );

Deno.test("the configuration check reports fence agent problems: a deprecated parameter, no off or reboot action, or a need for unfencing", () => {
  const good = FENCE('name="off"', 'name="monitor"');
  assertEquals(fence(good, 'ip = "10.0.0.1"'), []);
  assertEquals(fence(good, 'ipaddr = "10.0.0.1"'), [
    "warning: Deprecated agent parameter: ipaddr of d; use ip instead",
  ]);
  assertEquals(fence(FENCE('name="monitor"'), 'ip = "10.0.0.1"'), [
    "error: Cannot fence with d: its agent supports neither off nor reboot; use another agent",
  ]);
  assertEquals(fence(FENCE('name="off"', 'name="on" automatic="1"'), 'ip = "10.0.0.1"'), [
    "warning: Manual unfencing required: hb does not restore a node's access after d has " +
    "fenced it; set unfencing = true, or run: hb fence NODE --action on",
  ]);
});
