/** Tests a pair in which heartbeats are lost while the service still answers on its virtual IP. */
import "../../../support/pure.ts";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { asResourceId, type NodeName } from "../../../../src/model/mod.ts";
import { type ClusterShape, nodes } from "../../../support/cluster_config.ts";
import { Rig } from "./rig.ts";

const [N1, N2] = nodes(2) as [NodeName, NodeName];
const [DEADTIME, LONG] = [2000, 30_000];
const SITE = ["nginx", "vip"];
const HTTP = 'http = "http://10.0.0.5/"';

const address = (text: string) => [`agent = "hb:vip"\nparams = { address = "${text}" }`];
const server = (check: string, keys = "overlap = true") => [
  `agent = "ocf:heartbeat:Dummy"\ncheck = { ${check} }\n${keys}`,
];
const running = (rig: Rig, name: NodeName) => rig.runsOn(name).toSorted();
const placement = (rig: Rig) => [running(rig, N1), running(rig, N2)];
const warnings = (rig: Rig) => rig.daemons.get(N2)!.node.snapshot(rig.now).warnings.join("\n");

function pair(nginx = server(HTTP), shape: Partial<ClusterShape> = {}) {
  const rig = Rig.settled({
    nodes: 2,
    groups: ["web: vip nginx prefer n1"],
    ...shape,
    resource: { vip: address("10.0.0.5"), nginx, ...shape.resource },
  });
  return rig;
}

function staysPut(rig: Rig) {
  const before = placement(rig);
  rig.afterStep = () => assertEquals(placement(rig), before);
  rig.run(LONG);
}

const deafen = (rig: Rig) => rig.network.cut(N1, N2);
const FAULTS = {
  "the standby is deaf": deafen,
  "all heartbeats are lost": (rig: Rig) => [deafen(rig), rig.network.cut(N2, N1)],
  "the active daemon is killed": (rig: Rig) => rig.kill(N1),
  "the standby boots deaf": (rig: Rig) => [rig.crash(N2), deafen(rig), rig.start(N2)],
  "the deaf standby's daemon restarts": (rig: Rig) => {
    deafen(rig);
    rig.run(2 * DEADTIME);
    rig.kill(N2);
    rig.start(N2);
  },
};

for (const [fault, inject] of Object.entries(FAULTS)) {
  Deno.test(`a site that answers stays where it is if ${fault}`, () => {
    const rig = pair();
    inject(rig);
    staysPut(rig);
    assertEquals(placement(rig), [SITE, []]);
    assertMatch(warnings(rig), /nginx still answers on virtual IP 10\.0\.0\.5/);
    rig.network.heal();
    if (!rig.daemons.has(N1)) rig.start(N1);
    rig.run(LONG);
    assertEquals(warnings(rig), "");
  });

  Deno.test(`the site still fails over after a crash if ${fault}`, () => {
    const rig = pair();
    inject(rig);
    rig.run(LONG);
    rig.crash(N1);
    rig.run(DEADTIME + 200);
    assertEquals(placement(rig), [[], SITE]);
  });
}

Deno.test("the checks delay no failover after a crash, and an idle pair runs none", () => {
  const times = [HTTP, 'tcp = "10.0.0.5:80"'].map((check) => {
    const rig = pair(server(check));
    rig.steps.length = 0;
    rig.run(LONG);
    assertEquals(rig.effects(N2, "checkServices"), []);
    rig.crash(N1);
    const took = rig.until(() => rig.runsOn(N2).length === 2, LONG);
    rig.steps.length = 0;
    rig.run(LONG);
    assertEquals(rig.effects(N2, "checkServices"), []);
    return took;
  });
  const [checked, unchecked] = times;
  assert(checked && unchecked && checked <= unchecked, times.join());
});

Deno.test("if the answers end, the peer stops the site before the deaf node starts it", () => {
  const rig = pair();
  deafen(rig);
  rig.run(LONG);
  rig.afterStep = () => assert(placement(rig).some((ids) => ids.length === 0));
  rig.external.cutOffFromServices.add(N2);
  rig.run(DEADTIME + 200);
  assertEquals(placement(rig), [[], SITE]);
});

Deno.test("only the sites that answer stay", () => {
  const rig = pair(server(HTTP), {
    groups: ["web: vip nginx prefer n1", "shop: vip2 app prefer n1"],
    resource: { vip2: address("10.0.0.6"), app: server('http = "http://10.0.0.6/"') },
  });
  deafen(rig);
  rig.run(LONG);
  rig.host(N1).frozenServices.add(asResourceId("app"));
  rig.run(2 * DEADTIME);
  assertEquals(placement(rig), [SITE, ["app", "vip2"]]);
});

Deno.test("a TCP check holds nothing back, because a frozen host passes it", () => {
  const rig = pair(server('tcp = "10.0.0.5:80"'));
  deafen(rig);
  rig.run(2 * DEADTIME);
  assertEquals(placement(rig), [[], SITE]);
});

Deno.test("hb fence confirm ends the hold", () => {
  const rig = pair();
  rig.kill(N1);
  rig.run(LONG);
  assertEquals(rig.sendRequest(N2, { kind: "fenceConfirm", node: N1 }), null);
  rig.run(500);
  assertEquals(running(rig, N2), SITE);
});

Deno.test("a site that must run once waits for proof, also if it stops answering", () => {
  const rig = pair(server(HTTP, ""), { needsProof: true });
  deafen(rig);
  rig.external.cutOffFromServices.add(N2);
  staysPut(rig);
  assertEquals(rig.effects(N2, "checkServices"), []);
});

Deno.test("the successor of a hung daemon keeps a site that its peer has left there", () => {
  const rig = pair();
  rig.pause(N1);
  staysPut(rig);
  rig.kill(N1);
  rig.replaceHung(N1, 10_000);
  rig.run(LONG);
});

Deno.test("a daemon that resumes keeps a site that its peer has left there", () => {
  for (const time of [1700, 2500, LONG]) {
    const rig = pair();
    rig.afterStep = () => assertEquals(placement(rig), [SITE, []], `${time}`);
    rig.pause(N1);
    rig.run(time);
    rig.resume(N1);
    rig.run(LONG);
  }
});

Deno.test("a daemon that resumes promptly stops a site that its peer has taken", () => {
  for (const isCut of [false, true]) {
    const rig = pair();
    rig.pause(N1);
    rig.run(2 * DEADTIME);
    rig.external.cutOffFromServices.add(N2);
    rig.run(2 * DEADTIME);
    if (isCut) rig.network.cut(N2, N1);
    rig.resume(N1);
    rig.run(isCut ? 800 : 200);
    assertEquals(placement(rig), [[], SITE]);
    rig.network.heal();
    rig.run(LONG);
    assertEquals(rig.reports(N2).filter(({ kind }) => kind === "severalHolders"), []);
  }
});

Deno.test("a bad moment of the site causes no takeover from a peer that was never seen", () => {
  const rig = pair();
  rig.external.virtualIpsAnswer = true;
  rig.crash(N2);
  rig.network.cut(N1, N2);
  rig.network.cut(N2, N1);
  rig.start(N2);
  rig.run(LONG);
  rig.external.cutOffFromServices.add(N2);
  staysPut(rig);
});

Deno.test("a host that returns during its takeover sends nothing until it has stopped", () => {
  const rig = pair();
  rig.host(N1).duration = ({ action }) => action === "stop" ? 2000 : 10;
  rig.external.cutOffFromServices.add(N2);
  rig.pause(N1);
  rig.run(DEADTIME + 50);
  rig.steps.length = 0;
  rig.resume(N1);
  rig.run(1000);
  assertEquals([rig.effects(N1, "send").length, running(rig, N2)], [0, SITE]);
});

Deno.test("a resource that must run once has one copy beside a spared site", () => {
  const ties = [
    '[[order]]\nfirst = "db"\nthen = "web"',
    '[[colocation]]\nresource = "db"\nwith = "web"',
  ];
  for (const tie of ties) {
    const db = ['agent = "ocf:heartbeat:Dummy"\nprefer = ["n1"]'];
    const rig = pair(server(HTTP), { alone: ["db"], resource: { db }, more: [tie] });
    const copies = () => placement(rig).flat().filter((id) => id === "db").length;
    rig.afterStep = () => assert(copies() <= 1, tie);
    deafen(rig);
    rig.run(LONG);
    assertEquals(copies(), 1, tie);
  }
});
