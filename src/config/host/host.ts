/** Checks a configuration against the local host. */
import {
  formatSpellingSuggestion,
  haveSameNetworkPrefix,
  quoteShellArgument,
} from "../../base/mod.ts";
import {
  isAttachedToLink,
  isVirtualIp,
  type LinkConfig,
  linkInterfaceOnNode,
  LOOPBACK_INTERFACE,
  type NodeName,
  type ResourceConfig,
} from "../../model/mod.ts";
import { canonicalIpv6, isIpv6, parseIpv4Cidr } from "../schema/address.ts";
import { configuredVipInterface, splitSpaceSeparatedParam } from "../schema/vip_params.ts";
import { ipAddressesAddedByResource } from "../check/addresses.ts";
import { explainMissingAgent } from "./agent_files.ts";
import { type AgentMetadataByName, checkAgainstAgentMetaData } from "./agents.ts";
import { checkArbiterTls, type TlsFileReader } from "./arbiter_tls.ts";
import { explainExposedSecretFile } from "../../files/paths/mod.ts";
import { checkSecretFiles, type HostFilePermissionLookup } from "./host_safety.ts";
import { findInsecureFilePermissions } from "./host_trust.ts";
import { missingRequirements, requirementsOf } from "./requirements.ts";
import { describeWidePrefix, findWidePrefixes, type ReadOnLinkRoutes } from "./wide_prefix.ts";
import type { ConfigParseResult } from "../parse.ts";
import { type ConfigProblem, ConfigProblemList } from "../toml/problem.ts";

/** Facts about the local host, which the caller collects. */
export interface HostFacts extends HostFilePermissionLookup {
  /** The host name, as printed by `uname -n`. */
  readonly hostname: string;
  readonly interfaces: readonly InterfaceFacts[];
  /** Absent if the host has no such routes. */
  readonly readOnLinkRoutes?: ReadOnLinkRoutes;
  readonly keysFile: KeysFileFacts;
  /** The agents' meta-data. Absent if the agents were not queried. */
  readonly agents?: AgentMetadataByName;
  /** Absent if keys and certificates must not be read. */
  readonly tls?: TlsFileReader;
}

export interface InterfaceFacts {
  readonly name: string;
  readonly up: boolean;
  readonly broadcast: boolean;
  /** The interface's addresses, each with its prefix length: `10.0.0.1/24`. */
  readonly addresses: readonly string[];
}

export interface KeysFileFacts {
  readonly exists: boolean;
  /** The permission bits, such as 0o600, or null if unknown. */
  readonly mode: number | null;
  /** The owner's user ID, or null if unknown. */
  readonly owner: number | null;
  /** The reason why the file could not be read or used, or null if it is usable. */
  readonly problem: string | null;
}

/**
 * Returns the configuration's problems on this host. The list is empty if the file itself has
 * errors.
 * @param omitsAdvice is for the daemon, which must not touch a `compare` path, because a mount may
 * hang. Its readiness verification reports these requirements.
 * @param toleratesBadTls makes an unusable key or certificate a warning. A node can run without the
 * arbiter, so such a file must not prevent an upgrade or the activation of a committed revision.
 * @param obsoletePaths the paths in `compare` that no node has.
 */
export function checkConfigAgainstHost(
  parsed: ConfigParseResult,
  node: NodeName,
  facts: HostFacts,
  file: string,
  { omitsAdvice = false, toleratesBadTls = () => false, obsoletePaths }: {
    readonly omitsAdvice?: boolean;
    readonly toleratesBadTls?: () => boolean;
    readonly obsoletePaths?: ReadonlySet<string>;
  } = {},
): readonly ConfigProblem[] {
  const { config, locate } = parsed;
  if (config === null) return [];
  const problems = new ConfigProblemList(file);
  const names = config.nodes.map(({ name }) => name);
  if (!names.includes(node)) {
    problems.error(locate(["node"]), explainUnlistedNode(node, names, facts.hostname));
  }
  const keysProblem = explainKeysFile(config.keysFile, facts.keysFile);
  if (keysProblem !== null) problems.error(locate(["cluster", "keys"]), keysProblem);
  const isWitness = config.nodes.some((each) => each.name === node && each.witness);
  const resources = isWitness ? [] : config.resources;
  const required = requirementsOf(config, node)
    .filter(({ severity }) => !omitsAdvice || severity !== "advice")
    .filter(({ comparedPath = "" }) => !obsoletePaths?.has(comparedPath));
  for (const { severity, key, message } of missingRequirements(required, resources, facts)) {
    problems[severity](locate(key), message);
  }
  for (const { path, message } of checkArbiterTls(config, facts)) {
    problems[toleratesBadTls() ? "warning" : "error"](locate(path), message);
  }
  const risks = [
    ...checkSecretFiles(config, facts),
    ...findInsecureFilePermissions(config, node, facts, file),
    ...checkAgainstAgentMetaData({ ...config, resources }, node, facts.agents ?? new Map()),
  ];
  for (const { severity, path, message } of risks) {
    problems[severity](locate(path), message);
  }
  config.links.forEach((link, index) => checkLink(link, index, node, parsed, facts, problems));
  resources.forEach((resource, index) => {
    const path = ["resource", index];
    const unreachable = explainMissingVipInterface(resource, node, facts.interfaces);
    if (unreachable !== null) {
      problems.error(
        locate([...path, "params", unreachable.param]),
        `Cannot bring up ${resource.id}: ${unreachable.reason}`,
      );
    }
    const onlyAddress = explainOnlyHostAddress(resource, facts.interfaces);
    if (onlyAddress !== null) {
      problems.warning(locate(path), `${resource.id} cannot move safely: ${onlyAddress}`);
    }
    const absent = explainMissingAgent(resource.agent, facts);
    if (absent !== null) {
      problems.warning(
        locate([...path, "agent"]),
        `${resource.id} cannot run on this host: ${absent}`,
      );
    }
  });
  const { interfaces, readOnLinkRoutes = () => [] } = facts;
  for (
    const wide of omitsAdvice ? [] : findWidePrefixes(resources, node, interfaces, readOnLinkRoutes)
  ) {
    const index = resources.findIndex(({ id }) => id === wide.resource);
    problems.advice(locate(["resource", index, "params"]), describeWidePrefix(wide, "this host"));
  }
  return problems.inOrder();
}

function explainUnlistedNode(node: string, names: readonly string[], hostname: string): string {
  const called = node === hostname
    ? `this host is called ${node} (uname -n)`
    : `the requested name is ${node}`;
  return `Cannot find this node in the file: ${called}, but the nodes are ${names.join(", ")}; ` +
    `add it, or select a node with --node${formatSpellingSuggestion(node, names)}`;
}

/**
 * Rejects a keys file that is missing, unusable or accessible to other users. Heartbeat applies the
 * same rule (authkeys(5)).
 */
function explainKeysFile(path: string, keys: KeysFileFacts): string | null {
  const thing = `Cannot use keys = "${path}"`;
  if (!keys.exists) {
    return `${thing}: there is no such file; create it once with (umask 077; hb keygen > ` +
      `${quoteShellArgument(path)}), and copy it to every node`;
  }
  const why = explainExposedSecretFile(path, keys.mode, keys.owner) ?? keys.problem;
  return why === null ? null : `${thing}: ${why}`;
}

function checkLink(
  link: LinkConfig,
  index: number,
  node: NodeName,
  { locate }: ConfigParseResult,
  { interfaces }: HostFacts,
  problems: ConfigProblemList,
): void {
  if (link.kind === "serial" || !isAttachedToLink(link, node)) return;
  const at = locate(["link", index, link.interfaces ? "interfaces" : "interface"]);
  const found = interfaces.find(({ name }) => name === linkInterfaceOnNode(link, node));
  if (found === undefined) {
    const absent = explainAbsent(linkInterfaceOnNode(link, node), interfaces);
    return problems.error(at, `Cannot use link ${link.name}: ${absent}`);
  }
  if (!found.up) problems.warning(at, `${link.name} is down: interface ${found.name} is not up`);
  if (link.kind === "bcast") {
    if (found.broadcast) return;
    const reason =
      `interface ${found.name} does not support broadcast; use kind = "ucast" with addresses`;
    return problems.error(at, `Cannot use link ${link.name}: ${reason}`);
  }
  if (link.kind === "mcast") return;
  const own = link.addresses[node];
  if (own === undefined || hasAddress(found, own)) return;
  const owningInterface = interfaces.find((other) => hasAddress(other, own));
  problems.error(
    locate(["link", index, "addresses", node]),
    `Cannot use address ${own} of ${node}: interface ${found.name} of this host ` +
      `has ${found.addresses.join(", ") || "no address"}` +
      (owningInterface === undefined ? "" : `; ${own} is on ${owningInterface.name}`) +
      (owningInterface?.name === LOOPBACK_INTERFACE
        ? '; to follow the routing table, set interface = "lo"'
        : ""),
  );
}

const hasAddress = ({ addresses }: InterfaceFacts, address: string): boolean =>
  addresses.some((held) =>
    held.split("/")[0] === (isIpv6(address) ? canonicalIpv6(address) : address)
  );

function explainAbsent(name: string, interfaces: readonly InterfaceFacts[]): string {
  const names = interfaces.map((found) => found.name);
  return `this host has no interface ${name}; it has ${names.join(", ")}${
    formatSpellingSuggestion(name, names)
  }`;
}

/**
 * Checks that this host has a network interface for a virtual IP. Returns a problem if the
 * configured interface is missing. If no interface is configured, one must be in the address's
 * subnet.
 */
export function explainMissingVipInterface(
  { agent, params }: ResourceConfig,
  node: NodeName,
  interfaces: readonly InterfaceFacts[],
): { readonly param: string; readonly reason: string } | null {
  if (!isVirtualIp(agent)) return null;
  const { address: text = "" } = params;
  const name = configuredVipInterface(params, node);
  if (name !== undefined) {
    return interfaces.some((found) => found.name === name) ? null : {
      param: name === params["interface"] ? "interface" : "interfaces",
      reason: explainAbsent(name, interfaces),
    };
  }
  const networks = interfaces.flatMap((found) =>
    found.addresses.flatMap((held) => parseIpv4Cidr(held) ?? [])
  );
  const outsideSubnets = splitSpaceSeparatedParam(text).find((word) => {
    const vip = parseIpv4Cidr(word);
    return vip !== null &&
      !networks.some(({ address, prefix }) =>
        haveSameNetworkPrefix(vip.address, address, prefix ?? 32)
      );
  });
  if (outsideSubnets === undefined) return null;
  const reason =
    `no interface on this host is in the subnet of ${outsideSubnets}; add interface = "…" to params`;
  return { param: "address", reason };
}

/** Returns a problem if a resource manages the host's only IPv4 address, and otherwise null. */
export function explainOnlyHostAddress(
  resource: ResourceConfig,
  interfaces: readonly InterfaceFacts[],
): string | null {
  const managed = ipAddressesAddedByResource(resource, 0).map(({ address }) => address);
  if (managed.length === 0) return null;
  const held = interfaces.flatMap(({ addresses }) => addresses)
    .map((address) => address.replace(/\/.*/, ""))
    .filter((address) => !/:|^127\.|^169\.254\./.test(address));
  return held.length > 0 && held.every((address) => managed.includes(address))
    ? `the virtual IP ${held[0]} is this host's only address; give the host an address of its own`
    : null;
}
