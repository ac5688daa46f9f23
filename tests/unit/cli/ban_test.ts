/** `hb ban`, `hb clear` and their crm_resource equivalents, on a simulated cluster. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import type { NodeName } from "../../../src/model/mod.ts";
import { bansInRuntimeSettings } from "../../../src/engine/settings/mod.ts";
import { nodes } from "../../support/cluster_config.ts";
import { Rig, WEB } from "../engine/node/rig.ts";
import { activeOn, engineOf, hb, submitRequest } from "./simulated_cluster.ts";

const [N1, N2, N3] = nodes(3) as [NodeName, NodeName, NodeName];
const FENCE_PEER = {
  kind: "ban",
  name: "db",
  id: "drbd-fence",
  nodes: [N2],
  except: true,
  promoted: true,
} as const;

const dcOf = (rig: Rig): NodeName => engineOf(rig, N1).snapshot(rig.now).coordinator!;
const web = (): Rig => Rig.settled({ nodes: 3, ...WEB });
const promoted = (rig: Rig): NodeName[] =>
  rig.names.filter((name) => rig.host(name).promoted.size > 0);

function database(): Rig {
  const more = ['[[clone]]\nname = "dbs"\nof = "db"\npromotable = true'];
  const rig = Rig.settled({
    nodes: 3,
    alone: ["db"],
    more,
    resource: { db: ['agent = "ocf:pacemaker:Stateful"'] },
  });
  rig.names.forEach((node, index) =>
    rig.sendRequest(node, {
      kind: "attribute",
      node,
      name: "master-db",
      value: `${9000 - 1000 * index}`,
      scope: "reboot",
    })
  );
  rig.run(1000);
  assertEquals(promoted(rig), [N1]);
  return rig;
}

Deno.test("a ban on a group or one of its members moves the group off the node until the ban is cleared", async () => {
  for (const name of ["web", "vip", "nginx"]) {
    const rig = web();
    assertMatch(
      await hb(rig, N3, `ban ${name}`),
      /^\[0\] \w+ is banned from n1 .*web now runs on n2/,
    );
    assertEquals(rig.runsOn(N2), ["vip", "nginx"]);
    for (const line of ["move web n1", "status", "tool crm_mon --output-as=html", "explain web"]) {
      assertStringIncludes(await hb(rig, N2, line), `hb clear ${name} n1`);
    }
    assertMatch(await hb(rig, N2, "clear web"), /^\[0\] cleared web/);
    await hb(rig, N2, "move web n1");
    assertEquals(activeOn(rig, "nginx"), [N1]);
  }
});

Deno.test("if a resource is banned from every node, it stays stopped until a ban expires, even across daemon restarts", async () => {
  const rig = web();
  await hb(rig, N1, "ban web n2");
  await hb(rig, N1, "tool crm_resource -B -r web -N n3 --lifetime PT10S");
  assertMatch(
    await hb(rig, N1, "ban web --for 1h --force"),
    /^\[0\].*No node left: web cannot run/,
  );
  rig.names.forEach((name) => rig.kill(name));
  rig.names.forEach((name) => rig.start(name));
  rig.run(4000);
  assertEquals(activeOn(rig, "vip"), []);
  assertStringIncludes(await hb(rig, N2, "status"), "No node left");
  rig.run(11_000);
  assertEquals(activeOn(rig, "nginx"), [N3]);
});

Deno.test("a ban on the promoted role only demotes a clone instance, but a ban without a role stops the instance", async () => {
  const rig = database();
  assertMatch(await hb(rig, N1, "ban dbs --promoted"), /^\[0\]/);
  assertEquals([promoted(rig), activeOn(rig, "db")], [[N2], [N1, N2, N3]]);
  assertStringIncludes(
    JSON.stringify(rig.reports(dcOf(rig)).filter(({ kind }) => kind === "action")),
    "hb clear dbs n1",
  );
  assertStringIncludes(await hb(rig, N1, "explain dbs"), "hb clear dbs n1");
  assertEquals(await hb(rig, N3, "tool crm_resource -B -r db:0 -N n3 -Q"), "[0] ");
  assertEquals(await hb(rig, N3, "tool crm_resource -U -r db --master"), "[0] ");
  rig.run(1000);
  assertEquals(activeOn(rig, "db"), [N1, N2]);
  assertMatch(
    await hb(rig, N1, "tool crm_mon -1 -L"),
    /Constraints:\n {2}\* cli-ban-dbs-on-n3\tprevents dbs from running on n3$/,
  );
  assertStringIncludes(
    await hb(rig, N1, "tool crm_mon -X"),
    '<ban id="cli-ban-dbs-on-n3" resource="dbs" node="n3"',
  );
});

Deno.test("a ban with a custom ID stays in effect after hb clear, and is removed by hb clear --id", async () => {
  const rig = database();
  assertEquals(submitRequest(rig, N2, FENCE_PEER), null);
  assertEquals(
    bansInRuntimeSettings(rig.host(N2).disk.saved?.settings ?? {}, rig.config).length,
    1,
  );
  assertEquals(engineOf(rig, dcOf(rig)).lastPlan?.input.bans?.length, 1);
  assertStringIncludes(
    await hb(rig, N1, "tool cibadmin -Q"),
    'attribute="#uname" operation="ne" value="n2"',
  );
  assertMatch(await hb(rig, N1, "clear dbs"), /a ban remains.*hb clear dbs --id drbd-fence/);
  await hb(rig, N1, "standby n2 --no-wait --force");
  rig.run(1000);
  assertEquals(promoted(rig), []);
  await hb(rig, N1, "clear dbs --id drbd-fence");
  rig.run(1000);
  assertEquals(promoted(rig).length, 1);
  for (const name of [N2, N3]) rig.host(name).disk.writeError = "disk full";
  assertMatch(
    submitRequest(rig, N2, FENCE_PEER) ?? "",
    /has not saved it.*n2: disk full; n3: disk full/,
  );
});

Deno.test("hb ban and crm_resource reject invalid arguments and create no ban", async () => {
  const rig = web();
  for (
    const [line, expected] of [
      ["ban wbe n1", /^\[1\].*no resource/],
      ["ban web n9", /^\[1\].*no node n9/],
      ["ban web --promoted", /^\[1\].*not a promotable clone/],
      ["ban web --for soon", /^\[64\]/],
      ["clear web --id none", /^\[1\].*no ban with the ID/],
      ["tool crm_resource -B -r web --lifetime soon", /^\[64\]/],
      ["tool crm_resource -B -r none", /^\[105\]/],
    ] as const
  ) assertMatch(await hb(rig, N1, line), expected);
  assertEquals(engineOf(rig, N1).snapshot(rig.now).bans, undefined);
});
