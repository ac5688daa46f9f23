/** Asks a peer's kernel whether its host is still on the network. */
import { haveSameNetworkPrefix, type IpAddress, parseIp } from "../../../base/mod.ts";
import type { NetworkInterface } from "../../../host/net/interfaces.ts";
import { formatIp } from "../../../host/net/ip.ts";
import { defaultGateway } from "../../../host/net/routes.ts";
import type { ClusterConfig, NodeName } from "../../../model/mod.ts";
import { buildProbe } from "../address.ts";
import { type DuplicateAddressProbeTiming, probeForDuplicateAddress } from "../packet_socket.ts";
import { sameFamily } from "../params.ts";

/** With a loss of 30% in each direction, one in 3,000 series gets no answer. */
const PEER: DuplicateAddressProbeTiming = { probes: 12, wait: 12 };
/** A gateway may limit its answers, so one suffices, and a slow one gets few requests. */
const NEIGHBOUR: readonly DuplicateAddressProbeTiming[] = [
  { probes: 2, wait: 12 },
  { probes: 5, wait: 60 },
];

/**
 * True if a neighbor answers on the interface, and `hop` then answers none of a series of probes.
 * An answer by proxy counts as the host's. A stall of this process only stretches the series.
 */
export async function isHostSilent(
  place: NetworkInterface,
  hop: IpAddress,
  neighbours: readonly IpAddress[],
  virtualIps: ReadonlySet<string>,
): Promise<boolean> {
  const done = new AbortController();
  await Promise.all(neighbours.map(async (neighbour) => {
    for (const timing of NEIGHBOUR) {
      if (await answersOn(place, neighbour, timing, virtualIps, done.signal)) done.abort();
    }
  }));
  return done.signal.aborted && await answersOn(place, hop, PEER, virtualIps) === false;
}

/** Whether another host has the address. Null if it cannot be probed. */
export async function answersOn(
  place: NetworkInterface,
  target: IpAddress,
  timing: DuplicateAddressProbeTiming,
  virtualIps: ReadonlySet<string>,
  signal: AbortSignal = new AbortController().signal,
  counts: (mac: string) => boolean = () => true,
): Promise<boolean | null> {
  const { index, mac } = place;
  // A probe without a sender would fail the duplicate address detection of a returning host.
  const own = sameFamily(place, target).find(({ address, prefix }) =>
    !virtualIps.has(formatIp(address)) && haveSameNetworkPrefix(target, address, prefix)
  )?.address;
  if (mac === null || own === undefined) return null;
  const probe = buildProbe(target, index, mac, own);
  const reply = await probeForDuplicateAddress(probe, counts, timing, signal);
  return reply.ok ? reply.value !== null : null;
}

const MAX_NEIGHBOURS = 3;

/** The gateways, ping nodes and other members on the interface's networks. */
export function neighboursOn(
  place: NetworkInterface,
  { pings, links }: ClusterConfig,
  pair: readonly NodeName[],
): readonly IpAddress[] {
  const members = links.flatMap((link) =>
    link.kind === "ucast" ? Object.entries(link.addresses) : []
  ).flatMap(([node, address]) => pair.includes(node as NodeName) ? [] : address);
  const named = [...pings.flatMap(({ addresses }) => addresses), ...members];
  const found = [
    ...([4, 6] as const).flatMap((version) => defaultGateway(version, place.index) ?? []),
    ...named.flatMap((text) => parseIp(text) ?? []),
  ].filter((one) =>
    sameFamily(place, one).some(({ address, prefix }) =>
      haveSameNetworkPrefix(one, address, prefix)
    )
  );
  return [...new Map(found.map((one) => [formatIp(one), one])).values()].slice(0, MAX_NEIGHBOURS);
}
