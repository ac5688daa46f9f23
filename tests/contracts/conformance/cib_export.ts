/** Compares the CIB that hb writes with Pacemaker's tools and with hb's own converter. */
import { assert, assertEquals } from "@std/assert";
import type { XmlElement } from "../../../src/base/xml/mod.ts";
import { clusterStateFromStatus } from "../../../src/cli/inspect/cluster_source.ts";
import { parseConfig } from "../../../src/config/mod.ts";
import { convertConfigFiles } from "../../../src/interop/convert/mod.ts";
import { PLACEHOLDER_FENCE_AGENT } from "../../../src/interop/tools/cib_writer/fencing.ts";
import { UNEXPORTED_KEYS } from "../../../src/interop/tools/cib_writer/omissions.ts";
import { buildCibFromConfig } from "../../../src/interop/tools/cib_writer/write_cib.ts";
import { buildXmlElement, printXml } from "../../../src/interop/tools/xml.ts";
import {
  type ClusterConfig,
  compareNames,
  type ConstraintResourceSet,
  DEFAULT_FENCING_CONFIG,
  INFINITY,
  isDiskAgent,
  isFencingEnabled,
  isWitness,
  type LocationConstraint,
  PACEMAKER_DEFAULT_CLUSTER_OPTIONS,
  preferredNodeScoresOf,
  type ResourceMetaAttributes,
  type ResourceRole,
} from "../../../src/model/mod.ts";
import { initialScheduleInput } from "../../../src/engine/scheduler/mod.ts";
import { renderSimulationLines, simulateHbCluster } from "../../../src/views/simulation/mod.ts";

const NOW = "2026-03-04T10:00:00Z";

/** The CIB of a cluster in which all nodes are online and nothing runs yet. */
export function idleCib(config: ClusterConfig): string {
  const { attributes, children: [configuration] } = buildCibFromConfig(config, null);
  const online = { in_ccm: true, crmd: "online", join: "member", expected: "member" };
  const states = config.nodes.map(({ name: uname }, index) =>
    buildXmlElement("node_state", { id: index + 1, uname, ...online })
  );
  const sections: readonly XmlElement[] = [configuration!, buildXmlElement("status", {}, states)];
  return printXml(buildXmlElement("cib", { ...attributes, "have-quorum": 1 }, sections)).join("\n");
}

export async function runPacemakerTool(tool: string, args: readonly string[], cib: string) {
  const child = new Deno.Command(tool, {
    args: ["--xml-pipe", ...args],
    env: { LC_ALL: "C", TZ: "UTC" },
    stdin: "piped",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  const [{ code, stdout, stderr }] = await Promise.all([
    child.output(),
    new Blob([cib]).stream().pipeTo(child.stdin),
  ]);
  return {
    code,
    output: new TextDecoder().decode(stdout),
    errors: new TextDecoder().decode(stderr),
  };
}

/** Returns the errors and warnings of crm_verify. */
export async function crmVerifyProblems(cib: string): Promise<readonly string[]> {
  const { code, errors } = await runPacemakerTool("crm_verify", ["-VV"], cib);
  const lines = errors.split("\n").filter((line) =>
    /\S/.test(line) && !/found during check/.test(line)
  );
  assert(code === 0 || lines.length > 0, errors);
  return code === 0 ? [] : lines;
}

/**
 * The starts and promotions of a cold start, as `VERB RESOURCE NODE`, without fence devices and
 * instance numbers. They come from the summary, because crm_simulate stops executing at an agent of
 * the class `heartbeat`.
 */
function changesIn(simulation: string, config: ClusterConfig): readonly string[] {
  const summary = /Transition Summary:\n(.*?)\nExecuting/s.exec(simulation)?.[1] ?? "";
  return [...summary.matchAll(/^ +\* (\w+) +([^\s:]+)\S* +\(.*? (\S+) \)(.*blocked)?/gm)]
    .filter(([, , id, , blocked]) => !blocked && config.resources.some((one) => one.id === id))
    .map(([, verb, id, node]) => `${verb} ${id} ${node}`).toSorted();
}

/**
 * Returns the changes that crm_simulate plans for a cold start. Returns null if the order
 * constraints form a cycle, because crm_simulate then prints only part of a plan.
 */
export async function plannedByPacemaker(config: ClusterConfig): Promise<readonly string[] | null> {
  const { code, output, errors } = await runPacemakerTool(
    "crm_simulate",
    ["-S", "-t", NOW],
    idleCib(config),
  );
  if (errors.includes("Transition failed")) return null;
  assertEquals(code, 0, errors);
  return changesIn(output, config);
}

const inputOf = (config: ClusterConfig) =>
  initialScheduleInput(clusterStateFromStatus(config, null, Date.parse(NOW) / 1000));

export const plannedByHb = (config: ClusterConfig): readonly string[] =>
  changesIn(renderSimulationLines(simulateHbCluster(inputOf(config))).join("\n"), config);

/** Exports the configuration as a CIB, and converts that CIB back as `hb convert` does. */
export function convertExportedCib(config: ClusterConfig): ClusterConfig {
  const files = [{ name: "cib.xml", text: idleCib(config) }];
  const { config: text } = convertConfigFiles(files, (length) => new Uint8Array(length), null);
  const parsed = parseConfig(text, "cluster.toml");
  assert(parsed.config !== null, `${parsed.problems.map(({ message }) => message)}\n${text}`);
  return parsed.config;
}

const byName = <Item extends object>(items: readonly Item[], key: keyof Item) =>
  Object.fromEntries(items.map((item) => [item[key], item]));

/**
 * Returns null for every role but "promoted", because hb ignores the other roles in a location
 * constraint.
 */
const promotedOnly = (role: ResourceRole | null): ResourceRole | null =>
  role === "promoted" ? role : null;
const unlessStarted = (role: ResourceRole | null): ResourceRole | null =>
  role === "started" ? null : role;

/**
 * Returns the settings that a CIB can hold, normalized so that equivalent configurations compare
 * equal. For example, `prefer` becomes location constraints, and `auto_failback = false` becomes an
 * infinite stickiness.
 */
export function normalizedSettingsOf(config: ClusterConfig): object {
  const { fencing, autoFailback } = config;
  const preferences = preferredNodeScoresOf(config)
    .map(({ owner, resource, node, score }): LocationConstraint => ({
      id: `prefer-${owner}-${node}`,
      resource,
      where: { kind: "node", node, score },
      role: null,
      discovery: "always",
    }));
  // Leave the inheritable settings of a group or clone out of the comparison. They are compared on
  // each member instead.
  const container = <One extends { readonly meta: ResourceMetaAttributes }>(one: One) => ({
    ...one,
    prefer: null,
    meta: {
      ...one.meta,
      stickiness: null,
      failureTimeout: null,
      promotedNodeMax: one.meta.promotedNodeMax ?? 1,
      cloneMax: one.meta.cloneMax ?? config.nodes.filter(({ witness }) => !witness).length,
      cloneMin: one.meta.cloneMin ?? 0,
      cloneNodeMax: one.meta.cloneNodeMax ?? 1,
    },
  });
  const sets = <One extends { readonly sets: readonly ConstraintResourceSet[] }>(one: One) => ({
    ...one,
    sets: one.sets.map((set) => ({ ...set, role: unlessStarted(set.role) })),
  });
  return {
    name: config.name,
    noQuorum: config.noQuorum === "fence" && !isFencingEnabled(fencing) ? "stop" : config.noQuorum,
    options: config.options,
    defaults: config.defaults,
    nodes: byName(config.nodes.map((node) => ({ ...node, votes: null })), "name"),
    groups: byName(config.groups.map(container), "name"),
    clones: config.clones.map(container),
    resources: byName(
      config.resources.map((resource) => ({
        ...resource,
        ...Object.fromEntries(UNEXPORTED_KEYS.map((key) => [key, null])),
        // Pacemaker runs the stock agent in place of hb's own.
        ...isDiskAgent(resource.agent) && { agent: { ...resource.agent, provider: "heartbeat" } },
        // IPaddr2 cannot drain, and the export lists that omission.
        params: { ...resource.params, drain: null },
        prefer: null,
        stickiness: autoFailback ? resource.stickiness || 1 : INFINITY,
        // Round down to whole seconds, as Pacemaker does with `failure-timeout`.
        failureTimeout: Math.floor(resource.failureTimeout / 1000),
        onFail: { ...resource.onFail, monitor: null },
        monitors: resource.monitors.map((monitor) => ({
          ...monitor,
          timeout: monitor.timeout ?? resource.timeouts.monitor,
          onFail: monitor.onFail ?? resource.onFail.monitor,
        })),
      })),
      "id",
    ),
    locations: byName(
      [...preferences, ...config.locations].map((one) => ({
        ...one,
        role: promotedOnly(one.role),
      })),
      "id",
    ),
    colocations: config.colocations.map((one) => ({
      ...one,
      resourceRole: unlessStarted(one.resourceRole),
      withRole: unlessStarted(one.withRole),
    })),
    colocationSets: config.colocationSets.map(sets),
    orders: config.orders,
    orderSets: config.orderSets.map(sets),
    fencing: {
      ...fencing,
      enabled: isFencingEnabled(fencing),
      panic: null,
      allowVmWatchdog: null,
      allowManual: null,
      devices: fencing.devices.map((device) => ({
        ...device,
        agent: device.agent.kind === "command"
          ? { kind: "fence", name: PLACEHOLDER_FENCE_AGENT }
          : device.agent,
        from: device.from.filter((node) => !(device.unfencing && isWitness(config, node)))
          .toSorted(),
        // If the CIB has no monitor for a fence device, `hb convert` uses hb's default interval.
        monitor: device.monitor || 60_000,
        verify: null,
        allowSharedPlug: null,
      })),
    },
  };
}

/**
 * Adapts a generated configuration so that hb's plan can be compared with Pacemaker's:
 * - Removes the settings that keep resources stopped, which most generated configurations have.
 * - Removes the settings with which hb and Pacemaker choose differently between equally scored
 *   nodes.
 */
export function withRunnableResources(config: ClusterConfig): ClusterConfig {
  const active = (
    { targetRole: _, managed: __, maintenance: ___, ...meta }: ResourceMetaAttributes,
  ) => meta;
  const enabled = <One extends { readonly meta: ResourceMetaAttributes }>(one: One): One => ({
    ...one,
    meta: active(one.meta),
  });
  return {
    ...config,
    // Reset all cluster options except `symmetric`, in particular the placement strategy. With such
    // a strategy, Pacemaker may break ties by node id, and hb has no node ids.
    options: { ...PACEMAKER_DEFAULT_CLUSTER_OPTIONS, symmetric: config.options.symmetric },
    // Sort the nodes by name, so that hb and Pacemaker break placement ties the same way. Pacemaker
    // uses the order of the names, and hb uses the order in the configuration.
    nodes: config.nodes.toSorted((one, other) => compareNames(one.name, other.name)),
    // Leave out the fence devices. Pacemaker counts them as resources when it breaks placement
    // ties.
    fencing: { ...DEFAULT_FENCING_CONFIG, enabled: false },
    defaults: active(config.defaults),
    resources: config.resources.map(enabled),
    groups: config.groups.map(enabled),
    clones: config.clones.map(enabled),
  };
}
