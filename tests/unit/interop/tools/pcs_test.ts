/** Tests hb's imitation of `pcs`. The configuration and the `pcs -f` files are kept in memory. */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { createHash } from "node:crypto";
import { parseAgentMetadataXml } from "../../../../src/engine/executor/mod.ts";
import { parseConfig } from "../../../../src/config/mod.ts";
import type { AgentNameAndMetadata } from "../../../../src/interop/convert/pcs/agents.ts";
import {
  type ConfigEditToApply,
  type HbCommandsToRun,
  runImitatedTool,
} from "../../../../src/interop/tools/mod.ts";
import { ok, refuse } from "../../../../src/base/mod.ts";
import {
  asNodeName,
  type ClusterConfig,
  NO_RUNTIME_RESOURCE_OVERRIDES,
} from "../../../../src/model/mod.ts";
import { parseXml } from "../../../../src/base/xml/mod.ts";
import { statusDocumentOf } from "../../views/status/documents.ts";
import { TOOL_CONFIG, TOOL_SNAPSHOT } from "./call_tool.ts";

const APP = {
  name: "ocf:test:App",
  metadata: parseAgentMetadataXml(`<resource-agent><parameters><parameter name="text" required="1"/>
    </parameters><actions><action name="monitor" interval="7" timeout="9"/></actions></resource-agent>`),
};

const FENCE_AGENTS = ["stonith:fence_x", "stonith:fence_scsi"].map((name) =>
  [name, [{ name, metadata: null }]] as const
);

class Cluster {
  text = TOOL_CONFIG;
  scene = TOOL_SNAPSHOT;
  readonly files = new Map<string, string>();
  /**
   * A log of what the last pcs command did: its configuration edits, the hb commands that it ran,
   * and its waits.
   */
  effects: string[] = [];
  queries = 0;

  get config(): ClusterConfig {
    const { config } = parseConfig(this.text, "cluster.toml");
    assert(config !== null);
    return config;
  }

  pcs(line: string, ...more: readonly string[]): Promise<string> {
    return this.#run([...line.split(" "), ...more], 0);
  }

  async refuses(line: string, message: RegExp): Promise<void> {
    const files = new Map(this.files);
    assertMatch(await this.#run(line.split(" "), 1), message);
    assertEquals([this.effects, this.files], [[], files], line);
  }

  async #run(args: readonly string[], expected: number): Promise<string> {
    const output: string[] = [];
    this.effects = [];
    const run = (request: HbCommandsToRun | ConfigEditToApply): Promise<number> => {
      if ("hb" in request) this.effects.push(...request.hb.map((words) => words.join(" ")));
      else {
        const edited = request.edit(this.text);
        if (!edited.ok) return Promise.resolve(output.push(edited.problem));
        this.text = edited.value;
        this.effects.push(
          request.what,
          ...(request.afterwards ?? []).map((words) => words.join(" ")),
        );
      }
      return Promise.resolve(0);
    };
    const query = <Value>(value: Value) => (this.queries++, Promise.resolve(ok(value)));
    const outcome = await runImitatedTool("pcs", args, {
      print: (line) => void output.push(line),
      printError: (line) => void output.push(line),
      environment: () => undefined,
      status: () => query(statusDocumentOf(this.scene)),
      config: () => query(this.text),
      ask: () => Promise.reject(new Error("unexpected request")),
      watched: false,
      host: {
        readFile: (path) => {
          const text = this.files.get(path);
          return Promise.resolve(text === undefined ? refuse("no such file") : ok(text));
        },
        run,
        writeFile: (path, text) => (this.files.set(path, text), Promise.resolve(null)),
        findAgents: () =>
          Promise.resolve(
            new Map<string, readonly AgentNameAndMetadata[]>([
              ["App", [APP]],
              ["Twin", [APP, APP]],
              ...FENCE_AGENTS,
            ]),
          ),
        listAgents: () =>
          Promise.resolve([
            APP.name,
            "ocf:other:zed",
            "systemd:nginx",
            "stonith:fence_x",
            "hb:vip",
          ]),
        administer: (request) => (this.effects.push(JSON.stringify(request)), Promise.resolve(0)),
        awaitIdle: (timeout) => (this.effects.push(`idle ${timeout}`), Promise.resolve(null)),
      },
    });
    assert(outcome !== null);
    assertEquals(
      typeof outcome === "number" ? outcome : await run(outcome),
      expected,
      `${args.join(" ")}: ${output}`,
    );
    return output.join("\n");
  }
}

Deno.test("pcs commands such as node standby and resource move run the equivalent hb command with the equivalent options", async () => {
  const cluster = new Cluster();
  for (
    const [line = "", ...effects] of [
      ["node standby --all", "standby n1 --force --no-wait", "standby n2 --force"],
      ["node standby n1 --force", "standby n1 --force"],
      ["node unstandby n1 --force", "online n1"],
      ["resource move vip n2 --force", "move vip n2 --force"],
      ["resource ban vip n1 --force", "ban vip n1 --force"],
      ["node maintenance", "maintenance on n1"],
      ["node attribute n1 a=-1 b=", "attribute -- n1 a -1", "attribute --delete -- n1 b"],
      ["resource disable vip --wait=5", "stop vip --timeout 5000ms", "idle 5000"],
      [
        "resource ban pg-clone n1 --master lifetime=PT1H30M",
        "ban pg-clone n1 --for 5400s --promoted",
      ],
      ["resource clear vip n1", "clear vip n1"],
      ["resource move vip n2", "move vip n2"],
      ["resource cleanup vip node=n2", "cleanup vip --node n2"],
      ["resource cleanup vip n2", "cleanup vip --node n2"],
      ["stonith fence n2 --off", "fence n2 --action off"],
      ["stonith confirm n2", "fence confirm n2"],
      ["stonith confirm n2 --force", "fence confirm n2 --yes"],
      ["property set maintenance-mode=true", "maintenance on"],
      ["property unset maintenance-mode", "maintenance off"],
    ]
  ) {
    await cluster.pcs(line);
    assertEquals(cluster.effects, effects, line);
  }
  assertMatch(await cluster.pcs("resource enable vip --force"), /--force has no effect/);
  assertMatch(await cluster.pcs("resource cleanup --all"), /--all has no effect/);
  assertMatch(await cluster.pcs("resource vip"), /vip\s.*Started n1/);
});

Deno.test("a refused pcs command names the cause and changes nothing", async () => {
  const cluster = new Cluster();
  for (
    const [line, message] of [
      ["resource bundle create b", /pcs resource bundle; use .*podman/],
      ["resource frobnicate vip", /does not support pcs resource frobnicate/],
      ["resource disable vip --simulate", /does not support --simulate/],
      ["resource disable vip nothing", /'nothing' does not exist/],
      ["resource disable vip --wait=soon", /invalid --wait/],
      ["resource create a", /usage: pcs resource create/],
      ["resource create a Nope", /no installed agent/],
      ["resource create a Twin", /several agents/],
      ["resource create a App", /requires the parameter 'text'/],
      ["resource create a App txet=1", /no parameter 'txet'/],
      ["resource create a App text=1 --before vip", /require --group/],
      ["resource create a App text=1 op monitor intervall=1", /invalid option 'intervall'/],
      ["resource create vip App text=1", /already exists/],
      ["resource delete gone near", /'near' does not exist/],
      ["stonith delete vip", /'vip' does not exist/],
      ["constraint remove vip", /'vip' does not exist/],
      ["constraint order vip then gone", /duplicate constraint: first-vip/],
      ["constraint location vip prefers n1=high", /invalid score/],
      ["constraint location vip prefers n1 n9", /n9/],
      ["constraint location vip rule ( a eq 1", /expected '\)'/],
      ["property set maintenance-mode=maybe", /true or false/],
      ["property set maintenance-mode=true nonsense=1", /nonsense/],
      ["-f absent resource delete vip", /pcs cluster cib absent/],
    ] as const
  ) await cluster.refuses(line, message);
});

Deno.test("pcs resource create stores each parameter value as a literal string, and omits the values from the configuration history", async () => {
  for (
    const text of [`a "b" 'c' \\`, '"\n[[node]]\nname = "n3"', "true", "007", "{ a = 1 } # $&"]
  ) {
    const cluster = new Cluster();
    await cluster.pcs("resource create a App", `text=${text}`);
    assertEquals(cluster.effects, ["run pcs resource create a App"]);
    assertEquals(cluster.config.resources.at(-1)?.params, { text });
    assertEquals(cluster.config.nodes.length, 2);
  }
});

Deno.test("pcs resource meta target-role=Started also clears the runtime setting from an earlier hb stop", async () => {
  const cluster = new Cluster();
  cluster.scene = {
    ...TOOL_SNAPSHOT,
    wishes: { ...NO_RUNTIME_RESOURCE_OVERRIDES, targetRoles: { vip: "stopped" } },
  };
  await cluster.pcs("resource meta vip target-role=Started");
  assertMatch(cluster.effects.join("; "), /^run pcs resource meta vip; start vip/);
});

Deno.test("pcs -f FILE never contacts the cluster, and cib-push applies all its edits as one change", async () => {
  const cluster = new Cluster();
  await cluster.pcs("cluster cib f");
  cluster.queries = 0;
  for (
    const line of [
      "resource create a App text=1",
      "resource disable vip",
      "resource ban a n1",
      "property set maintenance-mode=true",
      "resource status",
      "constraint",
    ]
  ) {
    await cluster.pcs(`${line} -f f`);
    assertEquals(cluster.effects, []);
  }
  for (
    const line of ["node standby", "stonith fence n2", "resource cleanup", "cluster cib-push f"]
  ) {
    await cluster.refuses(`-f f ${line}`, /without -f/);
  }
  assertEquals(cluster.queries, 0);
  await cluster.pcs("cluster cib-push f --config");
  assertEquals(cluster.effects, ["push f"]);
  await cluster.pcs("-f f constraint remove near");
  await cluster.pcs("cluster cib-push f");
  assertEquals(cluster.config.locations.map(({ id }) => id), ["cli-ban-a-on-n1"]);
  await cluster.pcs("resource clear a");
  assertEquals(cluster.config.locations, []);
});

Deno.test("pcs cluster cib-push fails if the configuration has changed since the CIB file was saved", async () => {
  const cluster = new Cluster();
  const saved = `${await cluster.pcs("cluster cib")}\n`;
  cluster.files.set("old", saved).set("new", saved);
  await cluster.pcs("-f new resource delete gone");
  await cluster.pcs("resource defaults update migration-threshold=1");
  await cluster.refuses("cluster cib-push new", /has changed since new/);
  await cluster.refuses("cluster cib-push new diff-against=old", /has changed since old/);
  cluster.text = TOOL_CONFIG;
  await cluster.pcs("cluster cib-push new diff-against=old");
  assertNotMatch(cluster.text, /gone/);
});

Deno.test("pcs listings show the ids that other pcs commands accept, and no secrets", async () => {
  const cluster = new Cluster();
  await cluster.pcs("resource create a App text=1 --group g");
  await cluster.pcs("constraint colocation add g with master pg-clone -5");
  await cluster.pcs("stonith create pdu fence_x password=Geheim2 pcmk_host_list=n1,n2");
  await cluster.pcs("stonith level add 2 n1 pdu");
  await cluster.pcs("resource op defaults timeout=40");
  await cluster.pcs("property set batch-limit=3");
  for (
    const [line, expected] of [
      ["resource config g", /Group: g[^]*monitor interval=7s timeout=9s \(a-monitor-interval-7s\)/],
      ["constraint list --full", /\(with-rsc-role:Promoted\) \(id:colocation-g-pg-clone--5\)/],
      ["constraint order", /start vip then start gone/],
      ["resource group list", /^g: a$/],
      ["resource defaults", /^migration-threshold=3$/],
      ["resource op defaults", /^timeout=40s$/],
      ["property show batch-limit", /batch-limit: 3/],
      ["stonith level", /Target: n1\n {2}Level 2 - pdu/],
      ["node attribute", /n1: site=north/],
    ] as const
  ) assertMatch(await cluster.pcs(line), expected);
  assertNotMatch(await cluster.pcs("config"), /Geheim/);
  await cluster.pcs("stonith level remove 2 target n1");
  await cluster.pcs("resource op remove a-monitor-interval-7s");
  await cluster.pcs("constraint delete colocation-g-pg-clone--5");
  assertNotMatch(await cluster.pcs("config"), /Level 2|interval=7s|g with/);
});

Deno.test("pcs allows an invalid intermediate configuration in a -f file, but not in the live cluster", async () => {
  const cluster = new Cluster();
  const create = (node: string): string =>
    `stonith create ipmi-${node} fence_x ip=${node} pcmk_host_list=${node}`;
  await cluster.pcs("cluster cib f");
  assertMatch(await cluster.pcs(`-f f ${create("n1")}`), /cannot be pushed yet/);
  assertEquals((await cluster.pcs("-f f stonith")).match(/Resource: \S+/g), ["Resource: ipmi-n1"]);
  await cluster.pcs(`-f f ${create("n2")}`);
  await cluster.pcs("cluster cib-push f");
  assertEquals(cluster.config.fencing.devices.length, 2);
  await cluster.refuses("stonith delete ipmi-n2", /n2.*use pcs cluster cib FILE/);
});

/** Returns a file for `pcs -f` in the plain TOML format that hb 0.2.0 used. */
const tomlBatch = (text: string): string =>
  "# hb batch file for pcs -f, based on configuration " +
  `${createHash("sha256").update(text.trimEnd()).digest("hex")}\n${text}`;

const COMMENTED = TOOL_CONFIG.replace(
  "[cluster]",
  '[cluster] # a -- b --> --- -\\- ü\ndeadtime = "7s"',
);

Deno.test("pcs cluster cib-push keeps the comments, hb-specific keys and passwords of cluster.toml for every format of saved CIB file", async () => {
  const sources: readonly ((cluster: Cluster) => unknown)[] = [
    (cluster) => cluster.pcs("cluster cib f"),
    (cluster) => cluster.pcs("cluster cib f --config"),
    async (cluster) => cluster.files.set("f", `${await cluster.pcs("cluster cib")}\n`),
    async (cluster) => cluster.files.set("f", await cluster.pcs("cluster cib --show-secrets")),
    (cluster) => cluster.files.set("f", tomlBatch(COMMENTED)),
  ];
  for (const save of sources) {
    const cluster = new Cluster();
    cluster.text = COMMENTED;
    await save(cluster);
    await cluster.pcs("cluster cib-push f");
    assertEquals(cluster.text, COMMENTED);
    await save(cluster);
    await cluster.pcs("-f f constraint location gone avoids n1");
    assertMatch(cluster.files.get("f")!, /<rsc_location [^>]*rsc="gone"|^# hb batch/);
    await cluster.pcs("cluster cib-push f");
    assertEquals(
      cluster.text.replace(/\[\[location]]\nname = "location-gone.*?\n\n?(?=\[)/s, "").replaceAll(
        "\n",
        "",
      ),
      COMMENTED.replaceAll("\n", ""),
    );
    assertEquals(cluster.config.locations.at(-1)?.id, "location-gone-n1--INFINITY");
  }
});

Deno.test("a redirected CIB keeps the comments through repeated pushes and diff-against", async () => {
  const cluster = new Cluster();
  cluster.text = COMMENTED;
  const saved = await cluster.pcs("cluster cib");
  cluster.files.set("f", saved).set("old", saved);
  for (const [id, option] of [["gone", " diff-against=old"], ["vip", ""]]) {
    await cluster.pcs(`-f f constraint location ${id} avoids n1`);
    await cluster.pcs(`cluster cib-push f${option}`);
    assertEquals(cluster.config.locations.at(-1)?.id, `location-${id}-n1--INFINITY`);
    assertEquals(cluster.text.match(/#.*/g), COMMENTED.match(/#.*/g));
  }
});

Deno.test("pcs cluster cib prints XML without secrets", async () => {
  const cluster = new Cluster();
  const xml = await cluster.pcs("cluster cib");
  assert(parseXml(xml).ok, xml);
  assertMatch(xml, /^<cib .*name="password" value="\*{4}".*<rsc_location id="prefer-vip-n1"/s);
  assertNotMatch(xml, /Geheim1/);
  assertMatch(await cluster.pcs("cluster cib scope=constraints"), /^<constraints>.*s>$/s);
  await cluster.refuses("cluster cib scope=none", /no section 'none'/);
  cluster.files.set("f", tomlBatch(TOOL_CONFIG.replace("[cluster]", "[cluster")));
  await cluster.refuses("-f f resource delete vip", /f:3:\d+: error/);
});

type Substitution = readonly [from: string | RegExp, to: string];

/**
 * Returns a cluster with an edited CIB file named `f`.
 * @param save the pcs command that saves or prints the CIB.
 * @param edits the text substitutions to apply to the file, as with sed.
 */
async function editedBatch(save: string, ...edits: readonly Substitution[]): Promise<Cluster> {
  const cluster = new Cluster();
  cluster.text = COMMENTED;
  const printed = await cluster.pcs(save);
  const content = cluster.files.get("f") ?? `${printed}\n`;
  assert(parseXml(content).ok, content);
  cluster.files.set("f", edits.reduce((text, [from, to]) => text.replace(from, to), content));
  return cluster;
}

const APPENDED = '[[resource]]\nname = "new"\nagent = "ocf:test:App"\n';

Deno.test("if a saved CIB file is edited with sed, pcs cluster cib-push makes the same substitution in cluster.toml", async () => {
  const edits: readonly Substitution[] = [
    [/10\.0\.0\.100/g, "10.0.0.101"],
    [/10\.0\.0\.100\/24/g, "10.0.1.1/16"],
    [/^deadtime = .*/gm, 'deadtime = "8s"'],
    [/gone/g, "back"],
    [/50/g, "60"],
    [/$/, APPENDED],
  ];
  for (const save of ["cluster cib f", "cluster cib --show-secrets", "cluster cib"]) {
    for (const edit of edits) {
      const cluster = await editedBatch(save, edit);
      await cluster.pcs("cluster cib-push f");
      assertEquals(cluster.text, COMMENTED.replace(...edit));
    }
  }
});

Deno.test("if values are edited in a saved CIB file, pcs cluster cib-push changes only those values in cluster.toml", async () => {
  for (const save of ["cluster cib f", "cluster cib f --config", "cluster cib"]) {
    const cluster = await editedBatch(
      save,
      ['value="10.0.0.100"', 'value="10.0.0.101"'],
      ['value="rep"', 'value="copy"'],
      ['interval="9s"', 'interval="8s"'],
      ['score="50"', 'score="60"'],
      [/$/, APPENDED],
    );
    await cluster.pcs("-f f resource meta new priority=1");
    await cluster.pcs("cluster cib-push f");
    assertEquals(
      cluster.text,
      `${COMMENTED}${APPENDED}priority = 1\n`.replace("0.100", "0.101").replace('"rep"', '"copy"')
        .replace('"9s"', '"8s"').replace("= 50", "= 60"),
    );
  }
});

Deno.test("pcs cluster cib-push applies XML edits that add, group or delete resources, or that change constraints", async () => {
  const dummy = (id: string): string =>
    `<primitive id="${id}" class="ocf" provider="heartbeat" type="Dummy"/>`;
  const cluster = await editedBatch(
    "cluster cib f",
    [/<primitive id="gone".*?<\/primitive>/s, `<group id="g">${dummy("a")}${dummy("b")}</group>`],
    [/<rsc_location id="near".*?<\/rsc_location>/s, ""],
    ['then="gone"', 'then="g"'],
  );
  const outline = ({ resources, groups, locations, orders } = cluster.config): string =>
    `${resources.map(({ id }) => id).toSorted()} ${groups[0]?.members} ${locations.length} ${
      orders[0]?.then
    }`;
  await cluster.pcs("cluster cib-push f");
  assertEquals(outline(), "a,b,pg,vip a,b 0 g");
  const content = cluster.files.get("f")!;
  cluster.files.set("f", content.replace('<primitive id="a"', '<primitive id="c"'));
  await cluster.pcs("cluster cib-push f");
  assertEquals(outline(), "b,c,pg,vip c,b 0 g");
});

Deno.test("if an edit of the CIB's XML cannot be converted to cluster.toml, pcs cluster cib-push fails and shows the reason", async () => {
  const cases: readonly (readonly [Substitution, RegExp])[] = [
    [['uname="n2"', 'uname="n3"'], /change of <nodes>/],
    [[/(id="prefer-vip-n1".*)n1/, "$1n2"], /prefer-vip-n1/],
    [['name="target-role"', 'name="colour"'], /meta attribute colour/],
    [['value="****"', 'value="****2"'], /password contains a redacted secret/],
    [["</resources>", ""], /line \d+/],
    [["hb-batch H", "hb-batch "], /damaged/],
  ];
  for (const [edit, message] of cases) {
    await (await editedBatch("cluster cib", edit)).refuses("cluster cib-push f", message);
  }
});

Deno.test("pcs cluster cib warns about each cluster.toml setting that Pacemaker's CIB cannot express", async () => {
  const cluster = new Cluster();
  cluster.text = TOOL_CONFIG.replace('interface = "eth0" }', 'conflict = "refuse" }');
  assertMatch(
    await cluster.pcs("cluster cib f"),
    /^pcs: inexact CIB: resource vip: params.conflict/,
  );
});

Deno.test("stonith create accepts meta provides=unfencing", async () => {
  for (const agent of ["fence_scsi", "fence_x"]) {
    const cluster = new Cluster();
    await cluster.pcs(
      `stonith create disk ${agent} devices=/dev/sdb pcmk_host_list=n1,n2 ` +
        "pcmk_monitor_action=metadata pcmk_reboot_action=off meta provides=unfencing",
    );
    assertEquals(cluster.config.fencing.devices.map((each) => [each.unfencing, each.params]), [
      [true, { devices: "/dev/sdb" }],
    ]);
  }
});

const devicesOf = ({ config }: Cluster): readonly string[] =>
  config.fencing.devices.map(({ name, targets, level, from }) =>
    `${name} ${Object.entries(targets).map((pair) => pair.join(":"))} level ${level} from ${from}`
  );

Deno.test("pcs stonith create with port=NODE creates a device that fences only NODE, and adds manual fencing for nodes without a device", async () => {
  const cluster = new Cluster();
  assertMatch(await cluster.pcs("stonith create a fence_x port=n1"), /n2 has no fence device yet/);
  const first = "a n1:n1 level 1 from n1,n2";
  assertEquals(devicesOf(cluster), [first, "manual-n2 n2:n2 level 9 from n1,n2"]);
  await cluster.pcs("stonith delete a");
  assertEquals(devicesOf(cluster), []);
  await cluster.pcs("stonith create a fence_x port=n1");
  await cluster.pcs("stonith create b fence_x plug=N2");
  assertEquals(devicesOf(cluster), [first, "b n2:N2 level 1 from n1,n2"]);
  await cluster.refuses("stonith delete b", /Cannot fence n2/);
});

Deno.test("pcs stonith update port=NODE restricts a fence device to NODE if the device had one plug for both nodes", async () => {
  const cluster = new Cluster();
  cluster.text += ["n1", "n2"].map((plug, at) =>
    `\n[[fence]]\nname = "p${plug}"\nagent = "fence_x"\nlevel = ${at + 1}\n` +
    `nodes = { n1 = "${plug}", n2 = "${plug}" }\n`
  ).join("");
  await cluster.pcs("stonith update pn1 port=n1");
  await cluster.pcs("stonith update pn2 port=n2");
  assertEquals(devicesOf(cluster), [
    "pn1 n1:n1 level 1 from n1,n2",
    "pn2 n2:n2 level 2 from n1,n2",
  ]);
});

Deno.test("pcs constraint location DEVICE avoids NODE prevents that node from using the fence device until the constraint is removed", async () => {
  const cluster = new Cluster();
  await cluster.pcs("cluster cib f");
  for (const node of ["n1", "n2"]) {
    await cluster.pcs(`-f f stonith create p${node} fence_x port=vm-${node}`);
    await cluster.pcs(`-f f constraint location p${node} avoids ${node}`);
  }
  await cluster.pcs("cluster cib-push f");
  const second = "pn2 n2:vm-n2 level 2 from n1";
  assertEquals(devicesOf(cluster), ["pn1 n1:vm-n1 level 1 from n2", second]);
  assertMatch(
    await cluster.pcs("constraint"),
    /Resource: pn1\s+Disabled on: n1 \(score:-INFINITY\) \(id:location-pn1-n1--INFINITY\)/,
  );
  await cluster.refuses("constraint location pn1 avoids n2", /no node may use the device/);
  await cluster.pcs("constraint remove location-pn1-n1--INFINITY");
  assertEquals(devicesOf(cluster), ["pn1 n1:vm-n1 level 1 from n1,n2", second]);
});

Deno.test("pcs quorum unblock runs hb fence confirm for the nodes that wait_for_all is waiting for", async () => {
  const cluster = new Cluster();
  await cluster.refuses("quorum unblock --force", /not waiting for nodes/);
  await cluster.refuses("quorum expected-votes 1", /--override-quorum/);
  const waitsFor = [asNodeName("n2")];
  cluster.scene = { ...TOOL_SNAPSHOT, quorum: { held: false, votes: 1, of: 2, waitsFor } };
  await cluster.pcs("quorum unblock");
  assertEquals(cluster.effects, ["fence confirm n2"]);
  await cluster.pcs("quorum unblock --force");
  assertEquals(cluster.effects, ["fence confirm n2 --yes"]);
});

Deno.test("pcs lists and describes the installed agents", async () => {
  const cluster = new Cluster();
  for (
    const [line = "", ...output] of [
      ["resource providers", "other", "test"],
      ["resource agents", "App", "nginx", "zed"],
      ["resource agents ocf:test", "App"],
      ["resource list OCF --nodesc", "ocf:other:zed", "ocf:test:App"],
      ["stonith list --nodesc", "fence_x"],
    ]
  ) assertEquals(await cluster.pcs(line), output.join("\n"));
  assertMatch(
    await cluster.pcs("resource describe App"),
    /options:\n {2}text \(required\):.*monitor:\n {4}interval=7s\n {4}timeout=9s/s,
  );
  await cluster.refuses("resource agents ocf:tes", /No agents found for ocf:tes/);
  await cluster.refuses("stonith list ipmi", /No stonith agents matching/);
});

Deno.test("pcs cluster node add, node delete and reload corosync run hb node add, hb node remove and hb apply", async () => {
  const cluster = new Cluster();
  for (
    const [line = "", ...effects] of [
      ["cluster node add n3 --start --wait=5", "node add n3 --yes --timeout 5000ms"],
      ["cluster node delete n2", "node remove n2 --yes"],
      ["cluster reload corosync", "apply /etc/hb/cluster.toml"],
    ]
  ) {
    await cluster.pcs(line);
    assertEquals(cluster.effects, effects, line);
  }
  await cluster.refuses("cluster node add n3 addr=10.0.0.3", /does not support addr=/);
  await cluster.refuses("-f file cluster stop", /run it without -f/);
});
