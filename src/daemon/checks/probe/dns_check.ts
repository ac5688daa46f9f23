/**
 * The DNS health check. Any response to a local question shows that the server works. Only then does
 * it get the `lookup`, so a lost forwarder is a wrong response, and no reason for a restart.
 */
import {
  dnsQuery,
  type DnsQuestion,
  dnsResponseCode,
  LOCAL_QUESTIONS,
  lookupOf,
} from "../../../base/mod.ts";
import {
  formatMillis,
  type HealthCheckEndpoint,
  type HealthCheckResult,
  type Millis,
  millisBetween,
  type SingleHealthCheckRunSettings,
} from "../../../model/mod.ts";
import { bootNow } from "../../../host/system/clock.ts";
import { awaitWithTimeout } from "../../../host/system/time_limit.ts";
import { EXHAUSTION, stallSince, type TcpOrHttpCheckOptions } from "./network_check.ts";
import { resolveHostnameToAddresses } from "./resolve.ts";

/** A lost datagram must not fail the attempt. */
const thrice = (first: DnsQuestion, second: DnsQuestion = first): readonly DnsQuestion[] => [
  first,
  second,
  second,
];

const passed = (detail: string): HealthCheckResult => ({ verdict: "passed", cause: null, detail });
const wrong = (detail: string): HealthCheckResult => ({
  verdict: "failed",
  cause: "status",
  detail,
});

export async function runDnsCheck(
  { timeout, lookup }: SingleHealthCheckRunSettings,
  { host, port }: HealthCheckEndpoint,
  options: TcpOrHttpCheckOptions,
): Promise<HealthCheckResult> {
  const addresses = resolveHostnameToAddresses(host).catch(() => null);
  const [address] = await awaitWithTimeout(timeout, addresses, options.signal) ?? [];
  if (address === undefined) {
    return { verdict: "unknown", cause: "dns", detail: "cannot resolve the host name" };
  }
  const [server, start] = [{ host: address, port }, bootNow()];
  const silence = `no DNS response within ${formatMillis(timeout)}`;
  try {
    const local = await exchangeDns(server, thrice(...LOCAL_QUESTIONS), timeout, options);
    if (local === null) {
      return stallSince(start, timeout) ?? { verdict: "failed", cause: "timeout", detail: silence };
    }
    if (local.stranger !== undefined) {
      return wrong(`the DNS response came from ${local.stranger}, so clients discard it`);
    }
    if (lookup === undefined) return passed(`DNS response ${local.code}`);
    const left = Math.max(0, timeout - millisBetween(start, bootNow()));
    const found = await exchangeDns(server, thrice(lookupOf(lookup)), left, options);
    if (found === null) return stallSince(start, timeout) ?? wrong(`${silence} for ${lookup}`);
    return (found.code === "NOERROR" ? passed : wrong)(`DNS response ${found.code} for ${lookup}`);
  } catch (error) {
    const { message } = error as Error;
    const detail = message.replace(/ \(os error \d+\)/, "");
    return EXHAUSTION.test(message)
      ? { verdict: "unknown", cause: "exhausted", detail }
      : { verdict: "failed", cause: "unreachable", detail: `cannot send the query: ${detail}` };
  }
}

interface DnsResponse {
  readonly code: string;
  readonly packet: Uint8Array;
  /** Its source, if that is another address than the queried one. */
  readonly stranger?: string;
}

/** Sends the questions in turn, until one gets a response. */
export async function exchangeDns(
  { host, port }: HealthCheckEndpoint,
  questions: readonly DnsQuestion[],
  timeout: Millis,
  { signal, redirect = (address) => address }: TcpOrHttpCheckOptions,
): Promise<DnsResponse | null> {
  const [id, servers] = [Math.floor(Math.random() * 0x10000), new Set<string>()];
  const any = host.includes(":") ? "::" : "0.0.0.0";
  const socket = Deno.listenDatagram({ transport: "udp", hostname: any, port: 0 });
  try {
    const response = receive(socket, id, servers);
    // Closing the socket rejects it.
    response.catch(() => {});
    for (const question of questions) {
      if (signal?.aborted) break;
      // If a virtual IP has left since the last query, its new node would answer.
      const hostname = redirect(host);
      servers.add(hostname);
      await socket.send(dnsQuery(id, question), { transport: "udp", hostname, port });
      const result = await awaitWithTimeout(timeout / questions.length, response, signal);
      if (result !== null) return result;
    }
    return null;
  } finally {
    socket.close();
  }
}

async function receive(
  socket: Deno.DatagramConn,
  id: number,
  servers: ReadonlySet<string>,
): Promise<DnsResponse> {
  for (const buffer = new Uint8Array(512);;) {
    const [packet, from] = await socket.receive(buffer);
    const code = dnsResponseCode(packet, id);
    if (code === null) continue;
    const { hostname } = from as Deno.NetAddr;
    return servers.has(hostname) ? { code, packet } : { code, packet, stranger: hostname };
  }
}
