/** Tests applying Pacemaker-style changes, such as crm commands, to an existing cluster.toml. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { formatConfigProblem, parseConfig, readTomlValue } from "../../../../src/config/mod.ts";
import { applyCibChanges, type CibChange } from "../../../../src/interop/convert/mod.ts";
import {
  parseCrmConfigureArguments,
  readCrmScript,
} from "../../../../src/interop/convert/edit/crm_changes.ts";
import { xmlElement } from "../../../../src/interop/convert/edit/translate.ts";
import { ok } from "../../../../src/base/mod.ts";

const BASE = `# The shop
[cluster]
name = "shop"
[[node]]
name = "n1"
[[node]]
name = "n2"
[[link]]
kind = "bcast"
interface = "eth0"

[defaults]
migration_threshold = 3 # agreed with operations

[[resource]]
name = "web"
agent = "ocf:heartbeat:Dummy" # a placeholder
prefer = ["n1"]
monitor = "5s"
`;

/** A CIB change, or a crm script as a string. */
type Step = string | CibChange;

function attempt(steps: readonly Step[], replace = false): ReturnType<typeof applyCibChanges> {
  const changes: CibChange[] = [];
  for (const step of steps) {
    const read = typeof step === "string"
      ? readCrmScript({ file: "test", text: step, replace, listing: "" })
      : ok([step]);
    if (!read.ok) return read;
    changes.push(...read.value);
  }
  return applyCibChanges(BASE, changes);
}

function valid(applied: ReturnType<typeof attempt>): string {
  assert(applied.ok, applied.ok ? "" : applied.problem);
  const { config, problems } = parseConfig(applied.value.text, "cluster.toml");
  assert(config !== null, `${problems.map(formatConfigProblem).join("\n")}\n${applied.value.text}`);
  return applied.value.text;
}

const after = (...steps: readonly Step[]): string => valid(attempt(steps));
const at = (text: string, path: string): unknown => readTomlValue(text, path.split("/"));
const set = (kind: "params" | "meta", id: string, values: Record<string, string | null>): Step => ({
  kind,
  id,
  values: new Map(Object.entries(values)),
});

const VIP = "primitive ip IPaddr2 ip=10.0.0.5 cidr_netmask=24 op monitor interval=30s";
const PDUS = `primitive a stonith:fence_apc ip=a pcmk_host_map="n1:1;n2:2" op monitor interval=60s
  primitive b stonith:fence_apc ip=b pcmk_host_list="n1 n2"
  primitive c stonith:fence_apc ip=c`;

Deno.test("a crm or pcs change edits only the values that differ and leaves the rest of cluster.toml intact", () => {
  assertEquals(after("rsc_defaults migration-threshold=1"), BASE.replace("= 3", "= 1"));
  const replaced = attempt(["primitive web Dummy op monitor interval=7"], true);
  assertEquals(valid(replaced), BASE.replace("5s", "7s"));
  assertEquals(after(VIP, "order o ip web", "delete ip o"), BASE);
  assertEquals(
    after(set("meta", "web", { "is-managed": "no" }), set("meta", "web", { "is-managed": null })),
    BASE,
  );
});

Deno.test("Pacemaker properties and defaults convert to cluster.toml keys, even under their legacy names", () => {
  const text = after(
    "property stonith-enabled=false no-quorum-policy=ignore default-resource-stickiness=100",
    "op_defaults timeout=240",
    "rsc_defaults migration-threshold=#default",
  );
  assertEquals(at(text, "defaults"), { stickiness: 100, operation: { timeout: "4m" } });
  assertEquals([at(text, "fencing/enabled"), at(text, "cluster/no_quorum")], [false, "ignore"]);
});

Deno.test("values containing quotes, newlines or TOML syntax are stored as plain strings", () => {
  for (
    const value of [
      "a \"b\" 'c'",
      'x"\n[[run]]\ncommand = ["id"]',
      "{ a = 1 }, # \\",
      "007",
      "$&",
      "",
    ]
  ) {
    const read = parseCrmConfigureArguments([
      "primitive",
      "x",
      "Dummy",
      `description=${value}`,
      `fake=${value}`,
    ]);
    assert(read.ok);
    const text = after(...read.value, set("params", "web", { fake: value }));
    assertEquals(at(text, "resource/x/params"), { fake: value });
    assertEquals(at(text, "resource/web/params"), { fake: value });
    assertEquals(at(text, "run"), undefined);
  }
});

Deno.test("after IPaddr2 is converted to hb:vip, its parameters can still be set by their IPaddr2 names", () => {
  const moved = after(VIP, set("params", "ip", { ip: "10.0.0.6", nic: "eth1" }));
  assertEquals(at(moved, "resource/ip/params"), { address: "10.0.0.6/24", interface: "eth1" });
  for (const step of [set("params", "ip", { arp_count: "9" }), "clone ips ip"]) {
    const text = after(VIP, step);
    assertEquals(at(text, "resource/ip/agent"), "ocf:heartbeat:IPaddr2");
    assertEquals(at(text, "resource/ip/params/cidr_netmask"), "24");
  }
});

Deno.test("crm configure load update accepts a file that refers to resources before it defines them", () => {
  const text = valid(attempt(
    [`colocation co inf: g ms:Master
    order o Mandatory: ms:promote g:start
    ms ms db meta master-max=1 master-node-max=1 clone-max=2 clone-node-max=1 notify=true
    group g ip
    ${VIP}
    primitive db Stateful op monitor interval=9 role=Master op monitor interval=11 role=Slave`],
    true,
  ));
  assertEquals(at(text, "clone/ms"), {
    name: "ms",
    of: "db",
    promotable: true,
    promoted_max: 1,
    max: 2,
    notify: true,
  });
  assertEquals(at(text, "resource/db/operation"), [
    { name: "monitor", interval: "9s", role: "promoted" },
    { name: "monitor", interval: "11s", role: "unpromoted" },
  ]);
  assertEquals(at(text, "colocation/co/with_role"), "promoted");
});

Deno.test("as in crmsh, cloning a resource moves its constraints to the clone, and deleting the clone moves them back", () => {
  const steps = [
    VIP,
    "primitive x Dummy",
    "order o ( ip x ) web",
    "location l web -inf: n2",
    "clone c web",
  ];
  assertEquals(at(after(...steps), "location/l/resource"), "c");
  assertEquals(at(after(...steps), "order/o/sets"), [
    { resources: ["ip", "x"], sequential: false },
    ["c"],
  ]);
  assertEquals(at(after(...steps, "delete c"), "location/l/resource"), "web");
  assertEquals(at(after(...steps, "delete c"), "resource/web/prefer"), ["n1"]);
});

Deno.test("deleting a location constraint with crm removes all of its rules from cluster.toml", () => {
  const location = "location l web rule 5: #uname eq n1 rule -inf: not_defined up or up lte 0";
  assertEquals(at(after(location), "location/l.part2/score"), "-INFINITY");
  assertEquals(after(location, "delete l"), BASE);
});

Deno.test('setting a monitor operation adds a [[resource.operation]] table, and removing the operation sets monitor = "off"', () => {
  const op = xmlElement("op", { name: "monitor", interval: "60", timeout: "30" });
  const update: Step = { kind: "op-set", id: "web", op };
  assertEquals(at(after(update), "resource/web/operation"), [{
    name: "monitor",
    interval: "1m",
    timeout: "30s",
  }]);
  assertEquals(after(update, { kind: "op-remove", id: "web", op }), BASE.replace("5s", "off"));
});

/** Lists the fence devices of a node as LEVEL:ADDRESS:PLUG. */
const levelsOf = (text: string, node: string): string | undefined =>
  parseConfig(text, "").config?.fencing.devices.flatMap(({ level, params, targets }) =>
    Object.entries(targets).flatMap(([name, plug]) =>
      name === node ? `${level}:${params["ip"]}:${plug}` : []
    )
  ).sort().join(" ");

Deno.test("crm configure puts each fence device on a separate fencing level unless fencing_topology groups the devices", () => {
  assertEquals(levelsOf(after(PDUS), "n1"), "1:a:1 2:b:n1 3:c:n1");
  const steps = [PDUS, "fencing_topology n1: c a,b"];
  const text = after(...steps, set("params", "a", { ip: "A" }));
  assertEquals(levelsOf(text, "n1"), "1:c:n1 2:A:1 2:b:n1");
  assertEquals(levelsOf(text, "n2"), "1:A:2 2:b:n2 3:c:n2");
  assertEquals(after(...steps, "delete a b c"), BASE);
  const narrowed = after(PDUS, set("params", "a", { pcmk_host_list: "n2", pcmk_delay_max: "5" }));
  assertEquals(
    [at(narrowed, "fence/a/nodes"), at(narrowed, "fence/a/random_delay")],
    [{ n2: "2" }, "5s"],
  );
  const banned = after(PDUS, set("params", "a", { pcmk_host_list: "n2" }), "location l a -inf: n2");
  assertEquals(at(banned, "fence/a/from"), ["n1"]);
});

Deno.test("an unsupported or invalid setting is rejected with an error that names it", () => {
  const cases: readonly (readonly [Step, string])[] = [
    ["rsc_defaults migration-treshold=1", "migration-treshold"],
    ["rsc_defaults failure-timeout=soon", "failure-timeout=soon"],
    ["rsc_defaults is-managed=ture", "is-managed=ture"],
    ["rsc_defaults interleave=true", "interleave"],
    ["rsc_defaults rule #uname eq n1 priority=1", "rule-based"],
    ["op_defaults interval=5", "interval"],
    ["property notification-agent=/bin/true", "notification-agent"],
    ["property enable-acl=true", "enable-acl"],
    ["property stonith-watchdog-timeout=10", "stonith-watchdog-timeout"],
    ["property stonith-timeout=soon", "stonith-timeout"],
    ["primitive web Dummy", "web already exists"],
    ["primitive x nagios:check", "nagios"],
    ["primitive x Dummy meta remote-node=g", "remote-node"],
    ["primitive x Dummy fake", "fake has no value"],
    ["primitive x Dummy password=******", "redacted"],
    ['\n  primitive x Dummy fake="a', "test:2:3: syntax error: no closing quote"],
    ["primitive x Dummy op monitr interval=5", "monitr"],
    ["primitive x Dummy op monitor intervall=5", "intervall"],
    ["primitive x Dummy op monitor interval=5 interval-origin=02:00", "interval-origin"],
    ["primitive x stonith:fence_apc pcmk_host_list=n3", "no node n3"],
    ["primitive x stonith:external/ipmi hostname=n3", "no node n3"],
    [`${PDUS}\nfencing_topology a,b a,c`, "a is already part of level 1"],
    ["group g web meta ordered=false", "ordered=false"],
    ["group g web params a=1", "parameter a"],
    ["group g wbe", "wbe"],
    ["location l web 5: n3", "n3"],
    ["location l web lots: n1", "lots"],
    ["location l web colour=red 5: n1", "colour"],
    ["location l web role=Master 5: n1", "not promotable"],
    ["location l web rule 5: a eq 1 and b eq 1 or c eq 1", "cannot mix"],
    ["location l web rule 5: date spec weekdays=1-5 huors=9-16", "rsc_location l: this rule"],
    ["location l web rule 5: date in start=2030-01-01 end=later", "later"],
    ["location l web rule 5: date in start=2030-01-01 dys=2", "dys"],
    ["location l /^z/ 5: n1", "pattern"],
    [`${VIP}\ncolocation c ip web`, "score 0"],
    [`${VIP}\norder o ip:strat web`, "strat"],
    ["colocation c inf: web db", "db"],
    ["monitor web 20", "already has a monitor"],
    ["tag t web", "[[tag]]"],
    ["delete db", "db"],
    [set("meta", "web", { colour: null }), "colour"],
  ];
  const missed = cases.map(([step, named]) => ({ step, named, result: attempt([step]) }))
    .filter(({ named, result }) => result.ok || !result.problem.includes(named));
  assertEquals(missed, []);
});

Deno.test("a Pacemaker setting that hb ignores or treats differently produces a note for the administrator", () => {
  const notes = (step: Step): string => {
    const applied = attempt([step]);
    assert(applied.ok, JSON.stringify(applied));
    return applied.value.notes.join("\n");
  };
  assertEquals(notes(`${VIP} op start interval=0 timeout=20\n${PDUS}`), "");
  assertEquals(notes("primitive x Dummy op monitor interval=5 OCF_CHECK_LEVEL=10"), "");
  assertEquals(notes("primitive x Dummy op monitor interval=5 depth=0"), "");
  assertStringIncludes(
    notes("property dc-deadtime=9 cluster-recheck-interval=1m"),
    "Ignoring cluster-recheck",
  );
  assertStringIncludes(notes("rsc_defaults resource-stickiness=0"), "auto_failback");
  assertStringIncludes(notes("primitive x Dummy"), "no monitor operation");
});

Deno.test("converted storage fence devices keep their unfencing setting and each node's fence_mpath key", () => {
  const meta = "meta provides=unfencing";
  const text = after(
    `primitive scsi stonith:fence_scsi devices=/dev/sda key_value=hash pcmk_reboot_action=off ${meta}`,
    `primitive both stonith:fence_mpath devices=/dev/dm-0 pcmk_host_map="n1:1;n2:2" ${meta}`,
    `primitive one stonith:fence_mpath devices=/dev/dm-1 key=a pcmk_host_list=n1 ${meta}`,
    `primitive san stonith:fence_brocade ${meta}`,
    set("meta", "web", { requires: "unfencing" }),
  );
  const { fencing, resources } = parseConfig(text, "cluster.toml").config!;
  assertEquals<unknown>(
    fencing.devices.map(({ unfencing, params, targets }) => [unfencing, params, targets]),
    [
      [true, { devices: "/dev/sda" }, { n1: "n1", n2: "n2" }],
      [true, { devices: "/dev/dm-0" }, { n1: "1", n2: "2" }],
      [true, { devices: "/dev/dm-1" }, { n1: "a" }],
      [true, {}, { n1: "n1", n2: "n2" }],
    ],
  );
  assertEquals(resources[0]?.meta.requires, "fencing");
});

Deno.test("for a cluster-glue fence device, `port` is converted to a plugin parameter, not to a node's plug", () => {
  const text = after("primitive pdu stonith:apcmastersnmp ipaddr=a port=161");
  assertEquals(
    [at(text, "fence/pdu/params/port"), at(text, "fence/pdu/nodes")],
    ["161", undefined],
  );
});
