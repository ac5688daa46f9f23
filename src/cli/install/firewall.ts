/**
 * Opens and closes the heartbeat ports in firewalld. hb adds port rules instead of defining a
 * firewalld service. A new service would need a firewalld reload, which discards the
 * administrator's runtime rules.
 */
import {
  firewallCmdPortArguments,
  FIREWALLD_RULE_SET_NAMES,
  type FirewalldRules,
  type FirewalldRuleSetName,
  firewallRuleSetsBlockingPort,
  type FirewallZonePort,
  heartbeatFirewallPorts,
  parseConfig,
} from "../../config/mod.ts";
import { readFirewalldRulesLazily, runFirewallCmdLazily } from "../../host/mod.ts";
import { asNodeName } from "../../model/mod.ts";
import { DEFAULT_CONFIG_PATH } from "../command.ts";
import {
  type HbInstallContext,
  type InstallStepErrorOrNull,
  printAndRecordInstallChange,
} from "./job.ts";
import type { CliIo } from "../io.ts";

const DEFAULT_PORT = 694;

/**
 * The file that lists the permanent firewalld rules that hb added, so that uninstalling removes no
 * other rules.
 */
export const OPENED_PORTS_FILE = "/etc/hb/firewall-ports";

const describe = ({ zone, port }: FirewallZonePort): string => `${port}/udp in zone ${zone}`;

export async function openHeartbeatPortsInFirewall(
  job: HbInstallContext,
): Promise<InstallStepErrorOrNull> {
  const firewall = await readFirewalldRulesLazily(job.io, "udp");
  if (firewall === null) return null;
  if (!firewall.ok) return `Cannot read the firewall: ${firewall.problem}`;
  const ports = await neededPorts(firewall.value, job);
  for (const [name, needed] of new Map(ports.map((port) => [describe(port), port]))) {
    const closed = firewallRuleSetsBlockingPort(firewall.value, needed);
    const problem = await change(job, closed, firewallCmdPortArguments("add", needed)) ??
      (closed.includes("permanent") && !job.isTrial ? await record(needed, job.io) : null);
    if (problem !== null) return problem;
    if (closed.length === 0) job.io.print(`already open: firewalld: ${name}`);
    else printAndRecordInstallChange(job, "opened", `firewalld: ${name}`);
  }
  return null;
}

/**
 * Returns the ports of the configured links. A host that is not configured yet gets the default
 * port in the default zone.
 */
async function neededPorts(
  firewall: FirewalldRules,
  { io, changed }: HbInstallContext,
): Promise<readonly FirewallZonePort[]> {
  const text = changed.includes(DEFAULT_CONFIG_PATH)
    ? null
    : await io.readFile(DEFAULT_CONFIG_PATH);
  const config = text?.ok ? parseConfig(text.value, DEFAULT_CONFIG_PATH).config : null;
  const node = asNodeName(io.hostname());
  return config?.nodes.some(({ name }) => name === node)
    ? heartbeatFirewallPorts(firewall, config, node, io.hostFacts(config.keysFile))
    : [{ zone: firewall.defaultZone, port: DEFAULT_PORT }];
}

export async function closeHeartbeatPortsInFirewall(
  job: HbInstallContext,
): Promise<InstallStepErrorOrNull> {
  const { io, isTrial } = job;
  const [firewall, opened] = [
    await readFirewalldRulesLazily(io, "udp"),
    await recordedPorts(io),
  ];
  if (firewall === null) {
    for (const port of opened) io.print(`kept (firewalld is not running): ${describe(port)}`);
    return null;
  }
  if (!firewall.ok) return `Cannot read the firewall: ${firewall.problem}`;
  for (const scope of FIREWALLD_RULE_SET_NAMES) {
    for (const { name, services } of firewall.value[scope]) {
      const rules = opened.filter(({ zone }) => zone === name)
        .map((port) => ({
          what: describe(port),
          options: firewallCmdPortArguments("remove", port),
        }));
      if (services.includes("hb")) {
        const options = [`--zone=${name}`, "--remove-service=hb"];
        rules.push({ what: `service hb in zone ${name}`, options });
      }
      for (const { what, options } of rules) {
        const problem = await change(job, [scope], options);
        if (problem !== null) return problem;
        printAndRecordInstallChange(job, "closed", `firewalld: ${what} (${scope})`);
      }
    }
  }
  const problem = isTrial || opened.length === 0 ? null : await io.removeFile(OPENED_PORTS_FILE);
  return problem === null ? null : `Cannot remove ${OPENED_PORTS_FILE}: ${problem}`;
}

async function change(
  { io, isTrial }: HbInstallContext,
  scopes: readonly FirewalldRuleSetName[],
  options: readonly string[],
): Promise<InstallStepErrorOrNull> {
  for (const scope of isTrial ? [] : scopes) {
    const changed = await runFirewallCmdLazily(io, scope, ...options);
    if (!changed.ok) return `Cannot change the firewall: ${changed.problem}`;
  }
  return null;
}

async function recordedPorts(io: CliIo): Promise<readonly FirewallZonePort[]> {
  const text = await io.readFile(OPENED_PORTS_FILE);
  const lines = text.ok ? [...text.value.matchAll(/^([^#\s]+) (\d+)$/gm)] : [];
  return lines.map(([, zone = "", port]) => ({ zone, port: Number(port) }));
}

async function record(added: FirewallZonePort, io: CliIo): Promise<InstallStepErrorOrNull> {
  const lines = [...await recordedPorts(io), added].map(({ zone, port }) => `${zone} ${port}\n`);
  const text = ["# hb install --uninstall closes these UDP ports.\n", ...new Set(lines)].join("");
  const problem = await io.putInPlace({ path: OPENED_PORTS_FILE, mode: 0o644, text });
  return problem === null ? null : `Cannot write ${OPENED_PORTS_FILE}: ${problem}`;
}
