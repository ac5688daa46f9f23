/**
 * Classifies the problems found while checking whether a standby node could start a resource. Some
 * are real failures. Others are normal on a standby node, such as a file on an unmounted file
 * system.
 */
import {
  BLOCK_DEVICE_AGENT,
  type ClusterConfig,
  colocationClosureOf,
  FILE_SYSTEM_AGENT,
  isIpAddressAgent,
  mountPointOf,
  type ResourceConfig,
  type ResourceId,
  serviceOfAgent,
  type StandbyReadinessReport,
  truncateWithEllipsis,
  unitsOf,
} from "../../../model/mod.ts";

/**
 * A reason why this host may be unable to start a resource. For a problem with a file, `path` is
 * the file's path after resolving symbolic links.
 */
export type StandbyReadinessProblem =
  & { readonly reason: string }
  & (
    /** `isData` marks a file that is no program, which any earlier resource may create. */
    | { readonly kind: "file"; readonly path: string; readonly isData?: true }
    | { readonly kind: "interface" | "device" | "account" | "preflight" | "inconclusive" }
    /** The preflight has timed out. `timeouts.ts` decides whether that is a failure. */
    | { readonly kind: "timeout" }
  );

export type ResourceReadinessProblem = StandbyReadinessProblem & { readonly resource: ResourceId };

/** The name under which the verification runs in the guard. */
export const READINESS_CHECK = "the readiness check";

/** The findings of a verification that threw. They neither claim readiness nor move a resource. */
export const unverifiedAfterBug = (
  resources: readonly ResourceConfig[],
): readonly ResourceReadinessProblem[] =>
  resources.map(({ id }) => ({
    resource: id,
    kind: "inconclusive",
    reason: "an internal error occurred",
  }));

const INTERFACE = /^(iface-|openvpn|wg-quick@)/;

/**
 * Length limits, in characters, for the messages that explain why this node could not start a
 * resource. `REASON_LIMIT` applies to each message, and `TOTAL_LIMIT` to all messages together.
 */
export const REASON_LIMIT = 400;
const TOTAL_LIMIT = 32 * 1024;

/** A resource that provides storage or a network interface, but is not running on this node. */
interface Provider {
  readonly resource: ResourceConfig;
  readonly related: ReadonlySet<string>;
}

/**
 * Classifies the problems found while checking whether this node could start each resource. A
 * problem is `inconclusive` if a stopped resource could explain it, such as an unmounted file
 * system, or if the check itself was inconclusive. Every other problem is `failed`.
 * @param active the resources that ran on this node during the whole check.
 */
export function splitFailedAndInconclusiveChecks(
  findings: readonly ResourceReadinessProblem[],
  config: ClusterConfig,
  active: ReadonlySet<ResourceId>,
): Pick<StandbyReadinessReport, "failed" | "inconclusive"> {
  const failed: Record<ResourceId, string> = {};
  const inconclusive: Record<ResourceId, string> = {};
  const providers = findings.length === 0 ? [] : absentProviders(config, active);
  const limit = Math.min(REASON_LIMIT, Math.ceil(TOTAL_LIMIT / findings.length));
  for (const finding of findings) {
    const provider = providers.find((one) => explains(one, finding))?.resource.id;
    const isDevice = finding.kind === "device";
    // Such a device never exists on a standby, so its absence leaves no doubt.
    if (isDevice && provider !== undefined) continue;
    const mayBeCreated = isDevice || "isData" in finding;
    const absent = provider ??
      (mayBeCreated ? unknownPredecessorOf(finding.resource, config, active) : undefined);
    const prefix = absent === undefined ? "" : `${absent} is not active on that node, and `;
    const list = absent !== undefined || finding.kind === "inconclusive" ? inconclusive : failed;
    list[finding.resource] = truncateWithEllipsis(prefix + finding.reason, limit);
  }
  return { failed, inconclusive };
}

const absentProviders = (
  config: ClusterConfig,
  active: ReadonlySet<ResourceId>,
): readonly Provider[] =>
  config.resources.filter(({ id, agent }) =>
    !active.has(id) &&
    [FILE_SYSTEM_AGENT, BLOCK_DEVICE_AGENT, INTERFACE].some((one) => one.test(agent.type))
  ).map((resource) => {
    const tied = colocationClosureOf(config, [resource.id]);
    const ordered = config.orders.filter(({ first }) => tied.has(first)).map(({ then }) => then);
    const inSets = config.orderSets.map(({ sets }) => sets.flatMap(({ resources }) => resources))
      .filter((names) => names.some((name) => tied.has(name))).flat();
    return { resource, related: colocationClosureOf(config, [...tied, ...ordered, ...inSets]) };
  });

/** A stopped resource that starts before this one, and may mount storage without hb's knowledge. */
function unknownPredecessorOf(
  id: ResourceId,
  config: ClusterConfig,
  active: ReadonlySet<ResourceId>,
): ResourceId | undefined {
  const { groups, orders, resources } = config;
  const group = groups.find(({ members }) => members.includes(id));
  const firsts = orders.filter(({ then }) => then === id || then === group?.name)
    .map(({ first }): string => first);
  const earlier: readonly string[] = [
    ...group?.members.slice(0, group.members.indexOf(id)) ?? [],
    ...firsts,
    ...unitsOf(config).filter(({ name }) => firsts.includes(name))
      .flatMap(({ members }) => members.map((member) => member.id)),
  ];
  return resources.find((one) =>
    earlier.includes(one.id) && !active.has(one.id) && !isIpAddressAgent(one.agent) &&
    !FILE_SYSTEM_AGENT.test(one.agent.type) && serviceOfAgent(one.agent) === undefined
  )?.id;
}

function explains({ resource, related }: Provider, finding: ResourceReadinessProblem): boolean {
  if (resource.id === finding.resource) return false;
  const isRelated = related.has(finding.resource);
  switch (finding.kind) {
    case "file": {
      if (!FILE_SYSTEM_AGENT.test(resource.agent.type)) return false;
      const directory = mountPointOf(resource)?.replace(/\/*$/, "/");
      return directory === undefined ? isRelated : `${finding.path}/`.startsWith(directory);
    }
    case "device":
      return isRelated && BLOCK_DEVICE_AGENT.test(resource.agent.type);
    case "interface":
      return isRelated && INTERFACE.test(resource.agent.type);
    // A `preflight` command is the administrator's own test of whether a node could start a
    // resource. hb cannot know which files it reads, so any related resource that is not running
    // could explain its failure.
    case "preflight":
    case "timeout":
      return isRelated;
    case "account":
    case "inconclusive":
      return false;
  }
}
