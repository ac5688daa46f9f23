/**
 * Tests the cibadmin and crmadmin commands that DRBD's scripts run, against a simulated cluster.
 */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import type { NodeName } from "../../../src/model/mod.ts";
import { nodes } from "../../support/cluster_config.ts";
import { Rig, WEB } from "../engine/node/rig.ts";
import { engineOf, hb, isolateNode } from "./simulated_cluster.ts";

const [N1, N2, N3] = nodes(3) as [NodeName, NodeName, NodeName];
const cluster = (): Rig => Rig.settled({ nodes: 3, ...WEB });

const onlyOn = (...names: string[]): string =>
  '<rsc_location rsc="web" id="fence"><rule score="-INFINITY">' +
  names.map((name) => `<expression attribute="#uname" operation="ne" value="${name}"/>`).join("") +
  "</rule></rsc_location>";

const change = (operation: string, xml: string): string =>
  `<change operation="${operation}" path="/cib/configuration/constraints">${xml}</change>`;

/**
 * Runs `cibadmin` with the XML. Spaces in the XML become tabs, because the test function `hb`
 * splits its command line at spaces.
 */
const cibadmin = (rig: Rig, node: NodeName, options: string, xml: string): Promise<string> =>
  hb(rig, node, `tool cibadmin ${options} -X ${xml.replaceAll(" ", "\t")}`);

const allowed = (rig: Rig): readonly string[] | undefined =>
  engineOf(rig, N3).snapshot(rig.now).bans?.[0]?.nodes;

Deno.test("cibadmin refuses to create a ban that already exists, or to patch a ban that has since changed", async () => {
  const rig = cluster();
  const original = onlyOn(N1, N2, "backup.example.com");
  const patch = (node: NodeName) =>
    `<diff>${change("delete", original)}${change("create", onlyOn(node))}</diff>`;
  assertEquals(await cibadmin(rig, N1, "-C", original), "[0] ");
  assertMatch(await cibadmin(rig, N1, "-C", original), /^\[108\]/);
  assertMatch(
    await cibadmin(rig, N3, "-P", `<diff>${change("create", onlyOn(N3))}</diff>`),
    /^\[103\]/,
  );
  assertEquals(await cibadmin(rig, N2, "-P", patch(N2)), "[0] ");
  assertMatch(await cibadmin(rig, N1, "-P", patch(N1)), /^\[103\]/);
  assertEquals(allowed(rig), [N2]);
  for (const node of [N3, N1]) {
    assertEquals(await cibadmin(rig, node, "-D", '<rsc_location id="fence"/>'), "[0] ");
    assertEquals(allowed(rig), undefined);
  }
});

Deno.test("if the DC is unreachable, cibadmin retries until a new DC is elected or its timeout expires", async () => {
  const rig = cluster();
  const dc = engineOf(rig, N2).snapshot(rig.now).coordinator!;
  const member = dc === N2 ? N3 : N2;
  isolateNode(rig, dc);
  assertEquals(await cibadmin(rig, member, "-C", onlyOn(member)), "[0] ");
  assertMatch(await cibadmin(rig, dc, "-C -t 2", onlyOn(dc)), /^\[124\].*no quorum/);
  assertMatch(await hb(rig, dc, "tool cibadmin -Q -t 1"), /^\[124\].*no DC/);
  rig.network.heal();
  assertMatch(await cibadmin(rig, dc, "-C", onlyOn(dc)), /^\[108\].*Another request/);
  assertEquals(allowed(rig), [member]);
});

Deno.test("for an unreachable node, crmadmin -S times out, and the CIB shows expected=down only after fencing", async () => {
  const rig = cluster();
  assertMatch(await hb(rig, N2, "tool crmadmin -t 3600ms -S n3"), /^\[0\].*: ok$/);
  isolateNode(rig, N3);
  rig.run(20);
  assertMatch(await hb(rig, N2, "tool crmadmin -t 200ms -S n3"), /^\[124\]/);
  rig.run(5000);
  assertMatch(await hb(rig, N2, "tool cibadmin -Q"), /"n3" in_ccm="false".*expected="member"/);
  assertMatch(await hb(rig, N2, "fence confirm n3 --yes"), /^\[0\]/);
  rig.run(1000);
  assertMatch(await hb(rig, N2, "tool cibadmin -Q"), /"n3" in_ccm="false".*expected="down"/);
});

Deno.test("cibadmin immediately refuses XML that is not a valid ban", async () => {
  const rig = cluster();
  const start = rig.now;
  for (
    const [options, xml, expected] of [
      ["-C", "<rsc_location", /^\[65\].*line 1:/],
      ["-C", onlyOn(), /^\[3\]/],
      ["-C", onlyOn("n9"), /^\[1\].*no node n9/],
      ["-C", onlyOn(N1, "a b"), /^\[1\].*no node a b/],
      ["-C", onlyOn(N1).replace("web", "none"), /^\[1\].*no resource/],
      ["-C", onlyOn(N1).replace("#uname", "site"), /^\[3\]/],
      ["-C", onlyOn(N1).replace("-INFINITY", "-5"), /^\[3\]/],
      ["-C", onlyOn(N1, N2).replace("<rule", '<rule boolean-op="or"'), /^\[3\]/],
      ["-C -t soon", onlyOn(N1), /^\[64\]/],
      ["-R", onlyOn(N1), /^\[105\]/],
      ["-P", "<diff/>", /^\[3\]/],
      ["-D", '<primitive id="vip"/>', /^\[3\]/],
    ] as const
  ) assertMatch(await cibadmin(rig, N3, options, xml), expected, xml);
  assertEquals([allowed(rig), rig.now - start < 1000], [undefined, true]);
});

Deno.test("the XPath query of DRBD's drbd-attr agent finds node attributes by the ID from crm_node -i", async () => {
  const rig = cluster();
  for (const node of [N1, N2]) await hb(rig, node, `tool attrd_updater -n drbd:event-${node} -U 1`);
  const id = (await hb(rig, N2, "tool crm_node -i")).slice("[0] ".length);
  const path = `/cib/status/node_state[@id='${id}']/transient_attributes/instance_attributes/` +
    "nvpair[starts-with(@name,'drbd:event-')]";
  assertStringIncludes(
    await hb(rig, N2, `tool cibadmin -Q --xpath ${path}`),
    '[0] <nvpair id="status-n2-drbd:event-n2"',
  );
});
