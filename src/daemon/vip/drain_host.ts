/** The host's side of draining: addresses, connections and `nft`. */
import {
  haveSameNetworkPrefix,
  type IpAddress,
  ok,
  parseIp,
  refuse,
  type Result,
} from "../../base/mod.ts";
import { MAX_COUNTED_CONNECTIONS, type Millis, millisBetween, NFT_PATHS } from "../../model/mod.ts";
import {
  countTcpClients,
  resetTcpConnections,
  TOO_MANY_TO_RESET,
} from "../../host/net/connections.ts";
import {
  addAddressToInterface,
  type InterfaceAddress,
  type NetworkInterface,
  readNetworkInterfaces,
  removeAddressFromInterface,
} from "../../host/net/interfaces.ts";
import { countTranslatedConnections } from "../../host/net/conntrack.ts";
import { readRuleSetGeneration, takeCounter } from "../../host/net/nftables.ts";
import { formatIp } from "../../host/net/ip.ts";
import { matchingInterfaceAddresses } from "../../host/net/matching_addresses.ts";
import { CHILD_PROCESS_BASE_ENV } from "../../host/facts/host.ts";
import { runProgram } from "../../host/process/program.ts";
import { bootNow } from "../../host/system/clock.ts";
import { setTimeout } from "../../host/system/timers.ts";
import { counterName, type DrainRule, drainScript, TABLE } from "./drain_rules.ts";
import { findVipInterface, sameFamily, type VipParams } from "./params.ts";

/** The kernel removes a parked address after this time, unless the daemon renews it. */
const LIFETIME_SECONDS = 8;
/** `nft` can take over a second on a busy host. */
const NFT_TIMEOUT: Millis = 4000;
const RENEWAL: Millis = 2500;
const RT_SCOPE_HOST = 254;

/** Returns null on success, or the problem. */
async function runNft(script: string, ...options: string[]): Promise<string | null> {
  const outcome = await runProgram(
    { programs: NFT_PATHS, args: [...options, "-f", "-"], env: CHILD_PROCESS_BASE_ENV },
    { timeout: NFT_TIMEOUT, input: script },
  );
  if (outcome.kind === "notSpawned") return `nft cannot run (${outcome.why}); install nftables`;
  if (outcome.kind === "timedOut") return "nft timed out";
  return outcome.status === 0 ? null : `nft failed: ${outcome.output.trim().split("\n")[0]}`;
}

/** Returns a function that installs rules, unless the kernel has them and they are fresh. */
export function ruleInstaller(): (script: string) => Promise<string | null> {
  let last = { script: "", generation: null as number | null, at: bootNow() };
  return async (script) => {
    const at = bootNow();
    const isFresh = script === last.script && millisBetween(last.at, at) < RENEWAL;
    if (isFresh && last.generation !== null && last.generation === readRuleSetGeneration()) {
      return null;
    }
    const problem = await runNft(script);
    last = { script, generation: problem === null ? readRuleSetGeneration() : null, at };
    return problem;
  };
}

/** Has the kernel check the rules of both nodes without installing them. Returns the problem. */
export function tryRules(vips: readonly VipParams[]): Promise<string | null> {
  const addresses = vips.map(({ address }) => formatIp(address));
  const script = drainScript(
    addresses.map((address) => ({ address, hop: address, device: 1, isOpen: false })),
    addresses.map((address) => ({ address, hops: [address], device: 1 })),
  );
  return runNft(script, "--check");
}

/** Returns the forwarded segments since the last call, or null if the rules are missing. */
export const takeSegments = (kind: "sent" | "received", address: string): number | null =>
  takeCounter(address.includes(":") ? 6 : 4, TABLE, counterName(kind, address));

export function interfaceOf(vip: VipParams): NetworkInterface | undefined {
  const interfaces = readNetworkInterfaces();
  return interfaces.ok ? findVipInterface(vip, interfaces.value) : undefined;
}

export function isAssigned(vip: VipParams): boolean {
  const place = interfaceOf(vip);
  return place !== undefined && matchingInterfaceAddresses(place, vip.address).length > 0;
}

/** Finds the host's own address at which the new node can reach it, or the obstacle to a drain. */
export function drainRuleFor(
  vip: VipParams,
  virtualIps: ReadonlySet<string>,
): Result<Omit<DrainRule, "isOpen">, string> {
  const [address, place] = [formatIp(vip.address), interfaceOf(vip)];
  if (!place?.mac) return refuse(`${address} is not on an Ethernet interface`);
  if (parkedEntries(vip).some(({ expires }) => !expires)) return refuse(`lo has ${address} too`);
  const own = sameFamily(place, vip.address).map(({ address }) => formatIp(address))
    .filter((one) => !virtualIps.has(one));
  const hop = own.find((one) => one.startsWith("fe80:")) ?? own[0];
  return hop === undefined
    ? refuse(`${place.name} has no IPv${vip.version} address of its own`)
    : ok({ address, hop, device: place.index });
}

/** The host's own addresses on the networks of the virtual IPs, or null if one cannot drain. */
export function ownHopsFor(
  vips: readonly VipParams[],
  virtualIps: ReadonlySet<string>,
): string[] | null {
  const rules = vips.map((vip) => drainRuleFor(vip, virtualIps));
  return rules.every((rule) => rule.ok) ? [...new Set(rules.map(({ value }) => value.hop))] : null;
}

/** Returns the first of a peer's addresses that is on the virtual IP's link, in canonical form. */
export function neighbourAmong(hops: readonly string[], vip: VipParams): string | undefined {
  const place = interfaceOf(vip);
  const own = place?.mac ? sameFamily(place, vip.address) : [];
  const found = hops.flatMap((hop) => parseIp(hop) ?? []).find((hop) =>
    typeof hop === typeof vip.address &&
    own.some(({ address, prefix }) => haveSameNetworkPrefix(hop, address, prefix))
  );
  return found === undefined ? undefined : formatIp(found);
}

/** Connection tracking can be large, so hb reads it only if the addresses have no socket. */
export function countConnections(
  vips: readonly VipParams[],
): ReturnType<typeof countTranslatedConnections> {
  const addresses = vips.map(({ address }) => address);
  const clients = countTcpClients(addresses, MAX_COUNTED_CONNECTIONS);
  if (!clients.ok) return clients;
  return clients.value > 0
    ? ok({ count: clients.value, isTruncated: false })
    : countTranslatedConnections(addresses);
}

/** Resets the connections in slices, between which the daemon runs. `unpark` reports the rest. */
export async function resetClients(
  vips: readonly VipParams[],
  isDue: () => boolean,
): Promise<void> {
  const addresses = vips.filter((vip) => vip.resetsConnections).map(({ address }) => address);
  const began = bootNow();
  while (isDue() && resetTcpConnections(addresses) === TOO_MANY_TO_RESET) {
    if (millisBetween(began, bootNow()) > 1000 * LIFETIME_SECONDS / 2) return;
    await new Promise<void>((resolve) => setTimeout(resolve, 10));
  }
}

/** Resets this host's connections to addresses that are about to become local. They would hang. */
export function resetOutgoing(vips: readonly VipParams[]): string | null {
  const remote = vips.filter((vip) => !isAssigned(vip) && parkedEntries(vip).length === 0);
  return resetTcpConnections(remote.map(({ address }) => address), "remote");
}

function loopback(): NetworkInterface | undefined {
  const interfaces = readNetworkInterfaces();
  return interfaces.ok ? interfaces.value.get("lo") : undefined;
}

function parkedEntries(vip: VipParams): readonly InterfaceAddress<IpAddress>[] {
  const lo = loopback();
  return lo === undefined ? [] : matchingInterfaceAddresses(lo, vip.address);
}

export const isParked = (vip: VipParams): boolean => parkedEntries(vip).some((one) => one.expires);

/** Adds the address to `lo`, or renews it there. Its sockets then survive the stop. */
export function park({ address, version }: VipParams): string | null {
  const lo = loopback();
  if (lo === undefined) return "cannot find the interface lo";
  const added = addAddressToInterface(
    lo.index,
    {
      address,
      prefix: version === 4 ? 32 : 128,
      broadcast: null,
      label: null,
      refused: false,
      // The scope and the preferred lifetime keep it from becoming a source address.
      scope: version === 4 ? RT_SCOPE_HOST : 0,
      preferredLifetime: 0,
      validLifetime: LIFETIME_SECONDS,
    },
    { replaces: true },
  );
  return added.ok ? null : `cannot add ${formatIp(address)} to lo: ${added.problem.text}`;
}

/**
 * Removes a parked address. Its connections are reset, unless the virtual IP has returned. Returns
 * the reason if that fails.
 */
export function unpark(vip: VipParams): string | null {
  const [lo, entries] = [loopback(), parkedEntries(vip).filter(({ expires }) => expires)];
  if (lo === undefined || entries.length === 0) return null;
  const resets = vip.resetsConnections && !isAssigned(vip);
  const problem = resets ? resetTcpConnections([vip.address]) : null;
  // An entry that cannot be removed expires before the rules do.
  for (const entry of entries) removeAddressFromInterface(lo, entry);
  return problem;
}
