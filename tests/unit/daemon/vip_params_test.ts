import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import type { NetworkInterface } from "../../../src/host/net/interfaces.ts";
import { formatIpv4, formatIpv6 } from "../../../src/host/net/ip.ts";
import { createVipOnInterface } from "../../../src/daemon/vip/address.ts";
import {
  buildVipInterfaceAddress,
  findVipInterface,
  type Ipv4Vip,
  readVipParams,
} from "../../../src/daemon/vip/params.ts";
import { parseIpv4, parseIpv6 } from "../../../src/base/mod.ts";

function host(...interfaces: readonly [string, ...string[]][]): Map<string, NetworkInterface> {
  return new Map(
    interfaces.map(([name, ...addresses], index): [string, NetworkInterface] => [name, {
      name,
      index,
      up: true,
      carrier: true,
      mac: null,
      addresses: addresses.flatMap((text) => read(text, parseIpv4)),
      ipv6Addresses: addresses.flatMap((text) => read(text, parseIpv6)),
    }]),
  );
}

function read<Ip>(text: string, parse: (text: string) => Ip | null) {
  const [alone = "", prefix] = text.split("/");
  const address = parse(alone);
  const rest = { broadcast: null, scope: 0, label: null, refused: false };
  return address === null ? [] : [{ address, prefix: Number(prefix), ...rest }];
}

function vip(address: string, name?: string): Ipv4Vip {
  const read = readVipParams({ address, ...(name === undefined ? {} : { interface: name }) }, "n1");
  const [first] = read.ok ? read.value : [];
  if (first?.version !== 4) throw new Error(`${address} is not of IPv4`);
  return first;
}

Deno.test("a virtual IP uses the interface with the most specific matching subnet", () => {
  const interfaces = host(["eth0", "10.0.0.1/8"], ["eth1", "10.1.2.3/24"]);
  assertEquals(findVipInterface(vip("10.1.2.99"), interfaces)?.name, "eth1");
  assertEquals(findVipInterface(vip("10.7.7.7"), interfaces)?.name, "eth0");
  assertEquals(findVipInterface(vip("172.16.0.1"), interfaces), undefined);
  assertEquals(findVipInterface(vip("172.16.0.1", "eth1"), interfaces)?.name, "eth1");
});

Deno.test("a virtual IP's interface is found even if the virtual IP is the only address left on it", () => {
  assertEquals(findVipInterface(vip("10.1.2.99"), host(["eth1", "10.1.2.99/24"]))?.name, "eth1");
});

Deno.test("a virtual IP without a configured prefix length uses that of the interface's matching subnet, or else 32", () => {
  const [eth0] = host(["eth0", "10.0.0.1/20"]).values();
  const added = (address: string) => {
    const { prefix, broadcast } = buildVipInterfaceAddress(vip(address), eth0!);
    return [prefix, broadcast === null ? null : formatIpv4(broadcast)];
  };
  assertEquals(added("10.0.0.5/24"), [24, "10.0.0.255"]);
  assertEquals(added("10.0.0.5"), [20, "10.0.15.255"]);
  assertEquals(added("172.16.0.1"), [32, null]);
});

Deno.test("with source = true, a virtual IP resource uses the first IPv4 address in its list as the source address", () => {
  const read = readVipParams({ address: "fd00::5/64 10.0.0.5  10.0.0.6/24", source: "true" }, "n1");
  const parsed = read.ok ? read.value.map((vip) => [vip.version, vip.prefix, vip.isSource]) : [];
  assertEquals(parsed, [[6, 64, false], [4, null, true], [4, 24, false]]);
});

Deno.test("an invalid address is rejected, and the error quotes it", () => {
  for (const wrong of ["10.0.0.5/33", "10.0.0.5/", "10.0.0.5/24/1", "::1/129", "::1::2", "vip"]) {
    const read = readVipParams({ address: wrong }, "n1");
    assertEquals(read.ok, false, wrong);
    if (!read.ok) assertStringIncludes(read.problem, `got "${wrong}"`);
  }
});

Deno.test("a virtual IP's `conflict` parameter accepts warn or refuse, and defaults to warn", () => {
  const conflict = (params: Record<string, string>) => {
    const read = readVipParams({ address: "10.0.0.5", ...params }, "n1");
    return read.ok ? read.value[0]?.conflict : read.problem;
  };
  assertEquals(conflict({}), "warn");
  assertEquals(conflict({ conflict: "refuse" }), "refuse");
  assertStringIncludes(conflict({ conflict: "deny" }) ?? "", 'got "deny"');
});

Deno.test("the prefix length of an IPv6 address defaults to 128", () => {
  const read = (params: Record<string, string>) => {
    const vip = readVipParams(params, "n1");
    if (!vip.ok) return vip.problem;
    const [first] = vip.value;
    return first?.version === 6 ? [formatIpv6(first.address), first.prefix] : null;
  };
  assertEquals(read({ address: "FD00:0::5/64", interface: "eth0" }), ["fd00::5", 64]);
  assertEquals(read({ address: "fd00::5" }), ["fd00::5", 128]);
});

Deno.test("an IPv6 virtual IP uses the interface with the most specific matching subnet", () => {
  const interfaces = host(["eth0", "fd00::1/48"], ["eth1", "10.0.0.1/8", "fd00:0:0:7::1/61"]);
  const at = (address: string) => {
    const read = readVipParams({ address }, "n1");
    return read.ok ? findVipInterface(read.value[0]!, interfaces)?.name : read.problem;
  };
  const found = ["fd00:0:0:3::99", "fd00:0:0:8::99", "fd01::99"].map(at);
  assertEquals(found, ["eth1", "eth0", undefined]);
});

Deno.test("an InfiniBand interface reports that it cannot send gratuitous ARP, while a tunnel skips it silently", () => {
  const params = readVipParams({ address: "10.0.0.5/24" }, "n1");
  assert(params.ok);
  const place = host(["if0", "10.0.0.1/24"]).get("if0")!;
  const announce = (isInfiniBand: boolean) =>
    createVipOnInterface(params.value[0]!, { ...place, isInfiniBand }, new Map()).advertise(true);
  assertEquals(announce(false), "nothing");
  assertStringIncludes(JSON.stringify(announce(true)), "InfiniBand");
});
