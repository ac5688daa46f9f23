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
  assertMatch(await hb(rig, n1, "ban web n1"), /^\[1\][^]*ban has been lifted\nweb runs on n1/);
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
  assertMatch(await hb(rig, n1, "start batch"), /^\[1\][^]*batch is stopped again\nweb runs on n1/);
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

Deno.test("hb stop does not name an address that outlives its application", async () => {
  const rig = new SitesRig().settled();
  assertMatch(await hb(rig, n1, "stop shop", { confirm: () => false }), /^\[0\] shop is stopped/);
  rig.during(5000);
  assertEquals(rig.nodesRunning("vip"), [n1]);
});

/** Makes an operation, such as `stop app`, take that long on every node. */
function delay(rig: ServiceRig, operation: string, millis: number): ServiceRig {
  for (const host of rig.names.map((name) => rig.host(name))) {
    const usual = host.duration.bind(host);
    host.duration = (one) => `${one.action} ${one.resource.id}` === operation ? millis : usual(one);
  }
  return rig;
}

const SLOW = {
  groups: ["web: vip app prefer n1"],
  resource: {
    app: ['agent = "ocf:heartbeat:tomcat"', 'operation = [{ name = "stop", timeout = "120s" }]'],
  },
};
const MOVES = ["standby n1", "ban web n1", "move web n2"];
const FAILBACK = { cluster: ["auto_failback = true"] };

Deno.test("a slow stop gets its own timeout", async () => {
  for (const line of MOVES) {
    const rig = delay(single(SLOW), "stop app", 70_000);
    assertMatch(await hb(rig, n1, line), /^\[0\].*runs on n2/);
  }
});

Deno.test("a --timeout that expires at any moment of a sound move undoes nothing", async () => {
  for (const line of [...MOVES, "online n1"]) {
    for (let timeout = 150; timeout <= 500; timeout += 50) {
      const isFailback = line === "online n1";
      const rig = single(isFailback ? FAILBACK : {});
      if (isFailback) await hb(rig, n1, "standby n1");
      delay(rig, "stop nginx", 210).actions.length = 0;
      const output = await hb(rig, n1, `${line} --timeout ${timeout}ms`);
      rig.run(3000);
      assertNotMatch(output, /undone|lifted|has ended|standby again/);
      const starts = rig.actions.filter((one) => one.startsWith("start nginx"));
      assertEquals(starts, [`start nginx ${isFailback ? n1 : n2}`], output);
    }
  }
});

Deno.test("a stop that hangs, or whose node dies, does not prolong the wait for ever", async () => {
  for (const dies of [false, true]) {
    const rig = delay(single(SLOW), "stop app", 120_000);
    rig.agent = (_, { action }) => action === "stop" ? exited(1, "stuck") : null;
    const start = rig.now;
    const pause = (length: number): Promise<void> => {
      if (dies && rig.now - start > 2000 && rig.daemons.has(n1)) rig.crash(n1);
      assertLess(rig.now - start, 200_000);
      return Promise.resolve(void rig.run(length));
    };
    assertMatch(await hb(rig, n2, "standby n1", { pause }), dies ? /^\[[01]\]/ : /^\[1\]/);
  }
});

Deno.test("a service that is down is restored at the --timeout, while another still stops", async () => {
  const groups = [...SLOW.groups, "batch: job prefer n1"];
  const rig = delay(single({ ...SLOW, groups }), "stop app", 30_000);
  failStart(rig, "n2 start job");
  const output = await hb(rig, n1, "standby --timeout 10s");
  assertMatch(output, /^\[1\] The standby of n1 has ended/);
  assertNotMatch(output, /remains in effect/);
  assertEquals(rig.nodesRunning("job"), [n1]);
});

const INDEPENDENT = {
  groups: [...SLOW.groups, "batch: job prefer n2"],
  resource: { ...SLOW.resource, job: NGINX },
};

function breakEverywhere(rig: ServiceRig, id: string): void {
  rig.agent = (_, { action, resource }) =>
    resource.id === id && action !== "stop" ? exited(1, "broken") : null;
}

Deno.test("an unrelated failure fails a command, but does not undo it", async () => {
  const cases = [
    ["stop web", "start web", n1],
    ["standby n1", "online n1", n1],
    ["", "ban web n1", n2],
    ["", "move web n2", n2],
  ] as const;
  for (const [first, line, node] of cases) {
    const rig = single({ ...INDEPENDENT, ...FAILBACK });
    if (first !== "") await hb(rig, n1, first);
    breakEverywhere(delay(rig, "start app", 14_000), "job");
    const output = await hb(rig, n1, line);
    assertMatch(output, /^\[1\] Cannot [^\n]*batch is not running/);
    assertNotMatch(output, /Cannot restore/);
    assertEquals(rig.during(20_000).filter((one) => one.includes("app")), [], line);
    assertEquals(rig.nodesRunning("app"), [node], line);
  }
});

Deno.test("an unrelated failure does not hide the loss that a ban causes", async () => {
  const rig = delay(single(INDEPENDENT), "start app", 14_000);
  rig.agent = (node, { action, resource: { id } }) =>
    action !== "stop" && (id === "job" || (id === "app" && node === n2)) ? exited(1, "no") : null;
  assertMatch(await hb(rig, n1, "ban web n1"), /^\[1\] The ban has been lifted\nweb runs on n1/);
});

Deno.test("an undo is reported even if the service does not return", async () => {
  const rig = single();
  rig.agent = (_, { action }) => action === "start" ? exited(1, "no port") : null;
  const output = await hb(rig, n1, "standby");
  assertMatch(output, /^\[1\] The standby of n1 has ended; do not reboot n1[^]*Cannot restore web/);
  assertNotMatch(output, /remains in effect/);
});

Deno.test("a standby ends if a service needs its node without a constraint", async () => {
  const rig = delay(single(INDEPENDENT), "start app", 5000);
  rig.check = () => rig.runsOn(n1).includes("app") ? null : ERROR;
  assertMatch(await hb(rig, n1, "standby --timeout 10s"), /^\[1\] The standby of n1 has ended/);
});

Deno.test("a failure elsewhere during a drain does not end the standby", async () => {
  const rig = new ServiceRig({
    nodes: 2,
    groups: ["web: vip nginx prefer n1", "batch: job prefer n2"],
    resource: {
      vip: ['agent = "hb:vip"', 'params = { address = "10.0.0.9/24", drain = "20s" }'],
      nginx: [...NGINX, "stateless = true"],
      job: NGINX,
    },
  }).boot();
  const drain = (value: string | null): void =>
    void rig.sendRequest(n1, {
      kind: "attribute",
      node: n1,
      scope: "reboot",
      name: "drain-vip",
      value,
    });
  const steps = [
    [150, () => drain("3 closed 10.0.0.1")],
    [2000, () => breakEverywhere(rig, "job")],
    [15_000, () => drain(null)],
  ] as const;
  const start = delay(rig, "stop vip", 300).now;
  const pause = (length: number): Promise<void> => {
    const passed = rig.now - start;
    for (const [at, step] of steps) if (passed <= at && at < passed + length) step();
    return Promise.resolve(void rig.run(length));
  };
  assertMatch(await hb(rig, n1, "standby", { pause }), /^\[1\] Draining[^]*batch is not running/);
  assertEquals(rig.status().snapshot.nodes[0]!.standby, true);
});
