/**
 * A *back network* leads to a TCP proxy's backends through another interface than the clients'. The
 * proxy accepts connections without it, so its check misses the loss of that network. A `[[ping]]`
 * of the backends ranks the nodes instead, and moves nothing if the backends fail for all of them.
 *
 * In a pair, a node that reaches any ping node keeps quorum. So that ping needs a working heartbeat
 * link in the same network, or both nodes would run everything when a front cable fails.
 */
import { shellCommand } from "../../base/mod.ts";
import { formatTomlValue, parseIpNetwork } from "../../config/mod.ts";
import type { ClusterStatusSnapshot } from "../../engine/node/mod.ts";
import { type ClusterConfig, isCheapToRestart } from "../../model/mod.ts";
import { runAllOrAbort } from "../ssh/failure.ts";
import { sh } from "../ssh/host.ts";
import type { HostInspectionResult } from "./inventory.ts";
import { canPingAddress, findHostAddressInSameSubnet, requireAddressInSubnet } from "./network.ts";
import type { ReadinessKeys } from "./readiness_keys.ts";
import type { SetupCommandOptions } from "./request.ts";

/** A node's address in a network. */
export interface NetworkEnd {
  readonly name: string;
  readonly interface: string;
  readonly address: string;
}

export interface BackNetwork {
  /** The backends, or their router, that answer each node's pings. */
  readonly targets: readonly string[];
  /** The ends of a heartbeat link in this network. Empty if it gets none. */
  readonly ends: readonly NetworkEnd[];
}

const MAX_BACKENDS = 32;
const MAX_TARGETS = 4;

/** @param nodes the nodes that run the proxy. */
export async function findBackNetworks(
  { service, check, vip }: SetupCommandOptions,
  { compare }: ReadinessKeys,
  nodes: readonly HostInspectionResult[],
  warn: (text: string) => void,
): Promise<readonly BackNetwork[]> {
  const [first] = nodes;
  if (!first || compare.length === 0 || !isCheapToRestart(service ?? "")) return [];
  const lines = await first.host.run(
    "timeout 20 grep -RhsI -D skip --exclude-dir='*-available' -wE 'server|proxy_pass|mode|stream' " +
      `${shellCommand(compare)} || true`,
  );
  const text = lines.replaceAll(/#.*/g, "");
  // An HTTP check passes through the proxy, so it tests the back network.
  if (check?.kind === "http" && !/\bmode\s+tcp\b|\bstream\s*\{/.test(text)) return [];
  const paths = (await runAllOrAbort(backendsIn(text), (name) => findPath(name, vip, nodes)))
    .flat();
  const networks: BackNetwork[] = [];
  for (const [device, all] of Map.groupBy(paths, ({ hops }) => hops[0]?.interface)) {
    const answering = async (addresses: readonly string[]): Promise<readonly string[]> =>
      (await runAllOrAbort([...new Set(addresses)], async (address) => {
        const replies = await runAllOrAbort(nodes, ({ host }) => canPingAddress(host, address));
        return replies.includes(false) ? [] : [address];
      })).flat().slice(0, MAX_TARGETS);
    const backends = await answering(all.map(({ backend }) => backend));
    const targets = backends.length > 0
      ? backends
      : await answering(all.flatMap(({ hops }) => hops[0]?.router ?? []));
    const hops = all[0]?.hops ?? [];
    const isShared = nodes.every((node, at) =>
      hops.every((hop, other) => at === other || findHostAddressInSameSubnet(node, hop.address))
    );
    if (targets.length > 0) networks.push({ targets, ends: isShared ? hops : [] });
    else {
      warn(
        `unprotected back network: no backend on ${device} answers the pings of all nodes, so the ` +
          "virtual IP stays on a node that loses that network. Add a [[ping]] for a host there",
      );
    }
  }
  return networks;
}

/** The hosts of HAProxy's `server NAME HOST`, and of nginx's `server HOST` and `proxy_pass HOST`. */
export function backendsIn(text: string): readonly string[] {
  const nginx = /(?:^|[\s;{])(?:server|proxy_pass)[ \t]+([^\s;{]+)(?=[^;{\n]*;)/gm;
  const haproxy = /^[ \t]*server[ \t]+\S+[ \t]+(?:ipv[46]@)?(\S+)[^;\n]*$/gm;
  const hosts = [...text.matchAll(nginx), ...text.matchAll(haproxy)]
    .map(([, endpoint = ""]) => endpoint.replace(/:\d*$/, "").replace(/^\[(.*)\]$/, "$1"))
    .filter((host) => parseIpNetwork(host) !== null || /^\w[\w.-]*$/.test(host));
  return [...new Set(hosts)].slice(0, MAX_BACKENDS);
}

interface Path {
  readonly backend: string;
  readonly hops: readonly (NetworkEnd & { readonly router: string | undefined })[];
}

/** Empty unless every node reaches the backend through a back network. */
async function findPath(
  name: string,
  vip: string,
  nodes: readonly HostInspectionResult[],
): Promise<readonly Path[]> {
  const routes = await runAllOrAbort(nodes, async (node) => {
    const route = await node.host.run(
      sh`ip -o route get "$(timeout 5 getent ahosts ${name} | sed 's/ .*//;q')" || true`,
    );
    const [, backend, router, device = "", address = ""] =
      /^([\da-f.:]+) (?:from \S+ )?(?:via (\S+) )?dev (\S+) .*?\bsrc (\S+)/.exec(route) ?? [];
    return backend === undefined || device === requireAddressInSubnet(node, vip).interface
      ? []
      : [{ backend, name: node.host.name, interface: device, address, router }];
  });
  const hops = routes.flat();
  const [backend, ...others] = new Set(hops.map(({ backend }) => backend));
  // The bridge of a local container has the same address on every node.
  const isNetwork = new Set(hops.map(({ address }) => address)).size === nodes.length;
  return backend !== undefined && others.length === 0 && isNetwork ? [{ backend, hops }] : [];
}

export const pingLines = ({ targets }: BackNetwork): readonly string[] => [
  "",
  "# Resources move away from a node that reaches none of the proxy's backends.",
  "[[ping]]",
  `addresses = ${formatTomlValue(targets)}`,
];

/** True if the peer's heartbeats arrive on a link between the network's ends. */
export function hasWorkingLink(
  { ends }: BackNetwork,
  { links }: ClusterConfig,
  { node, nodes }: ClusterStatusSnapshot,
): boolean {
  const paths = nodes.flatMap((peer) => peer.name === node ? [] : peer.links);
  return ends.length > 0 &&
    links.some((one) =>
      one.kind === "ucast" && paths.some(({ link, up }) => link === one.name && up) &&
      ends.every(({ address }) => Object.values(one.addresses).includes(address))
    );
}

export const adviseOnMissingLink = ({ targets, ends: [end] }: BackNetwork): string =>
  "Warning: unprotected back network: the virtual IP stays on a node that loses its backends. " +
  `First get a working [[link]] in that network${end ? ` (hb link add ${end.interface})` : ""} ` +
  `or a witness, then add a [[ping]] for ${targets.join(", ")}`;
