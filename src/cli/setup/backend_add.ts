/**
 * `hb service add` for a virtual IP that the cluster already has: the service joins that address's
 * group as a backend (`model/config/backends.ts`).
 *
 * A backend that cannot start would move the address, or take it from the clients if it is a single
 * instance. The command therefore starts and tests the backend before it changes the configuration.
 */
import { shellCommand } from "../../base/mod.ts";
import { addResourcesToGroup } from "../../config/mod.ts";
import {
  earlyBackendsOf,
  type GroupConfig,
  healthCheckEndpoint,
  isCheckedAsSite,
  mayDrain,
  type Millis,
  type ResourceConfig,
  statelessClonesOf,
} from "../../model/mod.ts";
import type { ParsedArgs } from "../command.ts";
import { parseTimeoutOption } from "../control/await_effect.ts";
import type { CliIo } from "../io.ts";
import { chooseBackendCheck } from "./backend_check.ts";
import { discoverService } from "./choose_config.ts";
import { withoutOwnedDisks } from "./disk_owners.ts";
import {
  abortProcedure,
  parseConfigOrAbort,
  runAllOrAbort,
  unwrapOrAbort,
} from "../ssh/failure.ts";
import { sendFinalRequest } from "./final_request.ts";
import { diskNamesOf, generateResourceTable, resourceNameOf } from "./first_config.ts";
import { Handover, undoHandovers } from "./handover.ts";
import { type RootShellHost, sh } from "../ssh/host.ts";
import {
  type ClusterStatusConfigAndKeys,
  prepareConfigCommitStep,
  validateOnAllNodes,
} from "./local_cluster.ts";
import {
  pollUntilNoProblem,
  printTables,
  type ProcedurePlan,
  type ProcedureStep,
} from "../ssh/procedure.ts";
import { protect } from "./protection.ts";
import type { BackendRequest } from "./request.ts";
import { getLoadedSystemdUnitOrFail, healthCheckEndpointOnVirtualIp } from "./services.ts";
import { awaitServiceRespondingOnVip } from "./verify.ts";

export async function planBackend(
  request: BackendRequest,
  cluster: ClusterStatusConfigAndKeys,
  hosts: readonly RootShellHost[],
  given: ParsedArgs,
  io: CliIo,
): Promise<ProcedurePlan> {
  const { service, group, address, vip } = request;
  const existing = findBackend(request, cluster);
  const finishWith = (backend: ResourceConfig) => async (timeout: Millis): Promise<void> => {
    const { check } = membersOf(group, cluster)
      .find((one) => healthCheckEndpointOnVirtualIp(one, [vip]) !== null) ?? {};
    // The active node sends the request, because the firewall may admit only the clients.
    const target = { vip, check, isRestricted: true };
    await awaitServiceRespondingOnVip(target, [address, backend], hosts, timeout, io);
    io.print([
      `${backend.id} is a member of the group ${group.name}. hb has opened no port for it.`,
      `To test a failover, run: hb drill ${group.name}`,
    ]);
  };
  if (existing !== undefined) return { phases: [], finish: finishWith(existing) };

  const check = await chooseBackendCheck(request, hosts, io);
  const found = await discoverService({ ...request, check }, hosts, io);
  const { options, readiness, notes, doubts } = withoutOwnedDisks(found, cluster.config, given);
  if (!options.stateless && mayDrain(address)) {
    abortProcedure(
      `${address.id} drains its connections, so every service of ${group.name} must run on all ` +
        `nodes. If ${service} writes no shared data, add --stateless. Otherwise give it its own ` +
        "virtual IP",
    );
  }
  const table = generateResourceTable(options, readiness).join("\n") + "\n";
  const id = resourceNameOf(options);
  const grouped = joinGroup(cluster.text.replace(/\n?$/, "\n") + table, group, id);
  const disks = diskNamesOf(options);
  const { text, notes: protection, steps: fenceTests } = await protect(
    {
      text: disks.length === 0
        ? grouped
        : unwrapOrAbort(addResourcesToGroup(group.name, disks, { before: id })(grouped)),
      doubts,
      existing: cluster.config.resources.map(({ id }) => id),
      isBackend: true,
    },
    options,
    hosts,
    given,
    io,
  );
  const backend = parseConfigOrAbort(text).resources.find((one) => one.id === id)!;
  printTables(table, [...notes, ...protection], given, io);
  const what = `add ${id} to the group ${group.name}`;
  const commit = prepareConfigCommitStep(what, cluster, text, given, io, { isShown: true });
  await validateOnAllNodes(cluster, text, given, io);

  const { nodes, units } = cluster.snapshot;
  const active = units.find(({ name }) => name === group.name)?.holder ??
    abortProcedure(
      `${group.name} is not running, so hb cannot test ${service} in it; see hb status`,
    );
  const runsOn = ({ name }: RootShellHost): boolean =>
    options.stateless ? nodes.some((one) => one.name === name && !one.standby) : name === active;
  const handovers = (await runAllOrAbort(hosts, async (host) => {
    const keepsRunning = options.stateless || runsOn(host);
    const names = [service, ...options.mounts ?? []];
    return (await runAllOrAbort(names, (name) => getLoadedSystemdUnitOrFail(host, name)))
      .filter((unit) => unit.isEnabled || (unit.isActive && !keepsRunning))
      .map((unit) => new Handover(host, unit, options.stateless, keepsRunning));
  })).flat();
  const trials = hosts.filter(runsOn);
  const idle =
    (await runAllOrAbort(trials, async (host) => (await host.unit(service)).isActive ? [] : [host]))
      .flat();
  // The trial may have moved the service and its disks from another node.
  const endTrials = async (): Promise<boolean> => {
    const others = handovers.filter(({ unit, keepsRunning }) => unit.isActive && !keepsRunning);
    const names = [...new Set(others.map(({ unit }) => unit.name))];
    const stop = shellCommand(["systemctl", "stop", "--", ...names]);
    if (names.length > 0) await runAllOrAbort(idle, (host) => host.run(stop));
    return true;
  };
  const timeout = parseTimeoutOption(given, io) ?? 0;
  return {
    phases: [
      fenceTests,
      handovers,
      trials.map((host) => planTrial(host, backend, timeout, io)),
      [commit],
    ],
    recover: (begun) =>
      undoHandovers(
        handovers,
        () => !begun.has(commit) && endTrials(),
        "make sure that hb config does not list it",
      ),
    finish: finishWith(backend),
  };
}

/** Puts the backend last, unless it would then wait for a proxy's check that needs the backend. */
export function joinGroup(text: string, group: GroupConfig, id: string): string {
  const joined = addResourcesToGroup(group.name, [id])(text);
  const appended = joined.ok ? joined.value : abortProcedure(joined.problem);
  const config = parseConfigOrAbort(appended);
  const [previous, last] = statelessClonesOf(config, group.name).slice(-2)
    .map(({ of }) => config.resources.find((one) => one.id === of));
  const waitsForProxy = previous !== undefined && last?.id === id &&
    isCheckedAsSite(previous, config) && !earlyBackendsOf(previous, config).includes(last.id);
  if (!waitsForProxy) return appended;
  // In the output of `hb config`, the proxy is a clone outside the list, and cannot be preceded.
  const inserted = addResourcesToGroup(group.name, [id], { before: previous.id })(text);
  return inserted.ok ? inserted.value : appended;
}

function membersOf(
  { name, members }: GroupConfig,
  { config }: ClusterStatusConfigAndKeys,
): readonly ResourceConfig[] {
  const ids: readonly string[] = [
    ...members,
    ...statelessClonesOf(config, name).map(({ of }) => of),
  ];
  return config.resources.filter(({ id }) => ids.includes(id));
}

/** The member that an earlier run has added. */
export const findBackend = (
  { service, group }: BackendRequest,
  cluster: ClusterStatusConfigAndKeys,
): ResourceConfig | undefined =>
  membersOf(group, cluster).find(({ agent }) =>
    agent.class === "systemd" && agent.type === service
  );

function planTrial(
  host: RootShellHost,
  { agent: { type: unit }, check }: ResourceConfig,
  timeout: Millis,
  io: CliIo,
): ProcedureStep {
  const problem = async (): Promise<string | null> => {
    if (!(await host.unit(unit)).isActive) {
      host.fail(`${unit} has exited. For the cause, run there: journalctl -u ${unit}`);
    }
    const endpoint = check && healthCheckEndpoint(check);
    if (!endpoint) return null;
    const answer = await sendFinalRequest(host, { vip: endpoint.host, check, unit });
    return answer.ok ? null : `${host.name} ${answer.problem}`;
  };
  return {
    where: host.name,
    what: `start ${unit} unless it runs, and test it`,
    run: async () => {
      await host.run(sh`systemctl start -- ${unit}`);
      await pollUntilNoProblem(problem, timeout, io);
    },
  };
}
