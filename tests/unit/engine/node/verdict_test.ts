/** Tests that a command fails, and undoes its setting, if a service no longer works after it. */
import "../../../support/pure.ts";
import { assertEquals, assertLess, assertMatch, assertNotMatch } from "@std/assert";
import type { ClusterShape } from "../../../support/cluster_config.ts";
import { findLosses, workingIn } from "../../../../src/cli/control/verdict.ts";
import { hb } from "../../cli/simulated_cluster.ts";
import { exited } from "../executor/executor_rig.ts";
import { n1, n2, ServiceRig } from "./service_rig.ts";
import { ERROR, SitesRig } from "./sites_rig.ts";

const NGINX = [
  'agent = "ocf:heartbeat:nginx"',
  'check = { http = "http://127.0.0.1/", interval = "1s" }',
];

function single(shape: Partial<ClusterShape> = {}): ServiceRig {
  const web = { nodes: 2, groups: ["web: vip nginx prefer n1"], resource: { nginx: NGINX } };
  const rig = new ServiceRig({ ...web, ...shape });
  rig.readiness.enable();
  return rig.boot();
}

const failStart = (rig: ServiceRig, broken: string): void => {
  rig.agent = (node, { action, resource }) =>
    `${node} ${action} ${resource.id}` === broken ? exited(1, "no port") : null;
};

Deno.test("a ban whose successor cannot start is lifted", async () => {
  const rig = single();
  failStart(rig, "n2 start nginx");
  assertMatch(await hb(rig, n1, "ban web n1"), /^\[1\][^]*ban has been lifted.*web runs on n1/);
  assertEquals([rig.status().snapshot.bans ?? [], rig.nodesRunning("nginx")], [[], [n1]]);
});

Deno.test("a page that fails only on the moved address returns within seconds", async () => {
  for (const id of ["nginx", "vip2"]) {
    for (const line of ["standby n1", "ban UNIT n1", "move UNIT n2"]) {
      const rig = new SitesRig().settled();
      const [address, unit] = id === "nginx" ? ["vip", "web"] : ["vip2", "blog"];
      const [usual, start] = [rig.check, rig.now];
      rig.check = (node, one) =>
        node === n2 && one === id && rig.runsOn(n2).includes(address) ? ERROR : usual(node, one);
      const output = await hb(rig, n1, line.replace("UNIT", unit));
      assertMatch(output, /^\[1\][^]*500/, `${id}, ${line}: ${output}`);
      assertNotMatch(output, /runs on (null|n2)/);
      assertEquals(rig.nodesRunning(address), [n1], `${id}, ${line}: ${output}`);
      assertLess(rig.now - start, 12_000, `${id}, ${line}: ${output}`);
    }
  }
});

Deno.test("a slow start gets its own timeout, unless the command has one", async () => {
  for (
    const [option, result] of [
      ["", /^\[0\].*runs on n2/],
      [" --timeout 20s", /^\[1\].*remains/s],
    ] as const
  ) {
    const rig = single({
      resource: { nginx: [...NGINX, 'operation = [{ name = "start", timeout = "5m" }]'] },
    });
    const end = rig.now + 100_000;
    rig.check = (node) =>
      node === n2 && rig.now < end
        ? { verdict: "failed", cause: "refused", detail: "refused" }
        : null;
    assertMatch(await hb(rig, n1, `standby${option}`), result);
    assertEquals(rig.status().snapshot.nodes[0]!.standby, true);
  }
});

Deno.test("hb online awaits its failback, and fails if that leaves the service down", async () => {
  const shape = { cluster: ["auto_failback = true"] };
  const well = single(shape);
  await hb(well, n1, "standby");
  assertMatch(await hb(well, n1, "online"), /^\[0\]/);
  assertEquals(well.nodesRunning("nginx"), [n1]);
  const rig = single(shape);
  await hb(rig, n1, "standby");
  rig.check = (node) => node === n1 ? ERROR : null;
  assertMatch(await hb(rig, n1, "online"), /^\[0\]/);
  assertEquals(rig.nodesRunning("nginx"), [n2]);
  const down = single(shape);
  await hb(down, n1, "standby");
  down.agent = (_, { action, resource }) =>
    action === "start" && resource.id === "nginx" ? exited(1, "no port") : null;
  assertMatch(await hb(down, n1, "online"), /^\[1\][^]*web is not running/);
  assertEquals(down.status().snapshot.nodes[0]!.standby, true);
});

Deno.test("a start that displaces a working service is undone", async () => {
  const rig = single({
    groups: ["web: vip nginx prefer n1", "batch: job"],
    more: ['[[colocation]]\nresource = "web"\nwith = "batch"\nscore = "-INFINITY"'],
  });
  await hb(rig, n1, "stop batch");
  await hb(rig, n1, "standby n2");
  assertMatch(await hb(rig, n1, "start batch"), /^\[1\][^]*batch is stopped again.*web runs on n1/);
});

Deno.test("hb start fails for a running service whose check fails, which blocks no standby", async () => {
  const rig = new SitesRig().settled().make("shop", "wrong");
  rig.during(5000);
  assertMatch(await hb(rig, n1, "start shop"), /^\[1\].*already, but the health check/);
  assertMatch(await hb(rig, n1, "tool pcs resource enable shop"), /^\[0\]/);
  assertMatch(await hb(rig, n1, "standby"), /^\[0\]/);
});

Deno.test("an address's slow page, or the slow database beside it, undoes no move", async () => {
  const slow = new SitesRig().settled();
  slow.host(n2).duration = ({ attempt, resource }) => attempt && resource.id === "vip2" ? 4500 : 10;
  assertMatch(await hb(slow, n1, "move blog n2"), /^\[0\]/);
  const rig = single({
    groups: ["front: vip prefer n1", "back: db"],
    resource: { vip: ['agent = "hb:vip"', 'params = { address = "10.0.0.9/24" }', NGINX[1]!] },
    more: ['[[colocation]]\nresource = "back"\nwith = "front"'],
  });
  const end = rig.now + 8000;
  rig.check = (node) =>
    node === n2 && rig.now < end
      ? { verdict: "failed", cause: "refused", detail: "refused" }
      : null;
  assertMatch(await hb(rig, n1, "standby"), /^\[0\]/);
});

Deno.test("hb online fails if its failback's start does, and a refusal suggests hb stop", async () => {
  const rig = single({ cluster: ["auto_failback = true"] });
  await hb(rig, n1, "standby");
  failStart(rig, "n1 start nginx");
  assertMatch(await hb(rig, n1, "online"), /^\[1\] Node cannot serve.*no port/);
  assertEquals(rig.nodesRunning("nginx"), [n2]);
  const pinned = single({
    more: ['[[location]]\nresource = "web"\nnode = "n2"\nscore = "-INFINITY"'],
  });
  assertMatch(await hb(pinned, n1, "standby"), /^\[1\].*hb stop web/);
});

Deno.test("a standby fails if it breaks a service that stays on another node", async () => {
  const app = [
    'agent = "ocf:heartbeat:Dummy"',
    'check = { http = "http://127.0.0.1/", interval = "500ms" }',
  ];
  const rig = new ServiceRig({
    nodes: 2,
    groups: ["data: db prefer n1", "web: app prefer n2"],
    resource: { app },
    more: ['[[order]]\nfirst = "data"\nthen = "web"'],
  }).boot();
  rig.during(20_000);
  const denied = { verdict: "failed", cause: "status", detail: "HTTP status 500" } as const;
  rig.check = () => rig.runsOn(n1).includes("db") ? null : denied;
  assertMatch(await hb(rig, n1, "standby n1"), /^\[1\]/);
});

Deno.test("hb stop names what else would stop, and asks on a terminal", async () => {
  const rig = new ServiceRig({
    nodes: 2,
    groups: ["web: disk shop blog prefer n1", "jobs: mailer", "other: cache"],
    more: ['[[order]]\nfirst = "web"\nthen = "jobs"'],
  }).boot();
  const questions: string[] = [];
  const decline = { confirm: (question: string) => questions.push(question) < 0 };
  assertMatch(await hb(rig, n1, "stop shop", decline), /^\[1\] Nothing was changed/);
  assertEquals(rig.during(5000), []);
  assertMatch(await hb(rig, n1, "stop other", decline), /^\[0\] other is stopped[^;]*$/);
  assertMatch(await hb(rig, n1, "stop shop --yes", decline), /^\[0\].*also stopped: blog, mailer$/);
  assertEquals(questions, ["Stop shop, and with it blog, mailer?"]);
  assertEquals(["disk", "blog", "mailer"].map((id) => rig.nodesRunning(id)), [[n1], [], []]);
});

Deno.test("hb stop names a second site that uses the group's server", async () => {
  const rig = new SitesRig().settled();
  assertMatch(await hb(rig, n1, "stop web"), /also stopped: vip2, vip6/);
});

Deno.test("a service that waits for a fencing is lost only once the fencing has failed", () => {
  const before = single().status();
  const stateWith = (problem: string | null) => {
    const { units, fencing } = before.snapshot;
    const blocked = units.map((unit) => ({
      ...unit,
      blocked: "n1 must be fenced first",
      resources: unit.resources.map((one) => ({ ...one, on: [] })),
    }));
    const pending = [{ node: n1, action: "off", because: "it is silent", problem }] as const;
    const snapshot = { ...before.snapshot, units: blocked, fencing: { ...fencing, pending } };
    return findLosses(workingIn(before), { ...before, snapshot })[0]?.state;
  };
  assertEquals([stateWith(null), stateWith("no answer")], ["changing", "down"]);
});
