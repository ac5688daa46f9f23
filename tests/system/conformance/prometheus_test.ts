/**
 * Tests config/prometheus-alerts.yml on metrics of the real engine. Unless a test states otherwise,
 * Prometheus also scrapes a healthy cluster with the same node and resource names.
 */
import { assert, assertEquals } from "@std/assert";
import {
  asNodeName,
  asResourceId,
  asUnitName,
  CONDITIONS,
  type Millis,
} from "../../../src/model/mod.ts";
import { clusterConfig, type ClusterShape } from "../../support/cluster_config.ts";
import {
  assertAlerts,
  type Expected,
  HAS_PROMTOOL,
  MINUTE,
  RULES,
  ScrapedCluster,
  type Target,
} from "./prometheus.ts";

const [n1, n2, n3] = [asNodeName("n1"), asNodeName("n2"), asNodeName("n3")];
const nginx = asResourceId("nginx");

function start(name: string, shape: Partial<ClusterShape> = {}, interval?: Millis): ScrapedCluster {
  const config = clusterConfig({
    nodes: 2,
    groups: ["web: vip nginx prefer n1"],
    resource: {
      nginx: [
        'agent = "ocf:heartbeat:Dummy"',
        'check = { http = "http://127.0.0.1/", interval = "5s" }',
      ],
    },
    ...shape,
  });
  // Slow timers keep the simulation of many minutes cheap.
  const timers = { keepalive: 2000, warntime: 6000, deadtime: 12_000, initdead: 24_000 };
  return new ScrapedCluster({ ...config, ...timers, name }, interval);
}

const neighbours = new Map<string, ScrapedCluster>();

/** A cluster that is healthy for longer than any test lasts. */
function healthy(name: string): Target {
  if (!neighbours.has(name)) {
    neighbours.set(name, start(name));
    neighbours.get(name)!.run(20 * MINUTE);
  }
  return { site: "b", scraped: neighbours.get(name)! };
}

const assertBeside = (neighbour: string, scraped: ScrapedCluster, expected: Expected) =>
  assertAlerts([{ site: "a", scraped }, healthy(neighbour)], expected);

const test = (name: string, fn: () => Promise<void>): void =>
  Deno.test({
    name: HAS_PROMTOOL ? name : `${name} (there is no promtool)`,
    ignore: !HAS_PROMTOOL,
    fn,
  });

const hostsRunning = ({ cluster }: ScrapedCluster, id: string): readonly string[] =>
  cluster.names.filter((name) => cluster.host(name).running.has(asResourceId(id)));

function standbyAll(shop: ScrapedCluster): void {
  for (const node of shop.cluster.names) shop.request({ kind: "standby", node, on: true });
}

const NOT_SERVED = [
  'HbBlocked{cluster="shop",unit="web"}',
  'HbNotServed{cluster="shop",resource="vip"}',
  'HbNotServed{cluster="shop",resource="nginx"}',
];
const NOT_ANSWERING = ['HbNotAnswering{instance="a-n1"}', 'HbNotAnswering{instance="a-n2"}'];

test("a resource that runs nowhere pages, also if the clusters have one name", async () => {
  const shop = start("shop");
  standbyAll(shop);
  shop.run(3 * MINUTE);
  for (const neighbour of ["blog", "shop"]) {
    await assertBeside(neighbour, shop, { pages: NOT_SERVED });
  }
});

test("a health check that passes nowhere pages until it passes", async () => {
  const shop = start("shop");
  shop.run(MINUTE);
  const repairs = shop.cluster.names.map((name) =>
    shop.cluster.host(name).faults.add({
      kind: "backendDown",
      resource: nginx,
      nodes: [name],
      for: Infinity,
    })
  );
  shop.run(12 * MINUTE);
  const pages = ['HbHealthCheckPassesNowhere{cluster="shop",resource="nginx"}'];
  for (const neighbour of ["blog", "shop"]) await assertBeside(neighbour, shop, { pages });
  for (const repair of repairs) repair();
  shop.run(MINUTE);
  await assertBeside("blog", shop, { pages: [], everPaged: pages });
});

test("a health check that passes after a failover does not page", async () => {
  const shop = start("shop");
  shop.run(MINUTE);
  shop.cluster.host(n1).faults.add({
    kind: "backendDown",
    resource: nginx,
    nodes: [n1],
    for: Infinity,
  });
  shop.run(6 * MINUTE);
  assertEquals(hostsRunning(shop, "nginx"), [n2]);
  await assertBeside("blog", shop, { pages: [] });
});

test("a promotable clone pages only while it is promoted nowhere", async () => {
  const shop = start("shop", {
    alone: ["db"],
    more: ['[[clone]]\nname = "dbs"\nof = "db"\npromotable = true'],
  });
  const score = (value: string): void =>
    shop.request({ kind: "attribute", node: n1, name: "master-db", value, scope: "reboot" });
  shop.run(3 * MINUTE);
  assertEquals(hostsRunning(shop, "db"), [n1, n2]);
  const pages = ['HbNotServed{cluster="shop",resource="db"}'];
  await assertBeside("blog", shop, { pages });
  score("10");
  shop.run(MINUTE);
  await assertBeside("blog", shop, { pages: [], everPaged: pages });
});

test("a dead cluster pages within three minutes, also if the clusters have one name", async () => {
  const shop = start("shop");
  shop.run(MINUTE);
  for (const name of shop.cluster.names) shop.cluster.crash(name);
  shop.run(3 * MINUTE);
  await assertBeside("blog", shop, { pages: ['HbClusterDown{cluster="shop"}', ...NOT_ANSWERING] });
  await assertBeside("shop", shop, { pages: NOT_ANSWERING });
});

test("a dead cluster still pages days after its last scrape", async () => {
  const hour = 60 * MINUTE;
  const shop = start("shop", {}, hour);
  shop.cluster.onHost(
    n1,
    1000,
    () => shop.cluster.names.forEach((name) => shop.cluster.crash(name)),
  );
  shop.run(72 * hour);
  await assertAlerts([{ site: "a", scraped: shop }], {
    pages: ['HbClusterDown{cluster="shop"}', ...NOT_ANSWERING],
  });
});

test("a dead node causes a warning, and pages after 15 minutes", async () => {
  const shop = start("shop");
  shop.run(MINUTE);
  shop.cluster.crash(n1);
  shop.run(14 * MINUTE);
  const alerts = { HbNodeDown: ['HbNodeDown{cluster="shop",node="n1"}'] };
  for (const neighbour of ["blog", "shop"]) {
    await assertBeside(neighbour, shop, { pages: [], alerts });
  }
  shop.run(2 * MINUTE);
  await assertBeside("blog", shop, { pages: ['HbNotAnswering{instance="a-n1"}'], alerts });
});

test("a node without quorum does not report the majority's resources as down", async () => {
  const shop = start("shop", { nodes: 3 });
  for (const peer of [n1, n2]) {
    shop.cluster.network.cut(peer, n3);
    shop.cluster.network.cut(n3, peer);
  }
  shop.run(7 * MINUTE);
  await assertBeside("blog", shop, {
    pages: ['HbNoQuorum{instance="a-n3"}'],
    alerts: { HbNodeDown: ['HbNodeDown{cluster="shop",node="n3"}'] },
  });
});

test("a cluster without quorum reports its resources as down", async () => {
  const shop = start("shop", { nodes: 3 });
  shop.run(MINUTE);
  for (const name of [n2, n3]) shop.cluster.crash(name);
  shop.run(4 * MINUTE);
  await assertBeside("blog", shop, { pages: ['HbNoQuorum{instance="a-n1"}', ...NOT_SERVED] });
});

for (const nodes of [2, 3]) {
  test(`a planned move and a slow rolling reboot of ${nodes} nodes do not page`, async () => {
    const shop = start("shop", { nodes });
    shop.request({ kind: "move", unit: asUnitName("web"), to: n2 });
    shop.run(MINUTE);
    assertEquals(hostsRunning(shop, "nginx"), [n2]);
    for (const name of shop.cluster.names) {
      shop.deliver(name, { kind: "leave" });
      shop.run(MINUTE);
      assert(!shop.cluster.daemons.has(name));
      shop.cluster.crash(name);
      shop.run(4 * MINUTE);
      shop.cluster.start(name);
      shop.run(MINUTE);
    }
    await assertBeside("blog", shop, { pages: [] });
  });
}

for (const name of ["web", "vip", "nginx"]) {
  test(`hb stop ${name} does not page, although it stops nginx`, async () => {
    const shop = start("shop");
    shop.run(MINUTE);
    shop.request({ kind: "target", name, role: "stopped" });
    shop.run(7 * MINUTE);
    assertEquals(hostsRunning(shop, "nginx"), []);
    await assertAlerts([{ site: "a", scraped: shop }], { pages: [] });
  });
}

test("a service that is stopped in maintenance mode does not page", async () => {
  const shop = start("shop");
  shop.request({ kind: "maintenance", on: true, node: null });
  shop.run(MINUTE);
  shop.cluster.host(n1).running.delete(nginx);
  shop.run(4 * MINUTE);
  // The probes after a reboot find the resources stopped.
  shop.cluster.reset(n1, "an administrator");
  shop.run(4 * MINUTE);
  assertEquals(hostsRunning(shop, "vip"), []);
  await assertBeside("blog", shop, { pages: [] });
});

test("a disabled resource hides no outage, in its own cluster or in another", async () => {
  const [shop, blog] = [start("shop", { alone: ["old"] }), start("blog")];
  shop.request({ kind: "target", name: "old", role: "stopped" });
  blog.request({ kind: "target", name: "web", role: "stopped" });
  for (const name of shop.cluster.names) {
    shop.cluster.host(name).faults.add({
      kind: "startsFail",
      resource: nginx,
      nodes: [name],
      for: Infinity,
      status: 1,
    });
  }
  shop.cluster.host(n1).running.delete(nginx);
  for (const each of [shop, blog]) each.run(4 * MINUTE);
  const pages = [
    'HbNotServed{cluster="shop",resource="nginx"}',
    'HbBlocked{cluster="shop",unit="web"}',
  ];
  await assertAlerts([{ site: "a", scraped: shop }, { site: "b", scraped: blog }], { pages });
});

test("clusters with one name cause a warning, until a target label separates them", async () => {
  const twin = healthy("shop");
  const targets = [{ ...twin, site: "a" }, twin];
  await assertAlerts(targets, {
    pages: [],
    alerts: { HbClusterNameShared: ['HbClusterNameShared{cluster="shop"}'] },
  });
  await assertAlerts(targets.map((target) => ({ ...target, cluster: target.site })), {
    pages: [],
    alerts: { ".*": [] },
  });
});

test("a target label names the cluster in its alerts", async () => {
  const shop = start("shop");
  standbyAll(shop);
  shop.run(3 * MINUTE);
  await assertAlerts([{ site: "a", scraped: shop, cluster: "east" }, healthy("shop")], {
    pages: NOT_SERVED.map((alert) => alert.replace("shop", "east")),
  });
});

test("a critical condition without a rule of its own pages with its code", async () => {
  const shop = start("shop");
  shop.cluster.host(n1).agentFaults.set("stop nginx", "fails");
  shop.request({ kind: "move", unit: asUnitName("web"), to: n2 });
  shop.run(4 * MINUTE);
  await assertBeside("blog", shop, {
    pages: [
      'HbCriticalCondition{cluster="shop",code="stop_failed",node="n1",resource="nginx"}',
      'HbBlocked{cluster="shop",unit="web"}',
      'HbNotServed{cluster="shop",resource="nginx"}',
    ],
  });
});

test("a warning without a rule of its own raises an alert with its code", async () => {
  const shop = start("shop");
  shop.cluster.host(n2).disk.writeError = "no space left on device";
  shop.request({ kind: "move", unit: asUnitName("web"), to: n2 });
  shop.run(17 * MINUTE);
  await assertBeside("blog", shop, {
    pages: [],
    alerts: {
      HbWarningCondition: ['HbWarningCondition{cluster="shop",code="state_not_saved",node="n2"}'],
    },
  });
});

Deno.test("the rules name only existing conditions", async () => {
  const rules = await Deno.readTextFile(RULES);
  const codes = [...rules.matchAll(/\bcode(?:=|!~)"(.*?)"/g)].flatMap(([, list]) =>
    list!.split("|")
  );
  assert(codes.includes("not_running"));
  assertEquals(codes.filter((code) => !(code in CONDITIONS)), []);
});
