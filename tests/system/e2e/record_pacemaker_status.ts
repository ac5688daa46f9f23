/** Records the status commands of real Pacemaker and pcs. Run it with `deno test -A`. */
import { until } from "../../../src/cli/demo/lab/mod.ts";
import { COROSYNC_CONF, pacemakerStartScript } from "../../bench/contenders.ts";
import { PidNamespace } from "./pid_namespace.ts";
import { EVENTUAL_TIMEOUT_MS, scenario } from "./scenario.ts";
import { PACEMAKER_STATUS_RECORDING_URL, recordStatusOutputs } from "./status_comparison.ts";

const primitive = (
  id: string,
  provider: string,
  type: string,
): string => `<primitive id="${id}" class="ocf" provider="${provider}" type="${type}"><operations>
    <op id="${id}-monitor" name="monitor" interval="2s"/></operations></primitive>`;

/** The Pacemaker equivalent of the cluster in status_commands_test.ts. */
const CIB =
  `<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="1">
<configuration>
<crm_config><cluster_property_set id="options">
  <nvpair id="dc-deadtime" name="dc-deadtime" value="2s"/>
  <nvpair id="startup-fencing" name="startup-fencing" value="false"/>
</cluster_property_set></crm_config>
<nodes>
  <node id="1" uname="n1"><instance_attributes id="n1">
    <nvpair id="n1-site" name="site" value="north"/>
  </instance_attributes></node>
  <node id="2" uname="n2"/>
</nodes>
<resources>
  <primitive id="power" class="stonith" type="fence_dummy"><instance_attributes id="power-params">
    <nvpair id="power-hosts" name="pcmk_host_list" value="n1,n2"/>
    <nvpair id="power-file" name="status_file" value="/run/power"/>
  </instance_attributes></primitive>
  <group id="web">
    ${primitive("data", "heartbeat", "Dummy")}
    ${primitive("app", "heartbeat", "Dummy")}
  </group>
  <clone id="cache-clone">${primitive("cache", "heartbeat", "Dummy")}</clone>
  <clone id="db-clone">
    <meta_attributes id="db-meta"><nvpair id="db-promotable" name="promotable" value="true"/></meta_attributes>
    ${primitive("db", "pacemaker", "Stateful")}
  </clone>
</resources>
<constraints/>
<rsc_defaults><meta_attributes id="defaults">
  <nvpair id="stickiness" name="resource-stickiness" value="100"/>
</meta_attributes></rsc_defaults>
</configuration>
<status/>
</cib>
`;

const needs = { pacemakerd: "pacemaker", pcs: "pcs", fence_dummy: "fence-agents" };

scenario("record Pacemaker's status", { needs, rootOnly: true }, async (lab) => {
  const [n1, n2] = [lab.node(1), lab.node(2)];
  const [first, second] = [new PidNamespace(n1), new PidNamespace(n2)];
  for (const { directory } of lab.nodes) {
    await Deno.writeTextFile(`${directory}/corosync.conf`, COROSYNC_CONF);
    await Deno.writeTextFile(`${directory}/cib.xml`, CIB);
  }
  try {
    const recorded = await recordStatusOutputs({
      start: (node) => (node === n1 ? first : second).start(pacemakerStartScript(node)),
      stop: async (node) => {
        for (const program of ["pacemakerd", "corosync"]) {
          const pids = node.processes(program);
          pids.forEach((pid) => Deno.kill(pid, "SIGTERM"));
          await until(
            `${program} exits`,
            EVENTUAL_TIMEOUT_MS,
            () => node.processes(program).length === 0,
          );
        }
      },
      run: (command) => first.run("sh", "-c", command),
    }, [n1, n2]);
    await Deno.writeTextFile(PACEMAKER_STATUS_RECORDING_URL, recorded);
  } finally {
    await Promise.all([first.end(), second.end()]);
  }
});
