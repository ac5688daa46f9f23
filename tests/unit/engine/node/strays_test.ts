/**
 * Tests the detection of services that run outside hb's control. The tests run hb's real cluster
 * logic, but fake the list of services and addresses found on each host.
 */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import {
  asNodeName,
  asResourceId,
  type NodeName,
  type StrayResource,
} from "../../../../src/model/mod.ts";
import { alertForEvent } from "../../../../src/views/status/events/alert.ts";
import { renderMetrics } from "../../../../src/views/status/metrics/metrics.ts";
import { nagiosResultOf } from "../../../../src/views/status/text/nagios.ts";
import { n1, n2, statusDocumentOf, web } from "../../views/status/documents.ts";
import { Rig, WEB } from "./rig.ts";

const nginx = asResourceId("nginx");
const UNIT: StrayResource = { resource: nginx, kind: "unit", name: "nginx.service" };
const SOCKET: StrayResource = { resource: nginx, kind: "trigger", name: "nginx.socket" };
const ENABLED: StrayResource = { ...UNIT, kind: "enabled" };
const ADDRESS: StrayResource = {
  resource: asResourceId("vip"),
  kind: "address",
  name: "10.0.0.9/24",
  interface: "eth0",
};

const SERVICE: StrayResource = {
  resource: nginx,
  kind: "service",
  name: "port 80",
  process: "docker-proxy in docker.service",
};

const pair = (): Rig => Rig.settled({ nodes: 2, ...WEB });
const statusOn = (rig: Rig, name: NodeName) =>
  statusDocumentOf(rig.daemons.get(name)!.node.snapshot(rig.now));
const logged = (rig: Rig, name: NodeName): readonly string[] =>
  rig.reports(name).map(({ kind }) => kind).filter((kind) => kind.startsWith("stray"));

function scan(rig: Rig, name: NodeName, findings: readonly StrayResource[], times = 2): void {
  for (let round = 0; round < times; round += 1) {
    rig.sendInput(name, { kind: "hostScanned", findings });
    rig.run(100);
  }
}

Deno.test("if the standby has a stray service or virtual IP, all nodes warn until the stray is gone, but hb stops nothing", () => {
  const cases = [
    [UNIT, "systemctl stop nginx.service"],
    [SOCKET, "systemctl stop nginx.socket"],
    [ENABLED, "systemctl disable nginx.service"],
    [ADDRESS, "ip address del 10.0.0.9/24 dev eth0"],
  ] as const;
  for (const [stray, command] of cases) {
    const rig = pair();
    scan(rig, n2, [stray], 4);
    for (const name of [n1, n2]) {
      const { code, line } = nagiosResultOf(statusOn(rig, name));
      assertEquals(code, 1);
      assertStringIncludes(line, `Run on n2: ${command}`);
      assertMatch(renderMetrics(statusOn(rig, name)), /^hb_resource_stray\{.*node="n2".*\} 1$/m);
    }
    scan(rig, n2, [], 1);
    for (const name of [n1, n2]) {
      assertEquals(nagiosResultOf(statusOn(rig, name)).code, 0);
      assertEquals(logged(rig, name), ["strayFound", "strayCleared"]);
    }
    const alerts = [n1, n2].flatMap((name) =>
      rig.reports(name).flatMap((event) => alertForEvent(event, statusOn(rig, name).snapshot) ?? [])
    );
    assertEquals(alerts.map(({ facts }) => `${facts["node"]} ${facts["rc"]}`), ["n2 1", "n2 0"]);
    assertEquals(rig.runsOn(n1), ["vip", "nginx"]);
  }
});

Deno.test("all nodes warn of a copy that answers on the standby, until hb starts the resource there", () => {
  const rig = pair();
  scan(rig, n2, [SERVICE]);
  for (const name of [n1, n2]) {
    assertMatch(
      nagiosResultOf(statusOn(rig, name)).line,
      /Service active outside of hb: port 80 on n2 .* docker-proxy in docker.service/,
    );
  }
  rig.sendRequest(n1, { kind: "move", unit: web, to: n2 });
  rig.run(1000);
  assertEquals(logged(rig, n1), ["strayServiceFound", "strayServiceCleared"]);
});

Deno.test("on the active node, hb reports only a systemd unit that is enabled at boot as a stray, not the running resources", () => {
  const rig = pair();
  scan(rig, n1, [ADDRESS, UNIT, ENABLED, SOCKET]);
  assertEquals(statusOn(rig, n2).snapshot.nodes[0]?.strays, [ENABLED]);
});

Deno.test("if a resource moves while its old node is scanning for strays, the resource is not reported as a stray", () => {
  const rig = pair();
  for (const node of [n2, n1, n2]) {
    assertEquals(rig.sendRequest(n1, { kind: "move", unit: web, to: node }), null);
    rig.run(1000);
    assertEquals(rig.runsOn(node), ["vip", "nginx"]);
    // Deliver an outdated scan of n1's running services. It began before the move, so it still
    // lists the virtual IP and nginx.
    if (node === n2) scan(rig, n1, [ADDRESS, UNIT], 1);
  }
  assertEquals(logged(rig, n1), []);
});

Deno.test("a systemd unit that starts as a dependency of another resource is not reported as running outside hb's control", () => {
  const rig = pair();
  rig.sendRequest(n1, { kind: "move", unit: web, to: n2 });
  rig.until(
    () => rig.effects(n2, "runAgent").some((one) => one.operation.action === "start"),
    1000,
  );
  for (let round = 0; round < 2; round += 1) {
    rig.sendInput(n2, { kind: "hostScanned", findings: [UNIT] });
  }
  assertEquals(logged(rig, n2), []);
});

Deno.test("the warning about a manually started service ends as soon as hb moves the resource to that node", () => {
  const rig = pair();
  scan(rig, n2, [UNIT]);
  rig.sendRequest(n1, { kind: "move", unit: web, to: n2 });
  rig.run(1000);
  assertEquals(logged(rig, n1), ["strayFound", "strayCleared"]);
});

Deno.test("no service is reported as running outside hb's control in maintenance mode or for an unmanaged resource", () => {
  const requests = [
    { kind: "maintenance", node: null, on: true },
    { kind: "maintenance", node: n2, on: true },
    { kind: "manage", name: nginx, on: false },
  ] as const;
  for (const request of requests) {
    const rig = pair();
    scan(rig, n2, [UNIT, ENABLED]);
    assertEquals(rig.sendRequest(n1, request), null);
    scan(rig, n2, [UNIT, ENABLED], 3);
    assertEquals(logged(rig, n1), ["strayFound", "strayFound", "strayCleared", "strayCleared"]);
  }
});

Deno.test("the active node sends gratuitous ARP once, when the last stray copy of its address is gone", () => {
  const rig = Rig.settled({
    nodes: 3,
    ...WEB,
    resource: { vip: ['agent = "hb:vip"', 'params = { address = "10.0.0.9/24" }'] },
  });
  const n3 = asNodeName("n3");
  const announcements = (): readonly number[] =>
    [n1, n2, n3].map((name) =>
      rig.effects(name, "runAgent").filter(({ operation }) => operation.action === "announce")
        .length
    );
  scan(rig, n2, [UNIT]);
  scan(rig, n2, []);
  scan(rig, n2, [ADDRESS]);
  scan(rig, n3, [ADDRESS]);
  scan(rig, n2, []);
  rig.run(1000);
  assertEquals(announcements(), [0, 0, 0]);
  scan(rig, n3, []);
  rig.run(5000);
  assertEquals(announcements(), [1, 0, 0]);
});
