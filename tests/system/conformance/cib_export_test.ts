/**
 * Checks the CIB exported from every example and from generated configurations against crm_verify,
 * crm_simulate and `hb convert`.
 */
import { assert, assertEquals } from "@std/assert";
import fc from "fast-check";
import { fuzzRuns } from "../../support/fuzz.ts";
import { formatPcsXmlBatchFile } from "../../../src/interop/cib/mod.ts";
import { parseConfig } from "../../../src/config/mod.ts";
import { escapeUnprintableInData } from "../../../src/base/mod.ts";
import { type ClusterConfig, resourcesWithoutFailover } from "../../../src/model/mod.ts";
import { provesStopsByWatchdog } from "../../../src/interop/tools/cib_writer/fencing.ts";
import { arbitraryConfig } from "../../unit/config/arbitrary_config.ts";
import {
  convertExportedCib,
  crmVerifyProblems,
  idleCib,
  normalizedSettingsOf,
  plannedByHb,
  plannedByPacemaker,
  runPacemakerTool,
  withRunnableResources,
} from "../../contracts/conformance/cib_export.ts";
import { HAS_CRM_SIMULATE } from "./installed.ts";

function parsed(text: string): ClusterConfig {
  const { config, problems } = parseConfig(text, "cluster.toml");
  assert(config !== null, problems.map(({ message }) => message).join("; "));
  return config;
}

const FOLDER = new URL("../../../config/", import.meta.url);
const read = (name: string): string => Deno.readTextFileSync(new URL(name, FOLDER));
const EXAMPLES = [...Deno.readDirSync(FOLDER)].filter(({ name }) => name.endsWith(".toml"))
  .map(({ name }) => [name, parsed(read(name))] as const);

/**
 * Random configurations. Their control characters are made printable, because XML cannot hold most
 * of them.
 */
const GENERATED = (await fc.sample(arbitraryConfig, fuzzRuns(40)))
  .map((config, index) => [`configuration ${index}`, escapeUnprintableInData(config)] as const);

/**
 * Matches crm_verify's expected warnings about odd combinations of settings, which random
 * configurations contain.
 */
const ABOUT_SETTINGS =
  /Blind faith|fencing is disabled|Cannot interleave|Ignoring globally-unique|require-all .* is deprecated/;

const withPacemaker = (name: string, fn: () => Promise<void>): void =>
  Deno.test({ name, ignore: !HAS_CRM_SIMULATE, fn });

withPacemaker("crm_verify accepts the exported CIB", async () => {
  for (const [name, config] of EXAMPLES) {
    assertEquals(await crmVerifyProblems(idleCib(config)), [], name);
  }
  for (const [name, config] of GENERATED) {
    const complaints = await crmVerifyProblems(idleCib(config));
    // Pacemaker demands a fence device if hb's takeover would wait for one, or nothing is decided yet.
    const mayDemand = resourcesWithoutFailover(config).length > 0 || config.resources.length === 0;
    const isExpected = (line: string): boolean =>
      ABOUT_SETTINGS.test(line) || (mayDemand && line.includes("STONITH"));
    assertEquals(complaints.filter((line) => !isExpected(line)), [], name);
  }
});

withPacemaker(
  "crm_verify accepts the file that formatPcsXmlBatchFile writes, without a warning",
  async () => {
    const text = `${read("minimal.toml")}# -- --> -`;
    const file = formatPcsXmlBatchFile(idleCib(parsed(text)).split("\n"), { base: "", text });
    const { code, errors } = await runPacemakerTool("crm_verify", ["-V"], file);
    assertEquals([code, errors], [0, ""]);
  },
);

withPacemaker("crm_simulate produces the same plan as hb for the exported CIB", async () => {
  for (const [name, config] of EXAMPLES) {
    assert(plannedByHb(config).length > 0, name);
    // Skip routed.toml. Its location rule needs a node attribute that a health check agent sets.
    // hb's simulation assumes that the attribute will be set, but crm_simulate does not.
    if (name === "routed.toml") continue;
    assertEquals(await plannedByPacemaker(config), plannedByHb(config), name);
  }
});

// Random colocations conflict, and hb resolves conflicts and ties in its own way.
withPacemaker(
  "crm_simulate starts the same resources as hb for generated configurations",
  async () => {
    const anywhere = (changes: readonly string[]) => changes.map((one) => one.replace(/ \S+$/, ""));
    let [withActions, agreeing] = [0, 0];
    for (const [name, generated] of GENERATED) {
      const config = withRunnableResources(generated);
      const free = {
        ...config,
        colocations: [],
        colocationSets: [],
        // Unlike Pacemaker, hb starts an instance on the only node that may promote it.
        locations: config.locations.filter(({ role }) => role !== "promoted"),
        // Pacemaker can start `then` of such an order although no instance of `first` runs.
        orders: config.orders.filter(({ requireAll, symmetrical }) => requireAll || symmetrical),
      };
      const [planned, whole] = [await plannedByPacemaker(free), await plannedByPacemaker(config)];
      if (planned === null) continue;
      assertEquals(anywhere(plannedByHb(free)), anywhere(planned), name);
      if (planned.length > 0) withActions++;
      if (`${whole}` === `${plannedByHb(config)}`) agreeing++;
    }
    assert(withActions > GENERATED.length / 3, `only ${withActions} plans have actions`);
    assert(agreeing > GENERATED.length / 2, `only ${agreeing} plans are equal with colocations`);
  },
);

withPacemaker(
  "for a clone with min = 0, hb plans an order constraint with require_all = false as Pacemaker does",
  async () => {
    const config = parsed(`${read("minimal.toml")}
[[resource]]
name = "a"
agent = "ocf:heartbeat:Dummy"
[[resource]]
name = "b"
agent = "ocf:heartbeat:Dummy"
[[clone]]
name = "first"
of = "a"
min = 0
[[clone]]
name = "second"
of = "b"
interleave = true
[[location]]
resource = "first"
node = "node2"
score = "-INFINITY"
[[order]]
first = "first"
then = "second"
require_all = false
`);
    assertEquals(await plannedByPacemaker(config), plannedByHb(config));
  },
);

Deno.test("hb convert reads the exported CIB back to an equivalent configuration", () => {
  for (const [name, config] of [...EXAMPLES, ...GENERATED]) {
    const converted = convertExportedCib(config);
    // A watchdog that proves stops is exported as diskless SBD, and so returns as a device.
    const added = provesStopsByWatchdog(config) && config.nodes.length > 2 ? ["watchdog"] : [];
    const { devices } = converted.fencing;
    assertEquals(devices.slice(0, added.length).map(({ agent }) => agent.kind), added, name);
    const fencing = { ...converted.fencing, devices: devices.slice(added.length) };
    assertEquals(
      normalizedSettingsOf({ ...converted, fencing }),
      normalizedSettingsOf(config),
      name,
    );
  }
});

withPacemaker(
  "the exported CIB has every address of a virtual IP resource, and valid XML ids if names collide",
  async () => {
    const cib = idleCib(parsed(`${read("minimal.toml")}
[[resource]]
name = "2nd"
agent = "hb:vip"
params = { address = ["10.0.0.8/24", "10.0.0.9/24"] }

[[location]]
name = "vip"
resource = "2nd"
node = "node2"
score = 5

[[fence]]
name = "nginx"
agent = "fence_x"
nodes = ["node1"]

[[fence]]
name = "nginx.part2"
agent = "fence_x"
nodes = ["node2"]
level = 2
`));
    assertEquals(await crmVerifyProblems(cib), []);
    for (
      const part of [
        'name="ip" value="10.0.0.9"',
        'rsc="_2nd.address2" with-rsc="_2nd" score="INFINITY"',
        '<rsc_location id="vip-1" rsc="_2nd"',
        'name="pcmk_host_list" value="node1,node2"',
        'index="2" target="node2" devices="nginx.fence"',
      ]
    ) assert(cib.includes(part), `${part}\n${cib}`);
  },
);
