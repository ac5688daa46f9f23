/** The status begins with the cause, and suggests no fence confirmation for a node that answers. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { asResourceId, type ConditionCode, type NodeName } from "../../../../src/model/mod.ts";
import { statusWarningsOf } from "../../../../src/views/status/mod.ts";
import { foldConditions } from "../../../../src/views/status/warnings/causes.ts";
import type { ClusterShape } from "../../../support/cluster_config.ts";
import { engineOf, isolateNode } from "../../cli/simulated_cluster.ts";
import { web } from "./page_rig.ts";
import { n1, n2, ServiceRig } from "./service_rig.ts";

const SITE: ClusterShape = {
  ...web(),
  resource: {
    vip: ['agent = "hb:vip"', 'params = { address = "10.0.0.5" }'],
    nginx: [
      'agent = "ocf:heartbeat:Dummy"',
      'check = { http = "http://10.0.0.5/" }',
      "overlap = true",
    ],
  },
};

function rootsOn(rig: ServiceRig, node: NodeName): readonly ConditionCode[] {
  const document = rig.status(node);
  return foldConditions(statusWarningsOf(document), document)
    .flatMap(({ code, severity }) => severity === "notice" ? [] : code);
}

const textsOn = (rig: ServiceRig, node: NodeName): string =>
  statusWarningsOf(rig.status(node)).map(({ text }) => text).join("\n");

Deno.test("a deaf standby suggests no confirmation until the site stops answering", () => {
  for (const cluster of [[], ["wait_for_all = true"]]) {
    for (const reboots of [false, true]) {
      const rig = new ServiceRig({ ...SITE, cluster }).boot();
      if (reboots) rig.crash(n2);
      rig.network.cut(n1, n2);
      if (reboots) rig.start(n2);
      rig.run(15_000);
      assertNotMatch(textsOn(rig, n2), /fence confirm/);
      rig.crash(n1);
      rig.run(5000);
      if (reboots && cluster.length > 0) assertMatch(textsOn(rig, n2), /hb fence confirm n1/);
    }
  }
});

Deno.test("a peer whose heartbeats arrive is not suggested for a confirmation", () => {
  const rig = new ServiceRig(web(2, false)).boot();
  rig.crash(n2);
  rig.network.cut(n2, n1);
  rig.start(n2);
  rig.run(15_000);
  assertMatch(textsOn(rig, n2), /n1 sends heartbeats but does not receive them/);
  assertNotMatch(textsOn(rig, n2), /fence confirm/);
});

Deno.test("a renamed interface is the cause of everything on its node", () => {
  for (const shape of [SITE, web(3)]) {
    for (const restarts of [false, true]) {
      const rig = new ServiceRig(shape).boot();
      isolateNode(rig, n2);
      if (restarts) rig.kill(n2);
      if (restarts) rig.start(n2);
      const { link } = engineOf(rig, n2).snapshot(rig.now).links[0]!;
      const why = "interface eth0 does not exist";
      rig.sendInput(n2, { kind: "linkState", link, state: "down", why });
      rig.run(15_000);
      assertEquals(rootsOn(rig, n2), ["link_down"], textsOn(rig, n2));
    }
  }
});

Deno.test("one-way connectivity is the cause of a lost quorum", () => {
  const rig = new ServiceRig(web(2, false)).boot();
  rig.network.cut(n2, n1);
  rig.run(15_000);
  assertEquals(rootsOn(rig, n2), ["one_way_connectivity"]);
});

Deno.test("a server that runs outside of hb is the cause of its failed starts", () => {
  const nginx = asResourceId("nginx");
  for (const isStateless of [false, true]) {
    const rig = new ServiceRig(web(2, isStateless)).boot();
    rig.agent = (_, { action, resource }) =>
      action === "start" && resource.id === nginx
        ? { kind: "exited", status: 1, output: "", notes: [] }
        : null;
    for (const node of rig.names) rig.host(node).running.delete(nginx);
    rig.run(15_000);
    const { snapshot, ...rest } = rig.status();
    const strays = [{
      resource: nginx,
      kind: "service",
      name: "port 80",
      process: "nginx",
    }] as const;
    const nodes = snapshot.nodes.map((node) => ({ ...node, strays }));
    const document = { ...rest, snapshot: { ...snapshot, nodes } };
    const warnings = statusWarningsOf(document);
    assertEquals(
      foldConditions(warnings, document).map(({ code }) => code),
      ["stray_resource", "stray_resource"],
    );
    assertNotMatch(warnings.map(({ text }) => text).join(), /works on no node/);
  }
});
