/** Tests a proxy whose check needs an application of the same group, and instances that start slowly. */
import "../../../support/pure.ts";
import { assert, assertEquals, assertLess, assertMatch } from "@std/assert";
import { asResourceId, type HealthCheckResult, type NodeName } from "../../../../src/model/mod.ts";
import { checkNodeCanTakeOver } from "../../../../src/views/status/http/health_endpoints.ts";
import { statusWarningsOf } from "../../../../src/views/status/mod.ts";
import { hb } from "../../cli/simulated_cluster.ts";
import { MINUTE, n1, n2, ServiceRig } from "./service_rig.ts";

const BAD_GATEWAY: HealthCheckResult = { verdict: "failed", cause: "status", detail: "status 502" };
const NOT_FOUND: HealthCheckResult = { ...BAD_GATEWAY, detail: "status 404", isClientError: true };
const MAINTENANCE: HealthCheckResult = { ...BAD_GATEWAY, detail: "status 503", isTemporary: true };
const REFUSED: HealthCheckResult = { verdict: "failed", cause: "refused", detail: "refused" };
const FAILBACK = ["auto_failback = true"];
const WARM_UP = 13_000;

const checkOn = (port: number): string =>
  `check = { http = "http://127.0.0.1:${port}/", interval = "500ms" }`;

interface Layout {
  readonly members?: string;
  readonly stateless?: boolean;
  readonly isShopSingle?: boolean;
  readonly checksShop?: boolean;
  /** The agent of the resource `nginx`. */
  readonly proxy?: string;
  readonly proxyCheck?: string;
  readonly cluster?: readonly string[];
  readonly more?: readonly string[];
}

/** shop listens `warmUp` after its start. Until then, nginx responds with 502. */
class Site extends ServiceRig {
  warmUp = WARM_UP;
  readonly #startedAt = new Map<NodeName, number>();

  constructor(layout: Layout) {
    const { members = "vip nginx shop", stateless = true, checksShop = true, more } = layout;
    const keys = (unit: string, isSingle = false) => [
      `agent = "ocf:heartbeat:${unit}"`,
      `stateless = ${stateless && !isSingle}`,
    ];
    super({
      nodes: 2,
      cluster: layout.cluster,
      groups: [`web: ${members} prefer n1`],
      resource: {
        vip: ['agent = "hb:vip"', 'params = { address = "10.0.0.100/24" }'],
        nginx: [...keys(layout.proxy ?? "nginx"), layout.proxyCheck ?? checkOn(80)],
        ...members.includes("shop") &&
          { shop: [...keys("Dummy", layout.isShopSingle), ...checksShop ? [checkOn(8000)] : []] },
      },
      more: ['[defaults.timeouts]\nstart = "110s"', ...more ?? []],
    });
    this.agent = (node, { action, resource }) => {
      if (action === "start" && resource.id === "shop") this.#startedAt.set(node, this.now);
      return null;
    };
    this.check = (node, id) => this.listens(node) ? null : id === "shop" ? REFUSED : BAD_GATEWAY;
  }

  listens(node: NodeName): boolean {
    return this.runsOn(node).includes("shop") &&
      this.now - (this.#startedAt.get(node) ?? 0) >= this.warmUp;
  }

  serves(): boolean {
    return this.nodesRunning("vip").some((node) => this.listens(node));
  }

  failures(): number {
    return this.status().snapshot.units.flatMap(({ resources }) => resources)
      .flatMap(({ on }) => on).reduce((sum, { failcount }) => sum + failcount, 0);
  }

  settle(): this {
    this.boot().during(WARM_UP + 5000);
    assertMatch(this.nagios(), /^CLUSTER OK/);
    return this;
  }
}

const UNKNOWN_PROXY: Layout = {
  proxy: "envoy",
  proxyCheck: 'check = { http = "http://[vip]/", interval = "500ms" }',
};

const LAYOUTS: readonly Layout[] = [
  ...["vip nginx shop", "vip shop nginx"].flatMap((members) =>
    [true, false].map((checksShop) => ({ members, checksShop }))
  ),
  UNKNOWN_PROXY,
  { ...UNKNOWN_PROXY, members: "vip shop nginx", checksShop: false },
];

Deno.test("in any order of stateless members, the address starts with its server", () => {
  for (const layout of LAYOUTS) {
    const site = new Site(layout).boot();
    site.until(() => site.runsOn(n1).includes("nginx"), WARM_UP);
    site.during(500);
    assertEquals(site.nodesRunning("vip"), [n1], JSON.stringify(layout));
    site.during(WARM_UP);
    assert(site.serves());
    assertEquals(site.failures(), 0);
  }
});

Deno.test("a single proxy lets a later member start, also in a failover", () => {
  for (const checksShop of [true, false]) {
    const site = new Site({ stateless: false, checksShop }).settle();
    site.cutPower(n1, "the test");
    assertLess(site.until(() => site.serves(), MINUTE) ?? Infinity, WARM_UP + 3000);
    assertEquals(site.during(MINUTE), []);
  }
});

Deno.test("an explicit order still waits for the check", () => {
  const site = new Site({ more: ['[[order]]\nfirst = "nginx"\nthen = "shop"'] });
  site.check = (_, id) => id === "nginx" ? REFUSED : null;
  assertEquals(site.boot().nodesRunning("shop"), []);
  site.check = () => null;
  site.during(2000);
  assertEquals(site.nodesRunning("shop"), [n1, n2]);
});

Deno.test("a stateless member waits for the check of an earlier one that is no proxy", async () => {
  for (
    const layout of [
      { proxy: "cache" },
      { proxy: "cache", proxyCheck: 'check = { tcp = "10.0.0.100:6000" }' },
      { ...UNKNOWN_PROXY, checksShop: false },
    ]
  ) {
    const site = new Site(layout);
    site.check = () => null;
    site.settle();
    await hb(site, n2, "standby n2");
    site.check = (node, id) => node === n2 && id === "nginx" ? REFUSED : null;
    await hb(site, n2, "online n2 --no-wait");
    site.during(8000);
    assertEquals(site.runsOn(n2), ["nginx"], JSON.stringify(layout));
    site.check = () => null;
    assertEquals(site.during(2000), ["start shop n2"]);
    assertEquals(site.failures(), 0);
  }
});

Deno.test("a standby's application does not wait for its proxy's check", async () => {
  for (const layout of LAYOUTS) {
    const site = new Site(layout).settle();
    await hb(site, n2, "standby n2");
    await hb(site, n2, "online n2 --no-wait");
    site.during(WARM_UP + 3000);
    assertMatch(site.nagios(), /^CLUSTER OK/, JSON.stringify(layout));
    assertEquals(site.failures(), 0);
  }
});

Deno.test("a restart of the application fails neither a request nor the proxy", async () => {
  for (const layout of LAYOUTS) {
    const site = new Site(layout).settle();
    assertMatch(await hb(site, n1, "restart shop --no-wait"), /^\[0\]/);
    let errors = 0;
    for (let step = 0; step < 500; step++) {
      site.run(100);
      if (site.nodesRunning("vip").length > 0 && !site.serves()) errors += 1;
      if (!site.names.some((node) => site.listens(node))) errors += 1;
    }
    assertEquals(site.actions.filter((one) => one.startsWith("start shop")).length, 2);
    assertEquals([errors, site.failures()], [0, 0], JSON.stringify(layout));
  }
});

Deno.test("a proxy that fails beside a settled application loses the address at once", () => {
  const site = new Site({ checksShop: false }).settle();
  const [active, standby] = site.runsOn(n1).includes("vip") ? [n1, n2] : [n2, n1];
  site.check = (node) => node === active ? BAD_GATEWAY : null;
  assertEquals(site.during(1500), [`stop vip ${active}`, `start vip ${standby}`]);
});

Deno.test("a standby is not ready until its instances have started, but sends no alert", async () => {
  const site = new Site({}).settle();
  await hb(site, n2, "standby n2");
  await hb(site, n2, "online n2 --no-wait");
  site.during(7000);
  assertMatch(site.nagios(), /^CLUSTER WARN: Failover at risk: .* is still starting on n2/);
  assertEquals(statusWarningsOf(site.status()).map(({ inProgress }) => inProgress), [true]);
  assert(checkNodeCanTakeOver(site.status(n2), null).some(({ problem }) => problem !== null));
  site.during(WARM_UP);
  assertMatch(site.nagios(), /^CLUSTER OK/);
});

Deno.test("hb online waits for the instances, and only warns if no node works", async () => {
  const site = new Site({}).settle();
  await hb(site, n2, "standby n2");
  assertMatch(await hb(site, n2, "online n2"), /^\[0\] n2 is online[^\n]* after 1\d[.\d]* s\s*$/);
  assert(site.listens(n2));
  await hb(site, n2, "standby n2");
  site.warmUp = Infinity;
  assertMatch(
    await hb(site, n2, "online n2 --timeout 5s"),
    /^\[0\] n2 is online[^]*Warning: not confirmed: nginx is still starting on n2 .*status 502/,
  );
});

Deno.test("after a cold start, a missing page keeps the address from clients only briefly", () => {
  const site = new Site({ members: "vip nginx" });
  site.check = () => NOT_FOUND;
  site.boot().during(4000);
  assertEquals(site.nodesRunning("vip"), [n1]);
  assertMatch(site.nagios(), /^CLUSTER (WARN|CRIT)/);
  assertEquals(site.during(3 * MINUTE), []);
  assertMatch(site.nagios(), /^CLUSTER CRIT/);
});

Deno.test("a server that responds with 404 while it starts has not failed", () => {
  const site = new Site({ members: "vip nginx" });
  site.check = () => NOT_FOUND;
  site.boot().during(40_000);
  site.check = () => null;
  site.during(2000);
  assertEquals(site.failures(), 0);
  assertMatch(site.nagios(), /^CLUSTER OK/);
});

Deno.test("the first start avoids the preferred node if only that node lacks the page", () => {
  const site = new Site({ members: "vip nginx" });
  site.host(n2).running.add(asResourceId("nginx"));
  site.check = (node) => node === n1 ? NOT_FOUND : null;
  site.boot().during(4000);
  assertEquals(site.nodesRunning("vip"), [n2]);
});

Deno.test("a server that fails its first check gets the address, but leaves the nodes unready", () => {
  const wrongText: HealthCheckResult = { ...BAD_GATEWAY, cause: "body" };
  for (const layout of [{ members: "vip nginx" }, { checksShop: false }]) {
    for (const answer of [MAINTENANCE, BAD_GATEWAY, wrongText, REFUSED]) {
      const site = new Site(layout);
      site.check = () => answer;
      site.boot().during(4000);
      assertEquals(site.nodesRunning("vip"), [n1], answer.detail);
      assertMatch(site.nagios(), answer === REFUSED ? /^CLUSTER CRIT/ : /still starting on n2/);
    }
  }
});

Deno.test("a maintenance page stays reachable during a rolling reboot", () => {
  const site = new Site({ members: "vip nginx", cluster: FAILBACK });
  site.check = () => null;
  site.settle().check = () => MAINTENANCE;
  site.during(8000);
  site.crash(n2);
  site.during(5000);
  site.start(n2);
  site.during(10_000);
  site.crash(n1);
  site.during(5000);
  assertEquals(site.nodesRunning("vip"), [n2]);
  site.start(n1);
  for (let step = 0; step < 100; step++) {
    site.run(200);
    const holders = site.nodesRunning("vip");
    assert(
      holders.length > 0 || site.until(() => site.nodesRunning("vip").length > 0, 500) !== null,
    );
  }
});

Deno.test("a failback waits while the proxy responds with 502", async () => {
  for (const layout of LAYOUTS) {
    const site = new Site({ ...layout, cluster: FAILBACK }).settle();
    await hb(site, n1, "standby n1");
    await hb(site, n1, "online n1 --no-wait");
    site.until(() => site.listens(n1) || !site.runsOn(n2).includes("vip"), MINUTE);
    assert(site.listens(n1), JSON.stringify(layout));
    site.during(5000);
    assertEquals(site.nodesRunning("vip"), [n1]);
  }
});

Deno.test("a server error releases neither an ordered service nor a single instance", () => {
  const layouts: readonly Layout[] = [
    { more: ['[[order]]\nfirst = "nginx"\nthen = "shop"'] },
    { proxy: "cache", isShopSingle: true },
  ];
  for (const layout of layouts) {
    for (const answer of [MAINTENANCE, BAD_GATEWAY]) {
      const site = new Site(layout);
      site.check = (_, id) => id === "nginx" ? answer : null;
      site.boot().during(20_000);
      assertEquals(site.nodesRunning("shop"), [], JSON.stringify(layout));
      site.check = () => null;
      site.during(2000);
      assertEquals(site.nodesRunning("shop"), layout.isShopSingle ? [n1] : [n1, n2]);
    }
  }
});

Deno.test("an order after the group waits for the check, unless only an address follows", async () => {
  const address = 'agent = "hb:vip"\nparams = { address = "10.0.0.101/24" }';
  for (const members of ["vip nginx", "vip nginx shop"]) {
    for (const keys of ['agent = "ocf:heartbeat:Dummy"', address]) {
      const more = [
        `[[resource]]\nname = "job"\n${keys}`,
        '[[order]]\nfirst = "web"\nthen = "job"',
      ];
      const site = new Site({ members, proxy: "frontend", more });
      site.check = () => null;
      await hb(site.settle(), n1, "stop web");
      site.check = (_, id) => id === "nginx" ? MAINTENANCE : null;
      await hb(site, n1, "start web --no-wait");
      site.during(20_000);
      assertEquals(site.nodesRunning("job").length, keys === address ? 1 : 0, `${members} ${keys}`);
      site.check = () => null;
      site.during(3000);
      assertEquals(site.nodesRunning("job").length, 1);
    }
  }
});

Deno.test("an error page delays a later stateless member and the address only briefly", async () => {
  for (const answer of [MAINTENANCE, BAD_GATEWAY]) {
    for (const members of ["vip nginx shop", "vip shop nginx"]) {
      const site = new Site({ members, proxy: "frontend" });
      site.check = () => null;
      await hb(site.settle(), n1, "stop web");
      site.check = () => answer;
      await hb(site, n1, "start web --no-wait");
      site.during(3000);
      assertEquals(site.runsOn(n1).length, 1, members);
      site.during(10_000);
      assertEquals(site.runsOn(n1).toSorted(), ["nginx", "shop", "vip"], members);
      assertMatch(site.nagios(), /still starting on n2/);
    }
  }
});

Deno.test("a missing page delays neither a later member nor the address", () => {
  const site = new Site({ proxy: "cache" });
  site.check = (_, id) => id === "nginx" ? NOT_FOUND : null;
  site.boot().during(8000);
  assertEquals([site.nodesRunning("shop"), site.nodesRunning("vip")], [[n1, n2], [n1]]);
});

Deno.test("hb move and hb restart wait for a server that answers with errors as it warms up", async () => {
  const site = new Site({ members: "vip nginx" });
  site.check = () => null;
  site.settle();
  const startedAt = new Map<string, number>();
  site.agent = (node, { action }) => {
    if (action === "start" && !startedAt.has(node)) startedAt.set(node, site.now);
    return null;
  };
  site.check = (node) =>
    site.now - (startedAt.get(node) ?? -Infinity) < 20_000 ? MAINTENANCE : null;
  await hb(site, n1, "standby n2");
  await hb(site, n1, "online n2 --no-wait");
  site.during(1000);
  assertMatch(await hb(site, n1, "move web n2"), /^\[0\] web now runs on n2/);
  startedAt.clear();
  assertMatch(await hb(site, n1, "restart nginx"), /^\[0\] nginx has restarted/);
});

Deno.test("an address with an error page leaves a node that has lost its carrier", () => {
  const site = new Site({ members: "vip nginx" });
  site.check = () => MAINTENANCE;
  site.boot().during(8000);
  const lost = { kind: "attribute", scope: "reboot", name: "cable-vip", value: "out" } as const;
  site.sendRequest(n1, { ...lost, node: n1 });
  site.during(1000);
  assertEquals(site.nodesRunning("vip"), [n2]);
});

Deno.test("an address stays on a node without a route, if the other is still starting", async () => {
  const site = new Site({ members: "vip nginx" });
  site.check = () => null;
  await hb(site.settle(), n1, "standby n2");
  site.check = (node) => node === n2 ? MAINTENANCE : null;
  const lost = { kind: "attribute", scope: "reboot", name: "route-vip", value: "out" } as const;
  site.sendRequest(n1, { ...lost, node: n1 });
  await hb(site, n1, "online n2 --no-wait");
  assertEquals(site.during(20_000).filter((action) => action.includes("vip")), []);
});

Deno.test("hb move takes an address with an error page to another node that answers", async () => {
  const site = new Site({ members: "vip nginx" });
  site.check = () => MAINTENANCE;
  site.boot().during(8000);
  await hb(site, n1, "move web n2 --no-wait");
  site.during(1000);
  assertEquals(site.nodesRunning("vip"), [n2]);
});
