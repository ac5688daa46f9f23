/** Discovers and tests the network of the hosts. */
import {
  findNarrowerSubnet,
  type InterfaceSubnet,
  isInNetwork,
  parseIpNetwork,
  subnetOn,
} from "../../config/mod.ts";
import { ok, refuse, type Result } from "../../base/mod.ts";
import { runAllOrAbort } from "../ssh/failure.ts";
import { type RootShellHost, sh } from "../ssh/host.ts";
import type { HostInspectionResult } from "./inventory.ts";
import { type InspectedHostAddress, readAddresses } from "../ssh/addresses.ts";
import type { CliIo } from "../io.ts";

/** Returns the host's own address in the same subnet as the IP address `other`, if it has one. */
export const findHostAddressInSameSubnet = (
  { addresses }: Pick<HostInspectionResult, "addresses">,
  other: string,
): InspectedHostAddress | undefined =>
  addresses.find(({ address, prefix }) => {
    const network = parseIpNetwork(`${address}/${prefix}`);
    return address !== other && network !== null && isInNetwork(other, network);
  });

export function requireAddressInSubnet(
  inventory: HostInspectionResult,
  other: string,
): InspectedHostAddress {
  const found = inventory.addresses.map((one) =>
    `${one.address}/${one.prefix} on ${one.interface}`
  );
  return findHostAddressInSameSubnet(inventory, other) ??
    inventory.host.fail(
      `no interface is in the subnet of ${other}; found ${found.join(", ") || "no address"}`,
    );
}

/** Returns the prefix length for a virtual IP: that of the hosts, if the typed one is wider. */
export async function fitPrefix(
  { vip, prefix }: { readonly vip: string; readonly prefix: number | null },
  hosts: readonly RootShellHost[],
  io: Pick<CliIo, "printError">,
): Promise<number | null> {
  if (prefix === null) return null;
  const narrower = await runAllOrAbort(hosts, async (host) => {
    const own = (await readAddresses(host)).filter(({ address }) => address !== vip)
      .flatMap((one) => subnetOn(one.interface, `${one.address}/${one.prefix}`));
    const find = (routes: readonly InterfaceSubnet[]): InterfaceSubnet | null =>
      findNarrowerSubnet(`${vip}/${prefix}`, own, () => routes);
    return find([]) && find(await readOnLinkRoutesTo(vip, host));
  });
  const fitted = Math.max(prefix, ...narrower.map((subnet) => subnet?.prefix ?? 0));
  if (fitted !== prefix) {
    io.printError(
      `Warning: using ${vip}/${fitted}, the prefix of the hosts' subnet, because /${prefix} would ` +
        "cut off clients in the neighboring subnets",
    );
  }
  return fitted;
}

/** The routes that match the address, have no gateway, and do not derive from an address. */
async function readOnLinkRoutesTo(
  address: string,
  host: RootShellHost,
): Promise<readonly InterfaceSubnet[]> {
  const family = address.includes(":") ? "-6" : "-4";
  const listing = await host.run(sh`ip -o ${family} route show match ${address}`);
  return [...listing.matchAll(/^(\S+) dev (\S+)(?!.* proto kernel)(?: |$)/gm)]
    .flatMap(([, to = "", name = ""]) => subnetOn(name, to === "default" ? `${address}/0` : to));
}

/** The address from which the host reaches `peer`, possibly through a router. */
export async function sourceAddressForPeer(
  inventory: HostInspectionResult,
  peer: string,
): Promise<InspectedHostAddress> {
  const { host, addresses } = inventory;
  const near = findHostAddressInSameSubnet(inventory, peer);
  if (near !== undefined) return near;
  const source = / src (\S+)/.exec(await host.run(sh`ip -o route get ${peer} || true`))?.[1];
  return addresses.find(({ address }) => address === source) ?? host.fail(`no route to ${peer}`);
}

export const canPingAddress = (from: RootShellHost, address: string): Promise<boolean> =>
  from.succeeds(sh`ping -n -c 1 -w 2 ${address}`);

/**
 * A shell function that prints an IP address if it is in use. It pings the address and then checks
 * the neighbor (ARP) table, because a host that drops pings still answers ARP. It first deletes the
 * cached table entry, which may be stale.
 */
const PROBE_ADDRESS = `probe() {
  ip neighbor flush to "$1" || true
  if ping -n -c 1 -w 2 "$1" >/dev/null 2>&1 ||
    ip neighbor show to "$1" | grep -Eq 'REACHABLE|STALE|DELAY|PROBE'
  then echo "$1" $(ip neighbor show to "$1"); fi
}`;

export async function abortIfVirtualIpsInUse(
  addresses: readonly string[],
  from: RootShellHost,
): Promise<void> {
  const probes = addresses.map((address) => sh`probe ${address} &`);
  const answers = await from.run([PROBE_ADDRESS, ...probes, "wait"].join("\n"));
  await runAllOrAbort(answers.split("\n").filter((line) => line !== ""), (line) => {
    const mac = /lladdr (\S+)/.exec(line)?.[1];
    from.fail(
      `the virtual IP ${line.split(" ")[0]} is already in use${
        mac ? ` by MAC address ${mac}` : ""
      }`,
    );
  });
}

/** Returns the first host's default gateway, or the reason why it cannot be the ping node. */
export async function findGatewayToUseAsPingNode(
  first: HostInspectionResult,
  all: readonly HostInspectionResult[],
  vip: string,
): Promise<Result<string, string>> {
  const device = requireAddressInSubnet(first, vip).interface;
  const routes = await first.host.run(
    sh`ip ${vip.includes(":") ? "-6" : "-4"} route show default dev ${device}`,
  );
  const gateway = /via ([\da-f.:]+)\s/.exec(routes)?.[1];
  if (gateway === undefined) {
    return refuse(`${first.host.name} has no default gateway on ${device}`);
  }
  if (gateway.startsWith("fe80:")) return refuse(`the gateway ${gateway} is link-local`);
  if (all.some(({ addresses }) => addresses.some(({ address }) => address === gateway))) {
    return refuse(`the gateway ${gateway} is a cluster node`);
  }
  const failed = (await runAllOrAbort(
    all,
    async ({ host }) => await canPingAddress(host, gateway) ? [] : [host.name],
  ))
    .flat();
  return failed.length === 0
    ? ok(gateway)
    : refuse(`the gateway ${gateway} does not answer pings from ${failed.join(", ")}`);
}

/** The local addresses of the sockets that listen on a port. */
export async function listeningAddressesOnPort(
  host: RootShellHost,
  protocol: "tcp" | "udp",
  port: number,
): Promise<readonly string[]> {
  const listing = await host.run(sh`ss -Hln --${protocol} sport = :${port}`);
  return [...listing.matchAll(/ \[?(\S+?)\]?(?:%\S+)?:\d+ /g)].map(([, address = ""]) => address);
}

export const dynamicAddressWarnings = (
  node: string,
  ends: readonly (InspectedHostAddress | null)[],
): readonly string[] =>
  ends.flatMap((end) =>
    end?.isDynamic
      ? [
        `Warning: dynamic address ${end.address} on ${node}: heartbeats stop if it changes. ` +
        "Reserve it or make it static",
      ]
      : []
  );
