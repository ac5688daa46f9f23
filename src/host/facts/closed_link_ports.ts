/** Finds the heartbeat ports that firewalld blocks, for `hb check` and the daemon's start. */
import {
  buildFirewallCmdArgv,
  firewallCmdPortArguments,
  firewallRuleSetsBlockingPort,
  heartbeatFirewallPorts,
  type HostFacts,
} from "../../config/mod.ts";
import type { ClusterConfig, NodeName } from "../../model/mod.ts";
import { type FirewalldHostIo, readFirewalldRules } from "./firewalld.ts";

/** Returns a warning for each closed port, with the index of its link. */
export async function warnOfFirewalledHeartbeatPorts(
  config: ClusterConfig,
  node: NodeName,
  host: FirewalldHostIo & { readonly hostFacts: (keysFile: string) => HostFacts },
): Promise<readonly { readonly link: number; readonly message: string }[]> {
  const firewall = await readFirewalldRules(host, "udp");
  if (firewall === null) return [];
  if (!firewall.ok) return [{ link: 0, message: `Cannot check the firewall: ${firewall.problem}` }];
  const facts = host.hostFacts(config.keysFile);
  return heartbeatFirewallPorts(firewall.value, config, node, facts).flatMap((needed) => {
    const closed = firewallRuleSetsBlockingPort(firewall.value, needed);
    if (closed.length === 0) return [];
    const when = closed.includes("runtime") ? "" : " after the next reload or reboot";
    const commands = closed.map((scope) =>
      buildFirewallCmdArgv(scope, ...firewallCmdPortArguments("add", needed))
    );
    return {
      link: needed.link,
      message:
        `Firewall blocks heartbeats${when}: ${needed.port}/udp is closed in firewalld zone ` +
        `${needed.zone}; run: ${commands.map((argv) => argv.join(" ")).join("; ")}`,
    };
  });
}
