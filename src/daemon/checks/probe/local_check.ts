/**
 * Runs a health check against this node's instance of a service.
 *
 * If the check's address is a virtual IP that this node does not have, hb connects to loopback
 * instead. Connecting to the virtual IP would test another node. This happens with clones, with
 * services that start before their virtual IP, and with services that may run on two nodes during a
 * move (`overlap`).
 */
import { Buffer } from "node:buffer";
import type { HealthCheckAttempt } from "../../../engine/executor/mod.ts";
import { healthCheckEndpoint, type HealthCheckResult } from "../../../model/mod.ts";
import {
  AF_INET,
  AF_INET6,
  type FfiByteBuffer,
  isOutOfOsResourcesErrno,
} from "../../../host/system/libc.ts";
import { ipv4Bytes } from "../../../host/net/ip.ts";
import { findSocketHolders } from "../../../host/net/listeners.ts";
import { buildNetlinkBody, requestNetlinkObject } from "../../../host/net/netlink.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import { CertificateCache, type HttpsCheckEndpoint } from "./certificate_cache.ts";
import type { TcpOrHttpCheckOptions } from "./network_check.ts";
import { runHealthCheckOnce } from "./run_check.ts";
import { parseIpv4, parseIpv6 } from "../../../base/mod.ts";

const certificates = new CertificateCache();

export async function runLocalHealthCheck(
  { check, virtualIps }: HealthCheckAttempt,
  signal?: AbortSignal,
  keep?: TcpOrHttpCheckOptions["keep"],
): Promise<HealthCheckResult> {
  const absent: string[] = [];
  const redirect = (address: string): string => {
    if (!virtualIps.has(address) || isLocalAddress(address)) return address;
    absent.push(address);
    return loopbackFor(address);
  };
  const servers: HttpsCheckEndpoint[] = [];
  const onHandshake = (server: HttpsCheckEndpoint): void => void servers.push(server);
  const result = withCertificate(
    await runHealthCheckOnce(check, { signal, redirect, onHandshake, keep, killsDaemons: true }),
    servers[0],
  );
  const [address] = absent;
  if (address === undefined) return result;
  const why = `${address} is not on this node`;
  const port = healthCheckEndpoint(check)?.port ?? 0;
  const socketOn = (one: string): Promise<string | null> =>
    findListener(bytesOf(one), port).catch(() => null);
  const own = result.verdict === "failed" && await socketOn(address);
  // Loopback may have another site, so a wrong response proves nothing. The service's silence does.
  const silent = own && result.cause === "timeout" && await socketOn(loopbackFor(address));
  return own && (!silent || await areUnrelated([own, silent]))
    ? {
      verdict: "passed",
      cause: null,
      detail: `listening; no request sent because ${why}`,
      isUntested: true,
    }
    : { ...result, detail: `${result.detail} on loopback; ${why}` };
}

/** Finding a socket's processes reads every descriptor on the host, so the last answer is kept. */
let compared: { readonly key: string; readonly isUnrelated: boolean } | undefined;

/** True if no process has both sockets open. False if that is unknown. */
async function areUnrelated(inodes: readonly [string, string]): Promise<boolean> {
  const key = inodes.join();
  if (compared?.key === key) return compared.isUnrelated;
  const holders = await findSocketHolders(
    inodes.map((inode) => ({ inode })),
    (argv, keptBytes) => runHostUtility(argv, 5000, keptBytes),
  );
  if (!holders.ok) return false;
  const [one = [], other = []] = holders.value.values();
  const isUnrelated = one.length > 0 && other.length > 0 &&
    !one.some(({ pid }) => other.some((holder) => holder.pid === pid));
  compared = { key, isUnrelated };
  return isUnrelated;
}

function withCertificate(
  result: HealthCheckResult,
  server: HttpsCheckEndpoint | undefined,
): HealthCheckResult {
  if (server === undefined || result.verdict !== "passed") return result;
  const reading = certificates.lookUp(server);
  if (reading === null) return result;
  return reading.ok
    ? { ...result, certificate: reading.value }
    : { ...result, detail: `${result.detail}; certificate expiry unknown: ${reading.problem}` };
}

export const loopbackFor = (address: string): string => address.includes(":") ? "::1" : "127.0.0.1";

const bytesOf = (address: string): FfiByteBuffer =>
  address.includes(":") && parseIpv6(address) || ipv4Bytes(parseIpv4(address) ?? 0);

/** Netlink constants for looking up the route to an address. Source: rtnetlink(7). */
const RTM_GETROUTE = 26;
const RTA_DST = 1;
const RTN_LOCAL = 2;
const RTM_TYPE_OFFSET = 7;

/** True if connections to this address stay on this host. */
export function isLocalAddress(text: string): boolean {
  const address = bytesOf(text);
  const rtmsg = new Uint8Array(12);
  rtmsg.set([address.length === 4 ? AF_INET : AF_INET6, 8 * address.length]);
  const route = requestNetlinkObject(RTM_GETROUTE, buildNetlinkBody(rtmsg, [[RTA_DST, address]]));
  // If the route query fails for lack of OS resources, such as file descriptors, treat the address
  // as local. The health check's connection will then fail in the same way, and report the real
  // cause.
  if (!route.ok) return isOutOfOsResourcesErrno(route.problem.name);
  return route.value[0]?.body.getUint8(RTM_TYPE_OFFSET) === RTN_LOCAL;
}

/**
 * The inode of the TCP socket that listens on this address and port. It reads /proc instead of
 * connecting, because with ip_nonlocal_bind the host may not have the address yet.
 */
async function findListener(address: FfiByteBuffer, port: number): Promise<string | null> {
  const hex = Buffer.from(address).swap32().toString("hex");
  const wanted = `${hex}:${port.toString(16).padStart(4, "0")}`.toUpperCase();
  const file = await Deno.open(address.length === 4 ? "/proc/net/tcp" : "/proc/net/tcp6");
  let partialLine = "";
  for await (const part of file.readable) {
    const lines = (partialLine + Buffer.from(part).toString()).split("\n");
    partialLine = lines.pop() ?? "";
    for (const line of lines) {
      const { 1: local, 3: state, 9: inode = null } = line.trim().split(/ +/);
      // The kernel lists a header line (`st`), then all listening sockets (state `0A`), then the
      // connections. Stop at the first connection.
      if (state !== "0A" && state !== "st") return null;
      if (local === wanted) return inode;
    }
  }
  return null;
}
