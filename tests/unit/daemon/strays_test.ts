/**
 * Tests the scan for strays: virtual IPs and services that are active on a node where hb did not
 * start them. tests/system/hosts tests the scan against a real systemd.
 */
import { assertEquals } from "@std/assert";
import type { NetworkInterface } from "../../../src/host/net/interfaces.ts";
import {
  findVirtualIpsOnLocalInterfaces,
  indexResourcesByVirtualIp,
} from "../../../src/daemon/checks/strays/addresses.ts";
import { ActiveOrEnabledSystemdUnitFinder } from "../../../src/daemon/checks/strays/units.ts";
import { interfaceOfStray, singleInstanceResources } from "../../../src/model/mod.ts";
import { resource } from "../engine/executor/agents.ts";
import { clusterConfig } from "../../support/cluster_config.ts";
import { n1 } from "../views/status/documents.ts";
import { parseIpv4, parseIpv6 } from "../../../src/base/mod.ts";

const ENTRY = { scope: 0, broadcast: null, label: null, refused: false };

function link(name: string, mac: NetworkInterface["mac"]): [string, NetworkInterface] {
  const addresses = ["10.0.0.1", "10.0.0.9"]
    .map((text) => ({ ...ENTRY, address: parseIpv4(text)!, prefix: 24 }));
  const ipv6Addresses = [{ ...ENTRY, address: parseIpv6("fd00::9")!, prefix: 64 }];
  return [name, { index: 1, name, up: true, carrier: true, mac, addresses, ipv6Addresses }];
}

function found(agent: string, params: Readonly<Record<string, string>>): readonly string[] {
  const mac = new Uint8Array(6);
  const interfaces = new Map([link("lo", mac), link("tunl0", null), link("eth0", mac)]);
  return findVirtualIpsOnLocalInterfaces(
    indexResourcesByVirtualIp([resource(agent, params)]),
    interfaces,
  )
    .map((stray) => `${stray.name} ${interfaceOfStray(stray)}`);
}

Deno.test("the scan for stray virtual IPs ignores loopback and tunnel interfaces unless the resource is configured to use them", () => {
  assertEquals(found("hb:vip", { address: "10.0.0.9/32 FD00:0::9/64" }), [
    "10.0.0.9/24 eth0",
    "fd00::9/64 eth0",
  ]);
  assertEquals(found("ocf:heartbeat:IPaddr2", { ip: "10.0.0.9" }), ["10.0.0.9/24 eth0"]);
  assertEquals(found("hb:vip", { address: "10.0.0.9", interface: "lo" }), [
    "10.0.0.9/24 lo",
    "10.0.0.9/24 eth0",
  ]);
});

Deno.test("from the second scan for strays onwards, hb queries all systemd services and sockets in one systemctl call", async () => {
  const queries: (readonly string[])[] = [];
  const scanner = new ActiveOrEnabledSystemdUnitFinder((argv) => {
    const units = argv.slice(argv.indexOf("--") + 1);
    queries.push(units);
    const output = units.map((unit) =>
      `Id=${unit}\nActiveState=active\nTriggeredBy=${unit === "a.service" ? "a.socket" : ""}`
    ).join("\n\n");
    return Promise.resolve({ status: 0, output });
  });
  const resources = [resource("systemd:a"), resource("systemd:b")];
  assertEquals(await scanner.scan(resources), await scanner.scan(resources));
  assertEquals(queries.slice(2), [["a.service", "b.service", "a.socket"]]);
});

Deno.test("the scan for resources that run outside of hb skips clones", () => {
  const config = clusterConfig({
    nodes: 2,
    groups: ["web: vip nginx"],
    alone: ["db"],
    more: ['[[clone]]\nname = "db-clone"\nof = "db"'],
  });
  assertEquals([...singleInstanceResources(config, n1)], ["vip", "nginx"]);
});
