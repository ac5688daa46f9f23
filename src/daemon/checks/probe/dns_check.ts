/**
 * The DNS health check. Any response passes, because a server may hide its version. But a resolver
 * discards a response from another address than it queried, so the check does too.
 */
import { dnsQuery, dnsResponseCode } from "../../../base/mod.ts";
import {
  formatMillis,
  type HealthCheckEndpoint,
  type HealthCheckResult,
  type SingleHealthCheckRunSettings,
} from "../../../model/mod.ts";
import { bootNow } from "../../../host/system/clock.ts";
import { awaitWithTimeout } from "../../../host/system/time_limit.ts";
import { EXHAUSTION, stallSince, type TcpOrHttpCheckOptions } from "./network_check.ts";
import { resolveHostnameToAddresses } from "./resolve.ts";

/** The queries of one attempt, so that a lost datagram does not fail it. */
const QUERIES = 3;

export async function runDnsCheck(
  { timeout }: SingleHealthCheckRunSettings,
  { host, port }: HealthCheckEndpoint,
  { signal, redirect = (address) => address }: TcpOrHttpCheckOptions,
): Promise<HealthCheckResult> {
  const lookup = resolveHostnameToAddresses(host).catch(() => null);
  const [address] = await awaitWithTimeout(timeout, lookup, signal) ?? [];
  if (address === undefined) {
    return { verdict: "unknown", cause: "dns", detail: "cannot resolve the host name" };
  }
  const servers = new Set<string>();
  const [id, start] = [Math.floor(Math.random() * 0x10000), bootNow()];
  let socket: Deno.DatagramConn | undefined;
  try {
    const any = address.includes(":") ? "::" : "0.0.0.0";
    socket = Deno.listenDatagram({ transport: "udp", hostname: any, port: 0 });
    const response = receive(socket, id, servers);
    // Closing the socket rejects it.
    response.catch(() => {});
    for (let sent = 0; sent < QUERIES && !signal?.aborted; sent++) {
      // If a virtual IP has left since the last query, its new node would answer.
      const hostname = redirect(address);
      servers.add(hostname);
      await socket.send(dnsQuery(id), { transport: "udp", hostname, port });
      const result = await awaitWithTimeout(timeout / QUERIES, response, signal);
      if (result !== null) return result;
    }
    const detail = `no DNS response within ${formatMillis(timeout)}`;
    return stallSince(start, timeout) ?? { verdict: "failed", cause: "timeout", detail };
  } catch (error) {
    const { message } = error as Error;
    const detail = message.replace(/ \(os error \d+\)/, "");
    return EXHAUSTION.test(message)
      ? { verdict: "unknown", cause: "exhausted", detail }
      : { verdict: "failed", cause: "unreachable", detail: `cannot send the query: ${detail}` };
  } finally {
    socket?.close();
  }
}

async function receive(
  socket: Deno.DatagramConn,
  id: number,
  servers: ReadonlySet<string>,
): Promise<HealthCheckResult> {
  for (const buffer = new Uint8Array(512);;) {
    const [packet, from] = await socket.receive(buffer);
    const code = dnsResponseCode(packet, id);
    if (code === null) continue;
    const { hostname } = from as Deno.NetAddr;
    return servers.has(hostname)
      ? { verdict: "passed", cause: null, detail: `DNS response ${code}` }
      : {
        verdict: "failed",
        cause: "status",
        detail: `the DNS response came from ${hostname}, so clients discard it`,
      };
  }
}
