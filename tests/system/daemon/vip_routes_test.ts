/** Tests how hb removes the routes of a virtual IP. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { parseVipRoutes } from "../../../src/config/mod.ts";
import { systemErrorFromErrno } from "../../../src/host/system/libc.ts";
import { interfaceCache } from "../../../src/host/net/interfaces.ts";
import { removeVipRoutes } from "../../../src/daemon/vip/vip_routes.ts";
import { refuse } from "../../../src/base/mod.ts";
import { NamespaceChild } from "./child.ts";
import { namespaceTest, TestNamespaces } from "./namespaces.ts";
import { stubProperty } from "../../unit/daemon/replaced.ts";
import { eventually } from "../../support/eventually.ts";

const LAN = `
  ip link add port type veth peer name eth0 netns host && ip link set port up
  ip -n host addr add 10.9.0.1/24 dev eth0 && ip -n host link set eth0 up`;
const PLAIN = { address: "10.9.0.100/24", interface: "eth0" };
const ROUTED = { ...PLAIN, routes: "blackhole 10.3.0.0/16" };
const EMFILE = 24;

Deno.test("removing a virtual IP's route ignores a missing interface, but reports an error if hb cannot list the interfaces", () => {
  const routes = parseVipRoutes("10.2.0.0/16 dev hb-absent");
  assert(routes.ok);
  assertEquals(removeVipRoutes(routes.value), []);
  using _read = stubProperty(interfaceCache, "read", () => refuse(systemErrorFromErrno(EMFILE)));
  assertMatch(
    removeVipRoutes(routes.value).join(),
    /^Cannot remove route 10\.2.*Too many open files/,
  );
});

namespaceTest(
  "a virtual IP's reload reports a route that it cannot remove, but still succeeds",
  async () => {
    await using spaces = await TestNamespaces.open(["host"], LAN);
    await using host = new NamespaceChild(spaces, "host");
    await using limited = new NamespaceChild(spaces, "host", [
      "setpriv",
      "--bounding-set=-net_admin",
    ]);
    await host.ask({ kind: "vip", action: "start", params: ROUTED });
    const reload = await limited.ask({
      kind: "vip",
      action: "reload",
      params: PLAIN,
      before: ROUTED,
    });
    assertMatch(reload.output, /^Cannot remove route blackhole 10\.3\.0\.0\/16: /);
    assertEquals(reload.status, 0);
  },
);

namespaceTest("a stop removes the routes before the address", async () => {
  await using spaces = await TestNamespaces.open(["host"], LAN);
  await using host = new NamespaceChild(spaces, "host");
  await host.ask({ kind: "vip", action: "start", params: ROUTED });
  await using monitor = spaces.spawn("host", ["sh", "-c", "exec ip -o monitor >/run/changes"]);
  await Promise.all([monitor.stdin.close(), monitor.stdout.cancel()]);
  const changes = () => spaces.sh(["touch /run/changes; cat /run/changes"]);
  await eventually(async () => {
    await spaces.sh(["ip -n host addr replace 10.7.0.1/32 dev lo"]);
    return (await changes()).includes("10.7.0.1");
  });
  await host.ask({ kind: "vip", action: "stop", params: ROUTED });
  const removed = async () => (await changes()).match(/blackhole|inet 10\.9\.0\.100/g) ?? [];
  await eventually(async () => (await removed()).length === 2);
  assertEquals(await removed(), ["blackhole", "inet 10.9.0.100"]);
});
