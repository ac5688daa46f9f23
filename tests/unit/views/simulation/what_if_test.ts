import { assert, assertEquals } from "@std/assert";
import { main } from "../../../../src/cli/mod.ts";
import { fakeIo } from "../../cli/fake_io.ts";
import { statusDocumentOf } from "../status/documents.ts";
import { TWO_NODES } from "../../../support/cluster_config.ts";

const operation = (
  id: string,
  task: string,
  interval: number,
  rc: number,
) => `<lrm_rsc_op id="${id}" operation="${task}" interval="${interval}" rc-code="${rc}" call-id="1"
    op-status="0" operation_key="${id}" transition-key="1:1:${rc}:u"
    transition-magic="0:${rc};1:1:${rc}:u" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>`;

const state = (
  id: number,
  scenario: string,
) => `<node_state id="${id}" uname="node${id}" in_ccm="true" crmd="online" join="member"
    expected="member"><lrm id="${id}"><lrm_resources>
    <lrm_resource id="web" class="ocf" provider="pacemaker" type="Dummy">${scenario}</lrm_resource>
    </lrm_resources></lrm></node_state>`;

/** One resource that runs on the first of two nodes. */
const CIB = `<cib have-quorum="1" dc-uuid="1" validate-with="pacemaker-3.0"><configuration>
  <crm_config><cluster_property_set id="o">
    <nvpair id="o1" name="stonith-enabled" value="false"/>
    <nvpair id="o2" name="no-quorum-policy" value="ignore"/>
  </cluster_property_set></crm_config>
  <nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>
  <resources><primitive id="web" class="ocf" provider="pacemaker" type="Dummy"/></resources>
  <constraints/></configuration><status>
  ${state(1, operation("web_last_0", "start", 0, 0))}
  ${state(2, operation("web_last_0", "monitor", 0, 7))}
  </status></cib>`;

async function ask(...typed: readonly string[]) {
  const io = fakeIo({ files: { "/cib.xml": CIB } });
  const code = await main(typed, io);
  return { code, text: io.printed.join("\n"), complaints: io.complaints.join("\n") };
}

async function summary(...options: readonly string[]): Promise<string> {
  const { code, text, complaints } = await ask("simulate", "--cib", "/cib.xml", ...options);
  assertEquals([code, complaints], [0, ""]);
  return /Transition Summary:\n([\s\S]*?)\n?\nExecuting/.exec(text)?.[1]?.replaceAll(/ +/g, " ")
    .trim() ?? "";
}

Deno.test("hb simulate shows the transitions that --node-standby, --node-down and --fail would cause", async () => {
  assertEquals(await summary(), "");
  assertEquals(await summary("--node-standby", "node1"), "* Move web ( node1 -> node2 )");
  assertEquals(await summary("--node-down", "node1"), "* Start web ( node2 )");
  assertEquals(await summary("--fail", "web@node1"), "* Recover web ( node1 )");
  assertEquals(
    await summary("--node-standby", "node1", "--node-standby", "node2"),
    "* Stop web ( node1 ) due to node availability",
  );
});

Deno.test("hb simulate rejects invalid arguments with an explanation", async () => {
  for (
    const [typed, complaint] of [
      [["--node-down", "nod1"], 'there is no node "nod1"; did you mean node1?'],
      [["--fail", "web@node2"], "web does not run on node2"],
      [["--fail", "web"], 'there is no node ""'],
      [["--at", "soon"], "Invalid time soon"],
    ] as const
  ) {
    const { code, complaints } = await ask("simulate", "--cib", "/cib.xml", ...typed);
    assertEquals(code, 64);
    assert(complaints.includes(complaint), complaints);
  }
  assertEquals((await ask("simulate")).code, 64);
  assertEquals((await ask("simulate", "--cib", "/none.xml")).code, 78);
});

Deno.test("hb simulate --json lists node states, resource changes and ordered actions", async () => {
  const { text } = await ask("simulate", "--cib", "/cib.xml", "--json", "--node-standby", "node1");
  const { nodes, resources, actions } = JSON.parse(text);
  assertEquals(nodes[0], {
    name: "node1",
    before: "standby (with active resources)",
    after: "standby",
  });
  assertEquals(resources[0].after, { role: "started", nodes: ["node2"] });
  assertEquals(resources[0].change, "Move");
  assertEquals(actions.map(({ key }: { key: string }) => key), ["web_stop_0", "web_start_0"]);
  assertEquals(actions[1].after, [actions[0].id]);
});

Deno.test("hb explain shows where a resource runs, why another node was not chosen, and how to make that node eligible", async () => {
  const { code, text } = await ask(
    "explain",
    "web",
    "--cib",
    "/cib.xml",
    "--node-standby",
    "node2",
  );
  assertEquals(code, 0);
  assert(text.startsWith("web: started on node1; stays there\n"), text);
  assert(text.includes("→ node1:"), text);
  assert(text.includes("not chosen: node2 is standby"), text);
  assert(text.includes("requires: taking node2 out of standby"), text);
  const unknown = await ask("explain", "wbe", "--cib", "/cib.xml");
  assertEquals(unknown.code, 64);
  assertEquals(
    unknown.complaints,
    "Cannot explain wbe: there is no such resource; did you mean web?",
  );
});

Deno.test("if a failed stop blocks a resource, hb explain says that blocked resources do not move, and mentions no scores", async () => {
  const failed = operation("web_last_0", "stop", 0, 1).replaceAll("1:1:1:u", "1:1:0:u");
  const io = fakeIo({
    files: { "/cib.xml": CIB.replace(operation("web_last_0", "start", 0, 0), failed) },
  });
  assertEquals(await main(["explain", "web", "node2", "--cib", "/cib.xml"], io), 0);
  const text = io.printed.join("\n");
  assert(text.includes("not chosen: hb does not move a blocked resource"), text);
  assert(!/score/.test(text), text);
});

/** The configuration of the cluster in `documents.ts`, which runs vip and nginx on n1. */
const tomlOf = (monitor: string): string => `[cluster]
name = "shop"
keys = "/keys"
${TWO_NODES}[[group]]
name = "web"
members = ["vip", "nginx"]
[[resource]]
name = "vip"
agent = "ocf:heartbeat:Dummy"
[[resource]]
name = "nginx"
agent = "ocf:heartbeat:Dummy"
[[resource.operation]]
name = "monitor"
interval = "10s"
${monitor}
`;

async function ownSummary(monitor: string, ...options: readonly string[]): Promise<string> {
  const files = { "/c.toml": tomlOf(monitor), "/state": JSON.stringify(statusDocumentOf()) };
  const io = fakeIo({ files });
  const code = await main(["simulate", "/c.toml", "--state", "/state", ...options], io);
  assertEquals([code, io.complaints], [0, []]);
  return io.printed.join("\n").replaceAll(/[ \t]+/g, " ");
}

Deno.test("hb simulate --fail applies the on_fail policy that cluster.toml sets for the failed resource", async () => {
  for (
    const [monitor, expected] of [
      ["", "* Recover nginx ( n1 )"],
      ['on_fail = "block"', "Transition Summary:\n\n"],
      ['on_fail = "ignore"', "Transition Summary:\n\n"],
      ['on_fail = "stop"', "* Stop nginx ( n1 ) due to node availability"],
      ['on_fail = "standby"', "* Recover nginx ( n1 -> n2 )"],
    ] as const
  ) {
    const text = await ownSummary(monitor, "--fail", "nginx@n1");
    assert(text.includes(expected), `${monitor}: ${text}`);
  }
  assert((await ownSummary('on_fail = "block"', "--fail", "nginx@n1")).includes("(blocked)"));
});

Deno.test("hb simulate --node-down shows the node offline and its resources started elsewhere", async () => {
  const { text } = await ask("simulate", "--cib", "/cib.xml", "--node-down", "node1");
  assert(/Revised[^]*OFFLINE: \[ node1 \][^]*web.*Started node2/.test(text), text);
  const own = await ownSummary("", "--node-down", "n1");
  assert(/Revised[^]*OFFLINE: \[ n1 \][^]*nginx.*Stopped/.test(own), own);
  assert(own.includes("n1 is unreachable and may still run nginx (blocked)"), own);
  const unfenced = await ownSummary("[fencing]\nenabled = false", "--node-down", "n1");
  assert(/Revised[^]*OFFLINE: \[ n1 \][^]*nginx.*Started n2/.test(unfenced), unfenced);
});

Deno.test("hb simulate fails and prints the cycle if the actions form an ordering cycle", async () => {
  const files = {
    "/c.xml": CIB.replace(
      /<primitive.*\/>/,
      (web) => `<group id="g">${web}${web.replace("web", "db")}</group>`,
    ).replace(
      "<constraints/>",
      '<constraints><rsc_order id="o9" first="db" then="web"/></constraints>',
    ),
  };
  const io = fakeIo({ files });
  const code = await main(["simulate", "--cib", "/c.xml", "--node-standby", "node1"], io);
  assertEquals(
    [code, io.complaints],
    [1, [
      "Cannot execute this transition: its actions form an ordering cycle " +
      "(start web on node2 after start db on node2 after start web on node2); check for an order constraint " +
      "that contradicts a group or another order constraint",
    ]],
  );
});

Deno.test("hb explain shows how to move a resource whose current node has a score of INFINITY", async () => {
  const explained = async (cib: string) => {
    const io = fakeIo({ files: { "/cib.xml": cib } });
    await main(["explain", "web", "--cib", "/cib.xml"], io);
    return /requires: (.*)/.exec(io.printed.join("\n"))?.[1];
  };
  const sticky = `<rsc_defaults><meta_attributes id="d">
    <nvpair id="s" name="resource-stickiness" value="INFINITY"/></meta_attributes></rsc_defaults>`;
  const prefer = (score: string) =>
    `<constraints><rsc_location id="home" rsc="web" node="node1" score="${score}"/></constraints>`;
  for (
    const [section, remedy] of [
      [
        `<constraints/>${sticky}`,
        "hb move web node2",
      ],
      [prefer("INFINITY"), "removing the INFINITY preference “home”"],
      [prefer("50"), "a score above 50 on this node"],
    ] as const
  ) assertEquals(await explained(CIB.replace("<constraints/>", section)), remedy);
});

Deno.test("hb simulate --scores prints each resource's score on each node", async () => {
  const { text } = await ask(
    "simulate",
    "--cib",
    "/cib.xml",
    "--scores",
    "--node-standby",
    "node2",
  );
  assertEquals(/Allocation Scores:\n([^]*?)\n\n/.exec(text)?.[1]?.split("\n"), [
    "  * pcmk__primitive_assign: web allocation score on node1: 0",
    "  * pcmk__primitive_assign: web allocation score on node2: -INFINITY",
  ]);
});

Deno.test("hb simulate --json gives the scheduler's reason, and no pseudo action", async () => {
  const { text } = await ask("simulate", "--cib", "/cib.xml", "--json", "--node-standby", "node1");
  const { resources: [web], actions: [stop] } = JSON.parse(text);
  assertEquals(web.because, "node1 is in standby");
  assertEquals([stop.because, stop.pseudo], [web.because, false]);
});
