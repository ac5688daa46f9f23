/** Finds the ports on which a systemd unit accepts clients. */
import type { FirewallProtocol } from "../../config/mod.ts";
import { findUnitPortsLazily } from "../../host/mod.ts";
import { ok, refuse, type Result } from "../../base/mod.ts";
import type { RootShellHost } from "../ssh/host.ts";

export interface ServicePort {
  readonly port: number;
  readonly protocol: FirewallProtocol;
}

export const formatPort = ({ port, protocol }: ServicePort): string => `${port}/${protocol}`;

export const tcpPortsOf = (ports: readonly ServicePort[]): readonly number[] =>
  ports.filter(({ protocol }) => protocol === "tcp").map(({ port }) => port);

export const distinctPorts = (ports: readonly ServicePort[]): readonly ServicePort[] =>
  [...new Map(ports.map(({ port, protocol }) => [`${port}${protocol}`, { port, protocol }]))
    .values()]
    .sort((one, other) => one.port - other.port || one.protocol.localeCompare(other.protocol));

/** Returns null if the unit is not running, because its ports are then unknown. */
export async function readUnitPorts(
  host: RootShellHost,
  unit: string,
): Promise<Result<readonly ServicePort[], string> | null> {
  if (!(await host.unit(unit)).isActive) return null;
  const sockets = await findUnitPortsLazily(unit, host.runUtility);
  return sockets.ok
    ? ok(distinctPorts(sockets.value))
    : refuse(`hb cannot find the ports of ${unit} on ${host.name}: ${sockets.problem}`);
}

/** Lists the unit's ports for an error message. Returns "" if there are none, or they are unknown. */
export async function describeUnitPorts(host: RootShellHost, unit: string): Promise<string> {
  const ports = await readUnitPorts(host, unit);
  return ports?.ok ? ports.value.map(formatPort).join(", ") : "";
}
