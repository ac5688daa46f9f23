/**
 * Opens the services' ports in firewalld, and that of a link that a running cluster gains.
 *
 * A port that only one node admits fails at the first move, but a service may also listen on ports
 * that must stay closed. So hb opens a port only if it was requested, or if a node already admits it
 * from all clients. It names the other ports.
 */
import {
  buildFirewallCmdArgv,
  configuredVipAddresses,
  firewallCmdPortArguments,
  type FirewalldRules,
  type FirewallProtocol,
  firewallRuleSetsBlockingPort,
  type FirewallZonePort,
  firewallZonesForClientTraffic,
  heartbeatFirewallPorts,
} from "../../config/mod.ts";
import { readFirewalldRulesLazily, type ShellScriptResult } from "../../host/mod.ts";
import { getOrInsertComputed, ok, refuse, shellCommand } from "../../base/mod.ts";
import { type ClusterConfig, isStorageAgent, type LinkConfig } from "../../model/mod.ts";
import { OPENED_PORTS_FILE } from "../install/firewall.ts";
import type { CliIo } from "../io.ts";
import { runAllOrAbort } from "../ssh/failure.ts";
import { type RootShellHost, sh } from "../ssh/host.ts";
import type { HostInspectionResult } from "./inventory.ts";
import { distinctPorts, formatPort, readUnitPorts, type ServicePort } from "./listeners.ts";
import { findHostAddressInSameSubnet } from "./network.ts";
import type { OpenedPort, ProcedureStep } from "../ssh/procedure.ts";
import { healthCheckEndpointOnVirtualIp } from "./services.ts";

/** A node that may run the services. */
export type ServiceNode = Pick<HostInspectionResult, "host" | "addresses">;

export interface PortPlan {
  readonly steps: readonly ProcedureStep[];
  /** For each running unit, a line that lists its ports. */
  readonly found: readonly string[];
  /** The ports that stay closed, and the failures to find ports. */
  readonly warnings: readonly string[];
  /** The units that run on no node, so that their ports are unknown. */
  readonly stopped: readonly string[];
  readonly hasFirewall: boolean;
  /** True if the firewalls may keep the nodes themselves from the `unnamed` port. */
  readonly isRestricted: boolean;
}

/**
 * @param requested the ports to open besides those that a health check names on a virtual IP.
 * @param unnamed a port that its health check does not open.
 */
export async function planPorts(
  nodes: readonly ServiceNode[],
  config: ClusterConfig,
  requested: readonly ServicePort[] = [],
  unnamed?: number,
): Promise<PortPlan> {
  const vips = [...configuredVipAddresses(config)];
  const names = config.resources.flatMap(({ agent }) =>
    agent.class === "systemd" && !isStorageAgent(agent) ? agent.type : []
  );
  const units = await runAllOrAbort(names, async (name) => {
    const found = await runAllOrAbort(
      nodes,
      ({ host }) => readUnitPorts(host, name),
    );
    const ports = distinctPorts(found.flatMap((one) => one?.ok ? one.value : []));
    const problems = found.flatMap((one) => one?.ok === false ? `Warning: ${one.problem}` : []);
    return { name, ports, problems, isRunning: found.some((one) => one !== null) };
  });
  const checked = config.resources.flatMap((one) =>
    healthCheckEndpointOnVirtualIp(one, vips) ?? []
  );
  const firewalls = vips.length === 0 || names.length + checked.length + requested.length === 0
    ? []
    : (await runAllOrAbort(nodes, readFirewall)).flatMap((one) => one ?? []);
  const steps: ProcedureStep[] = [];
  const warnings = units.flatMap(({ problems }) => problems);
  for (const vip of vips) {
    const wanted = distinctPorts([
      ...requested,
      ...checked.filter(({ host, port }) => host === vip && port !== unnamed).map((
        { port, protocol },
      ): ServicePort => ({ port, protocol: protocol ?? "tcp" })),
    ]);
    for (const port of wanted) {
      steps.push(...firewalls.flatMap((one) => accessTo(one, vip, port).steps));
    }
    for (const { name, ports } of units) {
      for (const port of ports.filter((one) => !wanted.map(formatPort).includes(formatPort(one)))) {
        const all = firewalls.map((one) => accessTo(one, vip, port));
        const open = all.find(({ admits }) => admits === "all");
        const blocking = all.filter(({ admits }) => admits === "none");
        if (open !== undefined) {
          const why = (where: string): string =>
            where === open.node ? "until now only in the runtime rules" : `as on ${open.node}`;
          const copies = all.filter(({ admits }) => admits !== "some").flatMap((one) => one.steps);
          steps.push(
            ...copies.map((step) => ({ ...step, what: `${step.what}, ${why(step.where)}` })),
          );
        } else if (blocking.length > 0) warnings.push(closedPortWarning(name, port, blocking, all));
      }
    }
  }
  return {
    steps: [...new Map(steps.map((step) => [`${step.where} ${step.what}`, step])).values()],
    found: units.filter(({ isRunning, problems }) => isRunning && problems.length === 0).map((
      { name, ports },
    ) =>
      ports.length === 0
        ? `No process of ${name} listens on a port that clients can reach`
        : `${name} listens on ${ports.map(formatPort).join(", ")}`
    ),
    warnings: [...new Set(warnings)],
    stopped: units.filter(({ isRunning }) => !isRunning).map(({ name }) => name),
    hasFirewall: firewalls.length > 0,
    isRestricted: unnamed !== undefined &&
      vips.some((vip) =>
        firewalls.some((one) =>
          accessTo(one, vip, { port: unnamed, protocol: "tcp" }).admits !== "all"
        )
      ),
  };
}

export function printPorts({ found, warnings }: PortPlan, io: CliIo): void {
  if (found.length > 0) io.print(found);
  warnings.forEach((line) => io.printError(line));
}

/**
 * Prints the ports of a plan. Returns the function to call after the services have started. It
 * opens the ports of the units that were stopped, and prints the warnings.
 * @param replan returns a plan for the hosts' current state.
 * @param isConfirmed true if the administrator confirms the plan before the function is called.
 */
export function announcePorts(
  plan: PortPlan,
  replan: () => Promise<PortPlan>,
  isConfirmed: boolean,
  io: CliIo,
): () => Promise<void> {
  if (plan.found.length > 0) io.print(plan.found);
  const isPending = plan.stopped.length > 0 && isConfirmed;
  if (plan.stopped.length > 0) {
    io.print(
      `The ports of ${plan.stopped.join(", ")} are unknown until the service runs` +
        (isPending && plan.hasFirewall
          ? ". If one of them is open on one node, hb will then open it on the others"
          : ""),
    );
  }
  return async () => {
    if (!isPending) return plan.warnings.forEach((line) => io.printError(line));
    const later = await replan();
    printPorts(later, io);
    for (const { where, what, run } of later.steps) {
      io.print(`${where}: ${what}`);
      await run();
    }
  };
}

function closedPortWarning(
  unit: string,
  port: ServicePort,
  blocking: readonly Access[],
  all: readonly Access[],
): string {
  const namesOf = (some: readonly Access[]): string => some.map(({ node }) => node).join(", ");
  const restricted = all.filter(({ admits }) => admits === "some");
  const commands = [...Map.groupBy(blocking, ({ command }) => command)]
    .map(([command, some]) => `on ${namesOf(some)}: ${command}`);
  return `Warning: closed port: ${unit} listens on ${
    formatPort(port)
  }, which firewalld blocks on ` +
    `${namesOf(blocking)}. ` +
    (restricted.length > 0
      ? `It is open for some clients on ${namesOf(restricted)}; copy that rule`
      : `If clients need it, run ${commands.join("; and ")}`);
}

/** How one node's firewall treats the clients of one port on a virtual IP. */
interface Access {
  readonly node: string;
  /** `some` means a rich rule, or only one of the clients' zones. Null outside the subnet. */
  readonly admits: "all" | "some" | "none" | null;
  readonly steps: readonly ProcedureStep[];
  /** The steps as one command line. */
  readonly command: string;
}

function accessTo({ node, rules }: Firewall, vip: string, { port, protocol }: ServicePort): Access {
  const { host } = node;
  const { complete, unrestricted } = rules[protocol];
  const own = findHostAddressInSameSubnet(node, vip);
  const zones = own
    ? firewallZonesForClientTraffic(complete, own.interface, `${vip}/${own.prefix}`)
    : [];
  const isOpen = (view: FirewalldRules) => (zone: string): boolean =>
    !firewallRuleSetsBlockingPort(view, { zone, port }).includes("runtime");
  const commands = zones.map((zone) => ({
    zone,
    command: commandTo("add", complete, { zone, port }, protocol),
  })).filter(({ command }) => command !== "");
  return {
    node: host.name,
    admits: zones.length === 0
      ? null
      : zones.every(isOpen(unrestricted))
      ? "all"
      : zones.some(isOpen(complete))
      ? "some"
      : "none",
    steps: commands.map(({ zone, command }) => ({
      where: host.name,
      what: `open ${port}/${protocol} in firewalld zone ${zone}`,
      run: () => host.run(command),
      opens: [openedPort(host, complete, { zone, port }, protocol)],
    })),
    command: commands.map(({ command }) => command).join(" && "),
  };
}

/** Changes the rule sets that now block the port. Empty if there are none. */
const commandTo = (
  verb: "add" | "remove",
  rules: FirewalldRules,
  port: FirewallZonePort,
  protocol: FirewallProtocol,
): string =>
  firewallRuleSetsBlockingPort(rules, port).map((scope) =>
    shellCommand(buildFirewallCmdArgv(scope, ...firewallCmdPortArguments(verb, port, protocol)))
  ).join(" && ");

const openedPort = (
  host: RootShellHost,
  rules: FirewalldRules,
  port: FirewallZonePort,
  protocol: FirewallProtocol,
): OpenedPort => ({
  host,
  name: `${port.port}/${protocol} in firewalld zone ${port.zone}`,
  close: commandTo("remove", rules, port, protocol),
});

/** Closes the ports that the steps have opened. Returns the lines that report the result. */
export async function closeOpenedPorts(steps: Iterable<ProcedureStep>): Promise<readonly string[]> {
  const lines: string[] = [];
  for (const { host, name, close } of [...steps].flatMap(({ opens = [] }) => opens)) {
    const { status, stderr } = await host.shell.run(close);
    lines.push(
      status === 0
        ? `Port closed: ${host.name}: ${name}`
        : `Port not closed: ${host.name}: ${stderr.trim()}. Run there: ${close}`,
    );
  }
  return lines;
}

/** Returns the steps that open the links' ports, and record them for `hb install --uninstall`. */
export async function planLinkPorts(
  node: ServiceNode,
  config: ClusterConfig,
  links: readonly LinkConfig[] = config.links,
): Promise<readonly ProcedureStep[]> {
  const { host, addresses } = node;
  const rules = (await readFirewall(node))?.rules.udp.complete;
  if (rules === undefined) return [];
  const interfaces = addresses.map((one) => ({ name: one.interface, addresses: [one.address] }));
  const ports = heartbeatFirewallPorts(rules, { ...config, links }, host.name, {
    interfaces,
  });
  return ports.flatMap((one) => {
    const command = commandTo("add", rules, one, "udp");
    const opened = openedPort(host, rules, one, "udp");
    const [record, forget] = firewallRuleSetsBlockingPort(rules, one).includes("permanent")
      ? [
        sh` && echo ${one.zone} ${one.port} >>${OPENED_PORTS_FILE}`,
        sh` && if [ -e ${OPENED_PORTS_FILE} ]; then ` +
        sh`sed -i ${`\\|^${one.zone} ${one.port}$|d`} ${OPENED_PORTS_FILE}; fi`,
      ]
      : ["", ""];
    return command === "" ? [] : {
      where: host.name,
      what: `open ${one.port}/udp in firewalld zone ${one.zone}`,
      run: () => host.run(command + record),
      opens: [{ ...opened, close: opened.close + forget }],
    };
  });
}

interface Firewall {
  readonly node: ServiceNode;
  /** `unrestricted` omits rich rules, which may admit a port only from some sources. */
  readonly rules: Readonly<
    Record<FirewallProtocol, Readonly<Record<"complete" | "unrestricted", FirewalldRules>>>
  >;
}

/** Returns null if firewalld is not running. Each command runs once, because firewall-cmd is slow. */
async function readFirewall(node: ServiceNode): Promise<Firewall | null> {
  const host: RootShellHost = node.host;
  const results = new Map<string, Promise<ShellScriptResult>>();
  const run = (script: string) =>
    getOrInsertComputed(results, script, () => host.shell.run(script));
  const read = async (protocol: FirewallProtocol, edit: (listing: string) => string) => {
    const rules = await readFirewalldRulesLazily({
      runTool: async (argv) => {
        const { status, stdout, stderr } = await run(shellCommand(argv));
        return { status, output: (status === 0 ? edit(stdout) : stderr).trim() };
      },
      readFile: async (path) => {
        const { status, stdout, stderr } = await run(sh`cat ${path}`);
        return status === 0 ? ok(stdout) : refuse(stderr);
      },
    }, protocol);
    if (rules === null) return null;
    return rules.ok ? rules.value : host.fail(`cannot read the firewall: ${rules.problem}`);
  };
  const views = async (protocol: FirewallProtocol) => {
    const complete = await read(protocol, (listing) => listing);
    const unrestricted = await read(
      protocol,
      (listing) => listing.replaceAll(/^\s+rule .*$/gm, ""),
    );
    return complete && unrestricted && { complete, unrestricted };
  };
  const [tcp, udp] = [await views("tcp"), await views("udp")];
  return tcp && udp && { node, rules: { tcp, udp } };
}
