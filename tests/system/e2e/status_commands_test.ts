/**
 * Compares crm_mon and pcs under hb with a recording of the real ones. record_pacemaker_status.ts
 * renews the recording.
 */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { labClusterToml, type LabNode, runLabCommand } from "../../../src/cli/demo/lab/mod.ts";
import { eventually } from "../../support/eventually.ts";
import { HB, scenario } from "./scenario.ts";
import { PACEMAKER_STATUS_RECORDING_URL, recordStatusOutputs } from "./status_comparison.ts";

const resource = (name: string, agent: string): string =>
  `[[resource]]\nname = "${name}"\nagent = "ocf:${agent}"\n`;

/** The hb equivalent of the cluster in record_pacemaker_status.ts. */
const RESOURCES = `
[fencing]
startup = false
[[fence]]
name = "power"
agent = "fence_dummy"
params = { status_file = "/run/power" }
[[group]]
name = "web"
members = ["data", "app"]
[[clone]]
name = "cache-clone"
of = "cache"
[[clone]]
name = "db-clone"
of = "db"
promotable = true
${["data", "app", "cache"].map((name) => resource(name, "heartbeat:Dummy")).join("")}
${resource("db", "pacemaker:Stateful")}`;

const EXPORTER = "ha_cluster_exporter";

const needs = {
  fence_dummy: "fence-agents",
  "/usr/lib/ocf/resource.d/pacemaker/Stateful": "pacemaker-resource-agents",
  [EXPORTER]: "prometheus-hacluster-exporter",
};

scenario("crm_mon and pcs print the same status as under Pacemaker", { needs }, async (lab) => {
  const [n1, n2] = [lab.node(1), lab.node(2)];
  const text = labClusterToml({
    nodes: lab.names,
    directory: lab.directory,
    deadtime: "2s",
    defaults: 'monitor = "2s"',
    groups: [],
  });
  await lab.configure(
    text.replace("[cluster]\n", "$&wait_for_all = false\n")
      .replace('name = "n1"\n', '$&attributes = { site = "north" }\n') + RESOURCES,
  );
  const tools = `${lab.directory}/sbin`;
  await Deno.mkdir(tools);
  for (const name of ["cibadmin", "crm_mon", "crm_resource", "pcs"]) {
    await Deno.symlink(HB[0], `${tools}/${name}`);
  }
  const recorded = await recordStatusOutputs(
    {
      start: (node) => node.start(),
      stop: (node) => node.stop(),
      promoteAlone: () =>
        eventually(
          async () => (await n1.hb("accept-data-loss", "db-clone", "n1", "--yes")).code === 0,
          "hb accepts the first promotion",
        ),
      run: (command) =>
        runLabCommand(n1.space.enter(["sh", "-c", `PATH=${tools}:$PATH; ${command}`])),
    },
    [n1, n2],
    () => checkExporter(n1, tools),
  );
  // Unlike Pacemaker's, hb's crm_mon -s warns if a standby leaves no failover.
  const expected = (await Deno.readTextFile(PACEMAKER_STATUS_RECORDING_URL)).replace(
    /^CLUSTER OK: 1 node online, 1 standby node.*/m,
    "CLUSTER WARN: Failover not possible: web, cache-clone and db-clone would be down if n1 " +
      "failed, because n2 is in standby; run: hb online n2 | nodes_up=2;;;0;2 units_held=3;;;0;3",
  );
  assertEquals(recorded, expected);
});

/** Checks that ha_cluster_exporter, which runs crm_mon and cibadmin, collects metrics from hb. */
async function checkExporter(node: LabNode, tools: string): Promise<void> {
  const metrics = await node.shell(`
    ${EXPORTER} --web.listen-address=127.0.0.1:9664 --crm-mon-path=${tools}/crm_mon \\
      --cibadmin-path=${tools}/cibadmin >/dev/null 2>&1 &
    curl -sS --noproxy '*' --retry 20 --retry-delay 1 --retry-connrefused http://127.0.0.1:9664/metrics
    kill $!`);
  assertStringIncludes(metrics, 'ha_cluster_scrape_success{collector="pacemaker"} 1');
  assertStringIncludes(metrics, 'ha_cluster_pacemaker_fail_count{node="n1",resource="app"} 1');
  assertMatch(metrics, /^ha_cluster_pacemaker_config_last_change \d\.\d+e\+09$/m);
  assertMatch(metrics, /resources\{agent="stonith:fence_dummy".*status="active"\} 1$/m);
}
