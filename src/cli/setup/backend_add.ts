/**
 * `hb service add` for a virtual IP that the cluster already has: the service joins that address's
 * group as a backend (`model/config/backends.ts`).
 *
 * A backend that cannot start would move the address, or take it from the clients if it is a single
 * instance. The command therefore starts and tests the backend before it changes the configuration.
 */
import {
  healthCheckEndpoint,
  isDiskAgent,
  isServiceAgent,
  isTimer,
  mayDrain,
  type Millis,
  mountPointsOf,
  type ResourceConfig,
} from "../../model/mod.ts";
import type { ParsedArgs } from "../command.ts";
import { parseTimeoutOption } from "../control/await_effect.ts";
import type { CliIo } from "../io.ts";
import { chooseBackendCheck } from "./backend_check.ts";
import { discoverService } from "./discovery.ts";
import { requireUnusedDisks, withoutOwnedDisks } from "./disk_owners.ts";
import { abortProcedure, parseConfigOrAbort, runAllOrAbort } from "../ssh/failure.ts";
import { sendFinalRequest } from "./final_request.ts";
import { generateResourceTable, membersOf, resourceNameOf } from "./first_config.ts";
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
import { Obstacles } from "./obstacles.ts";
import { protect } from "./protection.ts";
import type { BackendRequest } from "./request.ts";
import { getLoadedSystemdUnitOrFail, healthCheckEndpointOnVirtualIp } from "./services.ts";
import { joinGroup, membersOfGroup, withSingleInstances } from "./stack/join.ts";
import { mountsDisk } from "./stack/request.ts";
import { describeHiddenWrites, surveyStack } from "./stack/survey.ts";
import { awaitServiceRespondingOnVip } from "./verify.ts";

export async function planBackend(
  request: BackendRequest,
  cluster: ClusterStatusConfigAndKeys,
  hosts: readonly RootShellHost[],
  given: ParsedArgs,
  io: CliIo,
): Promise<ProcedurePlan> {
  const { group, address, vip } = request;
  const existing = findBackend(request, cluster);
  const finishWith = (backend: ResourceConfig) => async (timeout: Millis): Promise<void> => {
    const { check } = membersOfGroup(group, cluster.config)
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

  const { nodes, units } = cluster.snapshot;
  const { holder, resources: views = [] } = units.find(({ name }) => name === group.name) ?? {};
  const started = views.flatMap(({ id, agent, on }) =>
    on.filter(({ state }) => state !== "stopped").map(({ node }) => ({ id, agent, node }))
  );
  // A disk needs no running service for its test, and its data may have needed their stop.
  const place = holder ?? (request.service === null ? started[0]?.node ?? hosts[0]?.name : null);
  const active = hosts.find(({ name }) => name === place) ??
    abortProcedure(
      `${group.name} is not running, so hb cannot test the new members in it; see hb status`,
    );
  const members = membersOfGroup(group, cluster.config);
  const groupDisks = mountPointsOf(members).map((directory) => ({ directory }));
  const obstacles = new Obstacles();
  const surveyed = await surveyStack({ ...request, groupDisks }, hosts, obstacles);
  requireUnusedDisks(surveyed, cluster.config, given);
  const { disks: newDisks = [], trials: diskTrials = [] } = surveyed.stack ?? {};
  const writer = started.find(({ agent }) => isServiceAgent(agent));
  for (const { mounter = active, directory, hiding } of newDisks) {
    if (writer !== undefined && hiding?.includes(active)) {
      obstacles.add(
        describeHiddenWrites(active, directory, `hb stop ${writer.id}`) + ". Add only the disk",
      );
    }
    if (mounter === active) continue;
    obstacles.add(
      `${mounter.name}: unmount ${directory}, because ${group.name} runs on ${active.name}`,
    );
  }
  const found = await obstacles.require(async () =>
    await discoverService(
      { ...surveyed, check: await chooseBackendCheck(request, hosts, io) },
      hosts,
      io,
    )
  );
  const { options, readiness, notes, doubts } = withoutOwnedDisks(found, cluster.config, given);
  const { disks, services, timers } = membersOf(options);
  const hasState = !options.stateless && disks.length + services.length > 0;
  const base =
    hasState && (mayDrain(address) || disks.length > 0 && members.some((one) => one.stateless))
      ? withSingleInstances(cluster.text, group, cluster.config)
      : { text: cluster.text, notes: [] };
  const table = generateResourceTable(options, readiness).join("\n") + "\n";
  const ids = [...disks, ...services, ...timers];
  const draft = {
    text: ids.reduce(
      (text, id) => joinGroup(text, group, id),
      base.text.replace(/\n?$/, "\n") + table,
    ),
    doubts: obstacles.takeRepairs(doubts),
    existing: cluster.config.resources.map(({ id }) => id),
    isBackend: true,
  };
  const { text, notes: protection, steps: fenceTests } = await obstacles.require(() =>
    protect(draft, options, hosts, given, io)
  );
  obstacles.abortIfAny();
  const { resources } = parseConfigOrAbort(text);
  const added = ids.map((id) => resources.find((one) => one.id === id)!);
  printTables(table, [...notes, ...base.notes, ...protection], given, io);
  const what = `add ${ids.join(", ")} to the group ${group.name}`;
  const commit = prepareConfigCommitStep(what, cluster, text, given, io, { isShown: true });
  await validateOnAllNodes(cluster, text, given, io);

  const runsOn = (host: RootShellHost, { stateless }: ResourceConfig): boolean =>
    stateless ? nodes.some(({ name, standby }) => name === host.name && !standby) : host === active;
  const timeout = parseTimeoutOption(given, io) ?? 0;
  const plans = await runAllOrAbort(hosts, async (host) => {
    const states = await runAllOrAbort(added, async (resource) => ({
      resource,
      unit: isDiskAgent(resource.agent)
        ? await host.unit(resource.params["directory"]!)
        : await getLoadedSystemdUnitOrFail(host, resource.agent.type),
    }));
    const handovers = states.toReversed().flatMap(({ resource, unit }) => {
      const keepsRunning = resource.stateless || host === active;
      return !isDiskAgent(resource.agent) && (unit.isEnabled || (unit.isActive && !keepsRunning))
        ? [new Handover(host, unit, resource.stateless ?? false, keepsRunning)]
        : [];
    });
    // A timer has nothing to test, and might start its job.
    const tried = states.filter(({ resource }) =>
      runsOn(host, resource) && !isTimer(resource.agent)
    );
    const idle = tried.filter(({ unit, resource }) => !unit.isActive && !resource.stateless);
    return {
      handovers,
      trials: tried.map(({ resource }) => planTrial(host, resource, timeout, io)),
      // The trial may have moved the service and its disks from another node.
      end: async (): Promise<void> => {
        for (const { unit } of idle.toReversed()) {
          await host.run(sh`systemctl stop -- ${unit.name}`);
        }
      },
    };
  });
  const handovers = plans.flatMap((one) => one.handovers);
  const trials = plans.flatMap((one) => one.trials);
  const isWithdrawn = async (begun: ReadonlySet<ProcedureStep>): Promise<boolean> => {
    if (begun.has(commit)) return false;
    if (trials.some((step) => begun.has(step))) await runAllOrAbort(plans, ({ end }) => end());
    return true;
  };
  return {
    phases: [diskTrials, fenceTests, handovers, trials, [commit]],
    recover: (begun) =>
      undoHandovers(
        handovers.toReversed(),
        () => isWithdrawn(begun),
        "make sure that hb config does not list it",
      ),
    finish: holder
      ? finishWith(added.find(({ id }) => id === resourceNameOf(options)) ?? added[0]!)
      : () => io.print(`${group.name} has the disk. Start its stopped members with hb start`),
  };
}

/** Returns the front if an earlier run has added all that the request names. */
export function findBackend(
  { service, stack, group }: BackendRequest,
  cluster: ClusterStatusConfigAndKeys,
): ResourceConfig | undefined {
  const members = membersOfGroup(group, cluster.config);
  const found = [
    ...[...service === null ? [] : [service], ...stack?.supports ?? []]
      .map((unit) => members.find(({ agent }) => agent.class === "systemd" && agent.type === unit)),
    ...(stack?.disks ?? [])
      .map((disk) => members.find((one) => mountsDisk(one, disk))),
  ];
  return found.includes(undefined) ? undefined : found[0];
}

function planTrial(
  host: RootShellHost,
  { agent, params: { device = "", directory = "" }, check }: ResourceConfig,
  timeout: Millis,
  io: CliIo,
): ProcedureStep {
  if (isDiskAgent(agent)) {
    const mount =
      sh`mountpoint -q ${directory} || { mkdir -p ${directory} && mount -w ${device} ${directory}; }`;
    return {
      where: host.name,
      what: `mount ${device} on ${directory}`,
      run: () => host.run(mount),
    };
  }
  const unit = agent.type;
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
