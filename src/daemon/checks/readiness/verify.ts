/** Verifies that this host could start resources, without starting them. */
import {
  addressesOfVipResources,
  explainMissingVipInterface,
  explainOnlyHostAddress,
  type HostFacts,
  hostPart,
} from "../../../config/mod.ts";
import {
  formatAgentRef,
  isIpAddressAgent,
  type Millis,
  type NodeName,
  type ResourceConfig,
} from "../../../model/mod.ts";
import type {
  ResourceReadinessProblem,
  StandbyReadinessProblem,
} from "../../../engine/node/mod.ts";
import { SingleFlight } from "../../../host/system/shared_calls.ts";
import { awaitWithTimeout } from "../../../host/system/time_limit.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import { SCAN_TIMEOUT } from "../observe/scan_format.ts";
import { PREFLIGHT_TIMEOUT } from "../probe/preflight_unit.ts";
import {
  type DrbdResource,
  drbdResourceOf,
  explainMissingDrbdHandlerTools,
  readDrbdOptions,
} from "./drbd_handlers.ts";
import { verifyAgentInstalled, verifyProgramInstalled } from "./files.ts";
import { explainMissingIpv6, type Ipv6Probe, probeIpv6 } from "./ipv6.ts";
import { runPreflightBesideUnit } from "./outdated_preflight.ts";
import { runPreflightCommand } from "./preflight.ts";
import { readInfluence } from "./test_scan.ts";
import { DECISION_TIMEOUT, type PreflightTest } from "./test_schedule.ts";

/** Runs a preflight's test, or answers without it. Resources with one key share a preflight. */
export type PreflightRunner = (
  resource: ResourceConfig,
  key: string,
  test: PreflightTest,
) => ReturnType<PreflightTest>;

const TOOL_TIMEOUT: Millis = 10_000;
/**
 * The time after which hb abandons a check of whether this host could start a resource. Every
 * command but a preflight has a shorter timeout, so only a blocked file access takes this long.
 */
const BLOCKED_AFTER: Millis = 50_000;
const BLOCKED: StandbyReadinessProblem = {
  kind: "inconclusive",
  reason: "a file system does not respond",
};

const tests = new SingleFlight<StandbyReadinessProblem | null>();

/**
 * Checks each resource's agent, DRBD handlers and `preflight` command (a configured test of whether
 * it could start). The checks run one at a time. An agent or command that several resources use is
 * checked only once.
 */
export async function verifyAgentsAndRunPreflights(
  resources: readonly ResourceConfig[],
  host: Pick<HostFacts, "fileExists" | "commandPath">,
  signal: AbortSignal,
  runPreflight: PreflightRunner = (_resource, _key, test) => test(),
): Promise<readonly ResourceReadinessProblem[]> {
  const results = new Map<string, StandbyReadinessProblem | null>();
  const once = async (
    key: string,
    test: PreflightTest,
    limit = BLOCKED_AFTER,
  ): ReturnType<PreflightTest> => {
    if (!results.has(key) && !signal.aborted) {
      const ended = await awaitWithTimeout(
        limit,
        tests.run(key, test).then((problem) => ({ problem })),
      );
      results.set(key, ended === null ? BLOCKED : ended.problem);
    }
    return results.get(key) ?? null;
  };
  const addresses = addressesOfVipResources(resources);
  const findings: ResourceReadinessProblem[] = [];
  for (const resource of resources) {
    const { id, agent, preflight, overlap } = resource;
    let problem = await once(formatAgentRef(agent), () => verifyAgentInstalled(agent, host));
    const drbd = drbdResourceOf(resource);
    if (drbd !== null) problem ??= await once(JSON.stringify(drbd), () => verifyDrbdTools(drbd));
    if (problem === null && preflight !== undefined) {
      // A resource with `overlap` must be able to start before its virtual IP has moved. Its
      // preflight command therefore fails the test if it cannot bind to that address.
      const key = JSON.stringify([agent, preflight, overlap]);
      const test: PreflightTest = (scan) =>
        runPreflightBesideUnit(resource, async (command) => {
          // Another command reads other files.
          const influence = scan !== undefined && command === preflight
            ? scan.influence
            : await readInfluence({ ...resource, preflight: command }, resources);
          const late = overlap ? new Set<string>() : addresses;
          return await runPreflightCommand(agent, command, influence, late, signal);
        });
      problem = await once(
        key,
        async () =>
          await verifyProgramInstalled(preflight[0] ?? "", host) ??
            await runPreflight(resource, key, test),
        BLOCKED_AFTER + DECISION_TIMEOUT + 2 * (SCAN_TIMEOUT + PREFLIGHT_TIMEOUT),
      );
    }
    if (problem !== null) findings.push({ ...problem, resource: id });
  }
  return findings;
}

async function verifyDrbdTools(drbd: DrbdResource): Promise<StandbyReadinessProblem | null> {
  const run = (argv: readonly [string, ...string[]], keptBytes?: number) =>
    runHostUtility(argv, TOOL_TIMEOUT, keptBytes);
  const options = await readDrbdOptions(drbd, run);
  if (!options.ok) {
    return { kind: "inconclusive", reason: `DRBD resource ${drbd.name}: ${options.problem}` };
  }
  const reason = await explainMissingDrbdHandlerTools(drbd.name, options.value, run);
  return reason === null ? null : { kind: "file", path: "/usr/sbin/cibadmin", reason };
}

export function verifyVipInterfaces(
  resources: readonly ResourceConfig[],
  node: NodeName,
  interfaces: HostFacts["interfaces"],
  probe: Ipv6Probe = probeIpv6,
): readonly ResourceReadinessProblem[] {
  // Remove the virtual IPs from the interfaces' addresses. Only a permanent address may show that
  // an interface belongs to a subnet.
  const virtual = addressesOfVipResources(resources);
  const all = interfaces.map((one) => ({
    ...one,
    addresses: one.addresses.filter((address) => !virtual.has(hostPart(address))),
  }));
  const up = all.filter((one) => one.up);
  return resources.flatMap((resource): readonly ResourceReadinessProblem[] => {
    const vip = asBuiltIn(resource);
    if (explainMissingVipInterface(vip, node, up) === null) {
      const reason = explainMissingIpv6(resource, node, interfaces, probe);
      return reason === null ? [] : [{ kind: "interface", resource: resource.id, reason }];
    }
    const reason = explainOnlyHostAddress(resource, interfaces) ??
      explainMissingVipInterface(vip, node, all)?.reason ??
      "its network interface is down";
    return [{ kind: "interface", resource: resource.id, reason }];
  });
}

/**
 * Converts an IP address resource that has a `nic` parameter to an `hb:vip` resource on the same
 * interface. An alias such as `eth0:1` becomes `eth0`. Other resources are returned unchanged.
 */
function asBuiltIn(resource: ResourceConfig): ResourceConfig {
  const nic = isIpAddressAgent(resource.agent) ? resource.params["nic"]?.split(":")[0] : undefined;
  return nic
    ? { ...resource, agent: { class: "hb", type: "vip" }, params: { interface: nic } }
    : resource;
}
