/** Turns a request for a service's own client into a check that works on the nodes. */
import { quoteShellArgument, shellCommand } from "../../base/mod.ts";
import { knownServiceOf, scriptCommand } from "../../model/mod.ts";
import { runAllOrAbort } from "../ssh/failure.ts";
import type { RootShellHost } from "../ssh/host.ts";
import { mariadbKindOf } from "./mariadb_status.ts";
import { chooseReplicaCheck } from "./replica_check.ts";
import type { RequestedCheck, SetupCommandOptions } from "./request.ts";

export interface ResolvedCheck {
  readonly check: RequestedCheck | null;
  /** A node on which the check passes, if it may fail on a running server. */
  readonly preferred?: string;
  readonly warnings: readonly string[];
}

/** Falls back to a TCP check if the client is missing, or fails where the service runs. */
export async function resolveCheck(
  { service, check, vip, replicated }: SetupCommandOptions,
  hosts: readonly RootShellHost[],
): Promise<ResolvedCheck> {
  if (service === null || check === null) return { check, warnings: [] };
  const { port, isDefault } = check;
  const client = check.kind === "command" ? await findClient(service, port, hosts) : null;
  const warnings = typeof client === "string"
    ? [
      `Warning: weak health check: ${client}. A TCP check passes even if ${service} responds with errors`,
    ]
    : [];
  const loopback = vip.includes(":") ? "::1" : "127.0.0.1";
  const own = typeof client === "string" ? null : client;
  if (replicated) {
    // `ocf:hb:check` takes a shell command.
    const words = own?.command ?? ["bash", "-c", `: </dev/tcp/${loopback}/${port}`];
    const command = words.map(quoteShellArgument);
    const ping: RequestedCheck = { kind: "command", port, isDefault, command };
    const mariadb = mariadbKindOf(own?.command);
    if (mariadb === undefined) return { check: ping, warnings };
    const { strict, ...rest } = await chooseReplicaCheck(service, mariadb, hosts);
    return { check: { ...ping, ...strict }, ...rest };
  }
  if (own !== null) return { check: { ...check, ...own }, warnings };
  if (check.kind !== "command" && check.kind !== "tcp") return { check, warnings };
  const target = knownServiceOf(service)?.blocksSilentClients ? { address: loopback } : {};
  return { check: { ...check, kind: "tcp", ...target }, warnings };
}

/** Returns the client's command, or the reason why it is unusable. */
export async function findClient(
  service: string,
  port: number,
  hosts: readonly RootShellHost[],
): Promise<Required<Pick<RequestedCheck, "command">> & Pick<RequestedCheck, "user"> | string> {
  const client = knownServiceOf(service)?.client;
  if (client === undefined) return `hb knows no client for ${service}`;
  const { user } = client;
  const found = await runAllOrAbort(hosts, async (host) => {
    const { output } = await host.runUtility(
      scriptCommand("hb-client", client.check, service, port),
    );
    const command = output.split("\n");
    const [program = ""] = command;
    if (!await host.succeeds(`command -v ${quoteShellArgument(program)}`)) {
      return `${host.name} lacks ${program}`;
    }
    if (!(await host.unit(service)).isActive) return command;
    const asUser = user === undefined ? [] : ["runuser", "-u", user, "--"];
    const { status } = await host.runUtility([...asUser, ...command]);
    return status === 0 ? command : `${shellCommand(command)} fails on ${host.name}`;
  });
  const [command = ""] = found;
  const problem = found.find((one) => typeof one === "string");
  if (problem !== undefined || typeof command === "string") return problem ?? "";
  return found.every((one) => String(one) === String(command))
    ? { command, ...user !== undefined && { user } }
    : `the nodes need different options for ${command[0]}`;
}
