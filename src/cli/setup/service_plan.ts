/** What `hb setup` and `hb service add` do for a service: test it, open its ports, verify it. */
import {
  type ClusterConfig,
  knownServiceOf,
  type Millis,
  type ResourceConfig,
} from "../../model/mod.ts";
import { PAGE_ERRORS } from "../../views/status/mod.ts";
import { acceptsMissingPage } from "../check/http_statuses.ts";
import { recordDeploymentZero } from "../deploy/deployment_zero.ts";
import type { CliIo } from "../io.ts";
import { planAdoption } from "./adoption.ts";
import { adviceAfterSetup, adviceBeforeSetup, findWeakCheck } from "./check_advice.ts";
import { requestedResources } from "./choose_config.ts";
import {
  adviseOnDifferences,
  adviseOnGap,
  type ServiceFiles,
  surveyServices,
} from "./compared_paths.ts";
import { abortProcedure, ProcedureAbortedError, runAllOrAbort } from "../ssh/failure.ts";
import type { RootShellHost } from "../ssh/host.ts";
import { describeUnitPorts, formatPort } from "./listeners.ts";
import { announcePorts, planPorts, type ServiceNode } from "./ports.ts";
import type { ProcedureStep } from "../ssh/procedure.ts";
import type { SetupRequest } from "./request.ts";
import { describeLackingPage, narrowCheck, requestStatuses } from "./seen_status.ts";
import { checkService } from "./services.ts";
import { awaitServiceRespondingOnVip } from "./verify.ts";

export interface ServiceSetup {
  readonly request: SetupRequest;
  /** It must have no other service, because the requested ports apply to each virtual IP. */
  readonly config: ClusterConfig;
  readonly nodes: readonly ServiceNode[];
  /** The hosts that can act as a client, which include witnesses. */
  readonly hosts: readonly RootShellHost[];
  readonly hasNewCheck: boolean;
  /** True if hb has chosen `compare` for a service that it does not manage yet. */
  readonly adoptsFiles: boolean;
  /** True if an earlier run has handed the service over to hb. */
  readonly isManaged: boolean;
  readonly hasOtherSteps: boolean;
  /** Completes "If the check is wrong, …". */
  readonly remedy: string;
  /** The administrator can still cancel, so a warning of a weak check comes before the plan. */
  readonly asks: boolean;
}

export interface ServicePlan {
  /** The steps that precede the handover to hb. */
  readonly preparation: readonly ProcedureStep[];
  /** Waits until the service responds on its virtual IP. */
  readonly verify: (timeout: Millis) => Promise<void>;
  /** The warnings that name a next step. A dry run prints them too. */
  readonly advice: readonly string[];
  /** Prints them after the result, so that the last lines say what to do. */
  readonly printAdvice: () => void;
}

/** A proxy answers this on a standby that lacks the application. */
const BAD_GATEWAY = 502;

export async function planService(
  {
    request,
    config,
    nodes,
    hosts,
    hasNewCheck,
    adoptsFiles,
    isManaged,
    hasOtherSteps,
    remedy,
    asks,
  }: ServiceSetup,
  io: CliIo,
): Promise<ServicePlan> {
  const { service, vip } = request;
  const resources = requestedResources(request, config) ?? [];
  const [, resource] = resources;
  const known = request.weakness ??
    (asks && hasNewCheck && resource ? await findWeakness(nodes, vip, resource) : undefined);
  if (asks && known !== undefined) io.printError(adviceBeforeSetup(known));
  const target = {
    vip,
    check: resource?.check,
    unit: service ?? undefined,
    port: request.check?.port,
  };
  if (!isManaged) {
    await runAllOrAbort(
      nodes,
      ({ host }) => checkService(host, target, resource),
    );
  }
  // Clients do not reach a support.
  const reached = config.resources.filter(({ agent }) =>
    !request.stack?.supports.includes(agent.type)
  );
  const planCurrentPorts = () =>
    planPorts(nodes, { ...config, resources: reached }, request.ports, request.unnamedPort);
  const ports = await planCurrentPorts();
  const isConfirmed = hasOtherSteps || ports.steps.length > 0;
  const finishPorts = announcePorts(ports, planCurrentPorts, isConfirmed, io);
  const runners = nodes.map(({ host }) => host);
  const files = await surveyServices(runners, resources, adoptsFiles);
  const differences = files.flatMap(adviseOnDifferences);
  const lacksFiles = async (node: string, isStarting: boolean): Promise<boolean> => {
    if (differences.length > 0 && isStarting) return true;
    const host = runners.filter(({ name }) => name === node);
    const [seen] = target.check?.http ? await requestStatuses(host, target.check) : [];
    return [...PAGE_ERRORS, BAD_GATEWAY].includes(seen?.status ?? 0);
  };
  // The status shows this only for a service that keeps running on the standby.
  const lacking = request.stateless ? undefined : request.check?.lacking;
  const advice = [
    ...lacking ? [describeLackingPage(lacking)] : [],
    ...files.flatMap(adviseOnGap),
    ...differences,
  ];
  const adoption = (adoptsFiles ? files : []).flatMap(({ resource, named }) =>
    runners.flatMap((host) => planAdoption(host, resource.id, named))
  );
  return {
    preparation: [...ports.steps, ...adoption],
    advice: [...ports.warnings, ...advice],
    printAdvice: () => advice.forEach((line) => io.printError(line)),
    verify: async (timeout) => {
      await awaitServiceRespondingOnVip(
        { ...target, isRestricted: ports.isRestricted },
        resources,
        hosts,
        timeout,
        io,
        lacksFiles,
      ).catch(async (error) => {
        if (!(error instanceof ProcedureAbortedError) || !request.check || !service) throw error;
        abortProcedure([
          error.message,
          ...await describeListeners(nodes, service),
          ...[knownServiceOf(service)?.hint ?? []].flat(),
          `If the check is wrong, ${remedy}`,
          ...differences,
        ].join("\n"));
      });
      if (hasNewCheck && resource && acceptsMissingPage(resource.check)) {
        await narrowCheck(runners, resource, request.vip, io);
      }
      await finishPorts();
      await recordEqualFiles(runners, files, io);
      const udp = request.ports.filter(({ port, protocol }) =>
        protocol === "udp" && (target.check?.dns === undefined || port !== target.port)
      );
      if (udp.length > 0) {
        io.printError(
          `Warning: not tested: hb sent no request to ${udp.map(formatPort).join(", ")}`,
        );
      }
      if (asks && known !== undefined) return;
      const weakness = known ??
        (resource && await findWeakCheck(hosts[0] as RootShellHost, request.vip, resource));
      if (weakness) io.printError(adviceAfterSetup(weakness));
    },
  };
}

/** Tests the service on loopback, because no node has the virtual IP yet. */
async function findWeakness(
  nodes: readonly ServiceNode[],
  vip: string,
  service: ResourceConfig,
): Promise<string | undefined> {
  if (service.check === undefined) return undefined;
  const loopback = vip.includes(":") ? "::1" : "127.0.0.1";
  const found = await runAllOrAbort(
    nodes,
    async ({ host }) =>
      service.check?.tcp !== undefined || (await host.unit(service.agent.type)).isActive
        ? await findWeakCheck(host, loopback, service)
        : null,
  );
  return found.find((one) => one !== null);
}

/** Also runs after a host has failed, so it omits the hosts that it cannot query. */
async function describeListeners(
  nodes: readonly ServiceNode[],
  service: string,
): Promise<readonly string[]> {
  const results = await Promise.allSettled(nodes.map(async ({ host }) => {
    const ports = await describeUnitPorts(host, service);
    return ports === "" ? [] : [`On ${host.name}, ${service} listens on ${ports}`];
  }));
  return results.flatMap((one) => one.status === "fulfilled" ? one.value : []);
}

/** The cluster runs by now, so a failure is no reason to abort. */
async function recordEqualFiles(
  hosts: readonly RootShellHost[],
  files: readonly ServiceFiles[],
  io: CliIo,
): Promise<void> {
  for (const { resource, named } of files.filter(({ gap }) => gap === null)) {
    const compare = [...resource.compare ?? [], ...named];
    await recordDeploymentZero(hosts, { ...resource, compare }).catch((error) => {
      if (!(error instanceof ProcedureAbortedError)) throw error;
      io.printError(`Warning: the first hb deploy cannot be undone: ${error.message}`);
    });
  }
}
