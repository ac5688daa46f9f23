/** Tests the conversion of individual parts of a Pacemaker configuration. */
import "../../../../support/pure.ts";
import { assertEquals, assertMatch } from "@std/assert";
import { parseConfig } from "../../../../../src/config/mod.ts";
import {
  convertConfigFiles,
  type ConverterInputFile,
} from "../../../../../src/interop/convert/mod.ts";
import type { ClusterConfig } from "../../../../../src/model/mod.ts";

const NODES = "node 1: n1\nnode 2: n2\n";

const made = (...files: readonly ConverterInputFile[]) =>
  convertConfigFiles(files, (count) => new Uint8Array(count), null);

/**
 * Converts a crm script and returns the lines of cluster.toml, without comments, nodes and links.
 */
function linesOf(crm: string): readonly string[] {
  const { config } = made({ name: "a.crm", text: NODES + crm });
  const lines = config.split("\n").map((line) => line.replace(/ +#.*|^#.*/, ""))
    .filter((line) => line !== "");
  const rest = lines.slice(lines.indexOf('interface = "eth0"') + 1);
  return [...lines.filter((line) => /^no_quorum|^wait/.test(line)), ...rest];
}

function configOf(...files: readonly ConverterInputFile[]): ClusterConfig {
  const { config, problems } = parseConfig(made(...files).config, "cluster.toml");
  if (config === null) throw new Error(JSON.stringify(problems));
  return config;
}

/**
 * Returns the converter's remarks as `OUTCOME: TEXT`. It omits the remark that a CIB does not
 * describe the cluster network, because every conversion produces it.
 */
const remarksOf = (...files: readonly ConverterInputFile[]): readonly string[] =>
  made(...files).remarks.filter(({ text }) => !text.includes("describe the cluster network"))
    .map(({ outcome, text }) => `${outcome}: ${text}`);

const cib = (configuration: string): ConverterInputFile => ({
  name: "cib.xml",
  text: '<cib validate-with="pacemaker-3.7"><configuration><nodes><node id="1" uname="n1"/>' +
    `<node id="2" uname="n2"/></nodes>${configuration}</configuration></cib>`,
});

Deno.test("crm commands are converted even after a shell or crm prompt", () => {
  const lines = linesOf(
    "crm configure rsc_defaults migration-threshold=1\n" +
      "# crm configure rsc_defaults failure-timeout=10s\n" +
      "crm(live)configure# property no-quorum-policy=suicide\ncommit\n",
  );
  assertEquals(lines, [
    'no_quorum = "fence"',
    "[defaults]",
    "migration_threshold = 1",
    'failure_timeout = "10s"',
  ]);
});

Deno.test("hb convert accepts crm commands that add a resource to a group, or give it a monitor, before the resource is defined", () => {
  const { resources, groups } = configOf({
    name: "a.crm",
    text: `${NODES}group g a b\nxml <primitive id="a" class="lsb" type="a"> \\\n</primitive>\n` +
      "monitor b 7s:20s\nprimitive b Dummy\nbundle w docker image=i primitive c\nprimitive c Dummy\n",
  });
  assertEquals(groups[0]?.members, ["a", "b"] as unknown);
  assertEquals(
    resources.map(({ id, monitors }) => [id, monitors.map(({ interval }) => interval)]),
    [["a", []], ["b", [7000]]] as unknown[],
  );
});

Deno.test("invalid crm commands are reported with their line numbers", () => {
  const reported = made({
    name: "a.crm",
    text: `${NODES}location l a 10: n1 now\nprimitve a Dummy\norder o\n`,
  })
    .remarks.filter(({ outcome }) => outcome === "refused");
  assertEquals(reported.map(({ statement: { line }, text }) => `${line}: ${text}`), [
    "3: syntax error: unexpected now",
    "4: unknown crm configure command: primitve",
    "5: incomplete command: expected a resource",
  ]);
});

Deno.test("IPaddr2 becomes hb:vip only if it is not cloned and hb:vip supports all its parameters", () => {
  const agent = (params: string, more = "") =>
    linesOf(`primitive a IPaddr2 params ${params}\n${more}`)
      .filter((line) => /^(agent|params)/.test(line)).join(" ");
  assertEquals(agent("ip=10.0.0.5"), 'agent = "hb:vip" params.address = "10.0.0.5"');
  assertEquals(
    agent("ip=fd00::5 cidr_netmask=64 nic=eth1"),
    'agent = "hb:vip" params.address = "fd00::5/64" params.interface = "eth1"',
  );
  assertMatch(agent("ip=10.0.0.5 cidr_netmask=255.0.255.0"), /^agent = "ocf:heartbeat:IPaddr2"/);
  assertMatch(agent("ip=10.0.0.5 lvs_support=true"), /^agent = "ocf:.*lvs_support = "true"$/);
  assertMatch(agent("ip=10.0.0.5", "clone c a"), /^agent = "ocf:/);
});

Deno.test("converted fence devices keep their targets, their fencing levels and the nodes that may use them", () => {
  const { fencing: { devices } } = configOf({
    name: "a.crm",
    text: NODES + "node 3: n3\n" +
      'primitive a stonith:fence_apc params ip=1 pcmk_host_map="n1:7;n2:8" pcmk_delay_base="n1:5s"\n' +
      'primitive b stonith:external/ssh params hostlist="n1 n2 n3"\n' +
      "primitive c stonith:fence_dummy\n" +
      "fencing_topology n1: b,c a\nlocation l a -inf: n3\n" +
      "property stonith-timeout=90s stonith-watchdog-timeout=10s\n",
  });
  assertEquals(
    devices.map(({ name, targets, level, from }) => [name, targets, level, from.length]),
    [
      ["a", { n1: "7" }, 2, 2],
      ["a-2", { n2: "8" }, 1, 2],
      ["b", { n1: "n1", n3: "n3" }, 1, 3],
      ["b-2", { n2: "n2" }, 2, 3],
      ["c", { n1: "n1" }, 1, 3],
      ["c-2", { n2: "n2" }, 3, 3],
      ["c-3", { n3: "n3" }, 2, 3],
      ["watchdog", { n1: "n1", n2: "n2", n3: "n3" }, 4, 3],
    ] as unknown[][],
  );
  assertEquals([devices[0]?.delay, devices[0]?.timeout], [{ n1: 5000 }, 90_000]);
});

Deno.test("each unsupported Pacemaker feature is reported once", () => {
  const reported = remarksOf(cib(
    '<resources><bundle id="b"><docker image="x"/><primitive id="p" class="ocf" provider="x" ' +
      'type="y"/></bundle><primitive id="r" class="ocf" provider="pacemaker" type="remote"/>' +
      '<primitive id="d" class="upstart" type="x"/></resources><constraints><rsc_ticket id="t" ' +
      'ticket="T" rsc="b"/><rsc_location id="l" rsc="b" node="n1" score="1"/></constraints>' +
      '<alerts><alert id="a" path="/a"/></alerts><acls><acl_role id="o"/></acls>',
  )).filter((text) => text.startsWith("left"));
  assertEquals(reported.map((text) => text.slice(6).split(/[;:,]/)[0]), [
    "hb does not support bundles",
    "hb does not support remote nodes",
    "hb does not support the agent class upstart",
    "hb does not support tickets or multi-site clusters",
    "b was not converted",
    "add an [[alert]] with the agent's path as command",
    "only root and members of the haclient group can control hb",
  ]);
});

Deno.test("hb convert converts location rules that use #id or dates, and reports a rule that hb cannot express", () => {
  const rule = (text: string) =>
    linesOf(`primitive a Dummy\nlocation l a rule 10: ${text}\n`)
      .filter((line) => /^(node|rule) = /.test(line)).join();
  assertEquals(rule("#id eq 2"), 'node = "n2"');
  assertEquals(
    rule("pingd number:gt 0 and date gt 2030-01-01"),
    'rule = "pingd number:gt 0 and date gt 2030-01-01"',
  );
  assertEquals(rule("a defined b"), "");
  assertEquals(
    rule("date in start=2030-01-01 end=2030-02-01 or not_defined pingd"),
    'rule = "date in 2030-01-01 to 2030-02-01 or not_defined pingd"',
  );
  assertEquals(rule("date spec hours=9-16 moon=0"), "");
  const unsupported = remarksOf({
    name: "a.crm",
    text: `${NODES}primitive a Dummy\nlocation l a rule 10: date spec moon=0\n`,
  });
  assertEquals(unsupported.filter((text) => !text.startsWith("needless")).length, 1);
});

Deno.test("hb convert resolves a CIB's id-ref attributes, and lets a later attribute set override an earlier set", () => {
  const { resources } = configOf(cib(
    '<resources><primitive id="a" class="lsb" type="x"><meta_attributes id="m"><nvpair id="n" ' +
      'name="priority" value="5"/></meta_attributes><meta_attributes id="m2"><nvpair id="n2" ' +
      'name="priority" value="7"/></meta_attributes><operations id="o"><op id="p" name="monitor" ' +
      'interval="7s"/></operations></primitive><primitive id="b" class="lsb" type="y">' +
      '<meta_attributes id-ref="m"/><operations id-ref="o"/></primitive></resources>',
  ));
  assertEquals(
    resources.map(({ meta, monitors }) => [meta.priority, monitors[0]?.interval]),
    [[7, 7000], [5, 7000]],
  );
});

Deno.test("ids that are invalid in cluster.toml are renamed in all references", () => {
  const { groups, locations } = configOf(cib(
    '<resources><group id="_web"><primitive id="_ü" class="lsb" type="x"/></group></resources>' +
      '<constraints><rsc_location id="l" rsc="_web" node="N1" score="5"/></constraints>',
  ));
  assertEquals(groups.map(({ name, members }) => [name, members]), [["web", ["x"]]] as unknown[]);
  assertEquals(locations.map(({ resource, where }) => [resource, where]), [
    ["web", { kind: "node", node: "n1", score: 5 }],
  ]);
});

Deno.test("links and the cluster name come from ha.cf or corosync.conf if one is given", () => {
  const crm = { name: "a.crm", text: `${NODES}primitive a Dummy\n` };
  const corosync = "totem {\n cluster_name: shop\n}\nnodelist {\n node {\n  nodeid: 2\n" +
    "  ring0_addr: 10.0.0.2\n }\n node {\n  nodeid: 1\n  ring0_addr: 10.0.0.1\n }\n}\n";
  const byCorosync = configOf(crm, { name: "corosync.conf", text: corosync });
  assertEquals(byCorosync.name, "shop");
  assertEquals(byCorosync.links.map((link) => link.kind === "ucast" && link.addresses), [
    { n1: "10.0.0.1", n2: "10.0.0.2" },
  ] as unknown[]);
  const haCf = { name: "ha.cf", text: "crm on\nbcast eth7\nnode n1 n2\n" };
  const byHeartbeat = configOf(haCf, crm);
  assertEquals(byHeartbeat.nodes.length, 2);
  assertEquals(byHeartbeat.links.map((link) => link.name as string), ["bcast:eth7"]);
});

Deno.test("hb convert reports an order constraint whose promote action applies to a resource that is not promotable", () => {
  const text = `${NODES}primitive db Stateful\nprimitive web Dummy\nms m db\n` +
    "order o inf: m:promote web";
  const [reported = ""] = remarksOf({ name: "a.crm", text }).filter((one) =>
    one.startsWith("left")
  );
  assertMatch(reported, /ignores this order because web is not promotable.*then_action = "start"/);
  assertEquals(
    remarksOf({ name: "a.crm", text: `${text}:start` }).filter((one) => /left/.test(one)),
    [],
  );
});

for (const type of ["fence_sbd", "external/sbd"]) {
  Deno.test(`if a CIB has a ${type} device, hb convert advises enabling hb-sbd.service and reports that sbd uses the watchdog`, () => {
    const file = cib(
      '<crm_config><cluster_property_set id="o"><nvpair id="w" name="stonith-watchdog-timeout" ' +
        'value="10s"/></cluster_property_set></crm_config>' +
        `<resources><primitive id="pill" class="stonith" type="${type}"/></resources>`,
    );
    assertEquals(configOf(file).fencing.devices.map(({ agent }) => "name" in agent && agent.name), [
      type,
    ]);
    const remarks = remarksOf(file).join("\n");
    assertMatch(remarks, /systemctl enable --now hb-sbd/);
    assertMatch(remarks, /left: sbd uses the watchdog/);
  });
}

Deno.test("the targets of several plugins without a host list are left to the administrator", () => {
  const device = (name: string, agent = "external/onehost", more = ""): string =>
    `primitive off-${name} stonith:${agent} params server_id=${name} ${more}\n`;
  const undecided = (crm: string): number =>
    linesOf(`node 3: n3\n${crm}`).filter((line) => line === "nodes = []").length;
  assertEquals(undecided(device("n1") + device("n2") + device("n3")), 3);
  assertEquals(
    undecided(
      device("n1", "external/ipmi", "hostname=n1.example") +
        device("n2", "external/ipmi", "hostname=n2"),
    ),
    1,
  );
  assertEquals(undecided(device("all")), 0);
  assertEquals(undecided(device("a", "fence_virsh") + device("b", "fence_virsh")), 0);
  assertEquals(
    undecided(`${device("n1") + device("n2")}fencing_topology n1: off-n1 n2: off-n2 n3: off-n2\n`),
    0,
  );
  const apart = (name: string): string =>
    `${device(name)}location l-${name} off-${name} -inf: ${name}\n`;
  assertEquals(linesOf(apart("n1") + apart("n2")).includes("nodes = []"), false);
});

Deno.test("a device whose host list names no node fences no node", () => {
  const isUndecided = (params: string) =>
    linesOf(`primitive f stonith:fence_virsh params ip=kvm ${params}`).includes("nodes = []");
  assertEquals(isUndecided("pcmk_host_list=n1.example.com"), true);
  assertEquals(isUndecided('pcmk_host_map="old1:vm1;old2:vm2"'), true);
  assertEquals(isUndecided('pcmk_host_list="old N1"'), false);
  assertEquals(isUndecided("pcmk_host_list=old pcmk_host_check=dynamic-list"), false);
  assertEquals(isUndecided(""), false);
});

Deno.test("a continued line inside a quoted crm value is joined", () => {
  const text = `${NODES}primitive a ocf:heartbeat:Dummy params state="one\\\ntwo"\n`;
  assertEquals(configOf({ name: "a.crm", text }).resources[0]?.params["state"], "onetwo");
});
