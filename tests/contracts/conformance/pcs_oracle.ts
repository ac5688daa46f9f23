/**
 * Runs the scripts in the `pcs/` directory with the real `pcs -f` and with hb, and compares the
 * results.
 */
import { assert, assertEquals } from "@std/assert";
import { resolvePcsAgents } from "../../../src/cli/pcs_agents.ts";
import { productionCliIo } from "../../../src/cli/production_io.ts";
import { withControlCharsEscapedInOutput } from "../../../src/cli/io.ts";
import { parseConfig } from "../../../src/config/mod.ts";
import { agentNamesInPcsScripts, convertConfigFiles } from "../../../src/interop/convert/mod.ts";
import { simulationsOfConfig } from "../../unit/interop/convert/pacemaker/plans.ts";
import { decisionsIn } from "./decisions.ts";

const FOLDER = new URL("pcs/", import.meta.url);
const NODES = ["n1", "n2", "n3"];

export const PCS_SCRIPTS: readonly string[] = [...Deno.readDirSync(FOLDER)].map(({ name }) => name)
  .toSorted();

const forNodes = (element: string, attributes = ""): string =>
  NODES.map((name) => `<${element} id="${name}" uname="${name}" ${attributes}/>`).join("");

const EMPTY_CIB = `<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.1" epoch="1"
  num_updates="0" admin_epoch="0" have-quorum="1"><configuration>
  <crm_config><cluster_property_set id="cib-bootstrap-options">
  <nvpair id="fencing" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
  <nodes>${forNodes("node")}</nodes><resources/><constraints/></configuration>
  <status>${
    forNodes("node_state", 'in_ccm="true" crmd="online" join="member" expected="member"')
  }</status></cib>`;

const SETUP = `pcs cluster setup ha ${NODES.join(" ")}\npcs property set stonith-enabled=false\n`;

async function shell(script: string, cwd: string): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command("bash", { args: ["-ec", script], cwd })
    .output();
  assert(success, new TextDecoder().decode(stderr));
  return new TextDecoder().decode(stdout);
}

async function converted(name: string, text: string): Promise<string> {
  const files = [{ name, text }];
  const agents = await resolvePcsAgents(
    agentNamesInPcsScripts(files),
    withControlCharsEscapedInOutput(productionCliIo),
  );
  const { config, remarks, open } = convertConfigFiles(
    files,
    (count) => new Uint8Array(count),
    null,
    agents,
  );
  assertEquals([...remarks.filter(({ outcome }) => outcome === "refused"), ...open], []);
  return config;
}

/**
 * Parses a cluster.toml into a form for comparison, in which the order of resources and monitors
 * does not matter.
 */
function settingsOf(toml: string): unknown {
  const { config } = parseConfig(toml, "cluster.toml");
  assert(config !== null);
  const resources = config.resources.map((resource) => [resource.id, {
    ...resource,
    monitors: resource.monitors.toSorted((one, other) => one.interval - other.interval),
  }]);
  // Compare only the order in which each node's fence devices are tried, not the numbers of the
  // fencing levels.
  const devices = config.nodes.map(({ name: node }) => {
    const usable = config.fencing.devices.filter(({ targets }) => node in targets).toSorted((
      one,
      other,
    ) => one.level - other.level);
    return usable.map(({ name: _, targets, from, level, ...rest }) => ({
      ...rest,
      plug: targets[node],
      from: from.filter((other) => other !== node),
      rank: usable.findIndex((device) => device.level === level),
    }));
  });
  return {
    ...config,
    // The timers are Corosync's, so a CIB lacks them.
    ...{ keepalive: null, warntime: null, deadtime: null, initdead: null },
    fencing: { ...config.fencing, devices },
    resources: Object.fromEntries(resources),
  };
}

/**
 * Runs a script with the real pcs and with hb. Throws if the resulting settings differ, or if the
 * plans differ for a cold start or for the loss of node n1.
 */
export async function compareWithPcs(name: string): Promise<void> {
  const script = await Deno.readTextFile(new URL(name, FOLDER));
  const directory = await Deno.makeTempDir();
  try {
    await Deno.writeTextFile(`${directory}/cib.xml`, EMPTY_CIB);
    await shell(`pcs() { /usr/sbin/pcs -f cib.xml "$@"; }\n${script}`, directory);
    const ours = await converted(name, SETUP + script);
    const theirs = await converted("cib.xml", await Deno.readTextFile(`${directory}/cib.xml`));
    assertEquals(settingsOf(ours), settingsOf(theirs));
    // Fence devices are not resources in hb.
    const devices = [...script.matchAll(/stonith create (\S+)/g)].map(([, id]) => id);
    const stages = [["start", "cib.xml -O started.xml"], ["loss", "started.xml --node-down n1"]];
    for (const [index, [stage, input]] of stages.entries()) {
      const { actions } = decisionsIn(await shell(`crm_simulate -S -x ${input}`, directory));
      assert(actions.length > 0, `${name} plans nothing at ${stage}`);
      assertEquals(
        decisionsIn(simulationsOfConfig(ours)[index] ?? "").actions,
        actions.filter((line) => !line.split(" ").some((word) => devices.includes(word))),
        `${name} at ${stage}`,
      );
    }
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}
