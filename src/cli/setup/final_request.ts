/** The request with which `hb setup` tests a service through its virtual IP. */
import { ok, refuse, type Result } from "../../base/mod.ts";
import {
  type HealthCheck,
  healthCheckDisplayName,
  healthCheckEndpoint,
  knownServiceOf,
  scriptCommand,
} from "../../model/mod.ts";
import type { RootShellHost } from "../ssh/host.ts";
import { canPingAddress } from "./network.ts";
import { canConnectOverTcp, probeDns, probeHttp, probeHttps, probeSmtp } from "./probes.ts";

export interface RequestTarget {
  readonly vip: string;
  /** Used if it names the virtual IP. */
  readonly check?: HealthCheck;
  readonly unit?: string;
  /** The service's TCP port, if the check does not name it on the virtual IP. */
  readonly port?: number;
  /** The firewall may admit only some clients, so the active node sends the request. */
  readonly isRestricted?: boolean;
}

export interface Answer {
  readonly text: string;
  /** Why the service itself received no request. */
  readonly untested?: string;
}

const COMMAND_NOT_FOUND = 127;

export async function sendFinalRequest(
  client: RootShellHost,
  { vip, check: given, unit = "", port: ownPort }: RequestTarget,
): Promise<Result<Answer, string>> {
  const endpoint = given && healthCheckEndpoint(given);
  const check = endpoint?.host === vip ? given : undefined;
  const port = check === undefined ? ownPort : endpoint?.port;
  if (port === undefined) {
    const untested = unit === "" ? {} : { untested: "it has no health check on the virtual IP" };
    return await canPingAddress(client, vip)
      ? ok({ text: `${vip} answers a ping`, ...untested })
      : refuse(`cannot ping ${vip}`);
  }
  const [target, where] = [{ host: vip, port }, `${vip} port ${port}`];
  if (check?.dns !== undefined) {
    const code = await probeDns(client, target);
    return code === null
      ? refuse(`gets no DNS response from ${where}/udp`)
      : ok({ text: `${where}/udp returns ${code} to a DNS query` });
  }
  if (check?.smtp !== undefined) {
    return await probeSmtp(client, target)
      ? ok({ text: `${where} sends the SMTP greeting to a client` })
      : refuse(`gets no SMTP greeting from ${where}`);
  }
  let untested = "hb does not know its protocol";
  if (check?.http !== undefined) {
    const http = await probeHttp(client, target, check) ?? await probeHttps(client, target, check);
    const name = healthCheckDisplayName(check);
    if (http?.passed) return ok({ text: `${name} returns ${http.result} to a request` });
    if (http !== null) return refuse(`gets ${http.result} from ${name}`);
    untested = `${client.name} lacks curl`;
  }
  // With a TCP check, the client has failed on the nodes or was not wanted.
  const script = given?.tcp === undefined ? knownServiceOf(unit)?.client?.request : undefined;
  if (script !== undefined) {
    const { status } = await client.runUtility(
      scriptCommand("hb-request", script, unit, port, vip),
    );
    if (status === 0) return ok({ text: `${where} answers the client of ${unit}` });
    if (status !== COMMAND_NOT_FOUND) return refuse(`gets no answer from ${unit} on ${where}`);
    untested = `${client.name} lacks its client`;
  }
  return await canConnectOverTcp(client, target)
    ? ok({ text: `${where} accepts a connection`, untested })
    : refuse(`cannot connect to ${where}`);
}
