/** What `hb setup` and `hb service add` do for a service: test it, open its ports, verify it. */
import {
  type ClusterConfig,
  knownServiceOf,
  type Millis,
  type ResourceConfig,
} from "../../model/mod.ts";
import type { CliIo } from "../io.ts";
import { adviceAfterSetup, adviceBeforeSetup, findWeakCheck } from "./check_advice.ts";
import { requestedResources } from "./choose_config.ts";
import { adviseOnDifferences } from "./compared_paths.ts";
import { abortSetup, runAllAndAggregateSetupErrors, SetupAbortedError } from "./failure.ts";
import type { RootShellHost } from "./host.ts";
import { describeUnitPorts, formatPort } from "./listeners.ts";
import { announcePorts, planPorts, type ServiceNode } from "./ports.ts";
import type { SetupStep } from "./procedure.ts";
import type { SetupRequest } from "./request.ts";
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
  /** True if an earlier run has handed the service over to hb. */
  readonly isManaged: boolean;
  readonly hasOtherSteps: boolean;
  /** Completes "If the check is wrong, …". */
  readonly remedy: string;
}

export interface ServicePlan {
  readonly ports: readonly SetupStep[];
  /** Waits until the service responds on its virtual IP. */
  readonly verify: (timeout: Millis) => Promise<void>;
  readonly warnOfDifferences: () => void;
}

export async function planService(
  { request, config, nodes, hosts, hasNewCheck, isManaged, hasOtherSteps, remedy }: ServiceSetup,
  io: CliIo,
): Promise<ServicePlan> {
  const { service, vip } = request;
  const resources = requestedResources(request, config) ?? [];
  if (request.weakness !== undefined) io.printError(adviceBeforeSetup(request.weakness));
  else if (hasNewCheck && resources[1] !== undefined) {
    await adviseOnCheck(nodes, vip, resources[1], io);
  }
  const target = {
    vip,
    check: resources[1]?.check,
    unit: service ?? undefined,
    port: request.check?.port,
  };
  if (!isManaged) {
    await runAllAndAggregateSetupErrors(
      nodes,
      ({ host }) => checkService(host, target, resources[1]),
    );
  }
  const planCurrentPorts = () => planPorts(nodes, config, request.ports, request.unnamedPort);
  const ports = await planCurrentPorts();
  const isConfirmed = hasOtherSteps || ports.steps.length > 0;
  const finishPorts = announcePorts(ports, planCurrentPorts, isConfirmed, io);
  const differences = await adviseOnDifferences(nodes.map(({ host }) => host), resources);
  return {
    ports: ports.steps,
    warnOfDifferences: () => differences.forEach((line) => io.printError(line)),
    verify: async (timeout) => {
      await awaitServiceRespondingOnVip(
        { ...target, isRestricted: ports.isRestricted },
        resources,
        hosts,
        timeout,
        io,
        differences.length > 0,
      ).catch(async (error) => {
        if (!(error instanceof SetupAbortedError) || !request.check || !service) throw error;
        abortSetup([
          error.message,
          ...await describeListeners(nodes, service),
          ...[knownServiceOf(service)?.hint ?? []].flat(),
          `If the check is wrong, ${remedy}`,
          ...differences,
        ].join("\n"));
      });
      await finishPorts();
      const udp = request.ports.filter(({ port, protocol }) =>
        protocol === "udp" && (target.check?.dns === undefined || port !== target.port)
      );
      if (udp.length > 0) {
        io.printError(
          `Warning: not tested: hb sent no request to ${udp.map(formatPort).join(", ")}`,
        );
      }
      const weakness = request.weakness ?? (resources[1] &&
        await findWeakCheck(hosts[0] as RootShellHost, request.vip, resources[1]));
      if (weakness) io.printError(adviceAfterSetup(weakness));
    },
  };
}

/** Tests the service on loopback, because no node has the virtual IP yet. */
async function adviseOnCheck(
  nodes: readonly ServiceNode[],
  vip: string,
  service: ResourceConfig,
  io: CliIo,
): Promise<void> {
  if (service.check === undefined) return;
  const loopback = vip.includes(":") ? "::1" : "127.0.0.1";
  const found = await runAllAndAggregateSetupErrors(
    nodes,
    async ({ host }) =>
      service.check?.tcp !== undefined || (await host.unit(service.agent.type)).isActive
        ? await findWeakCheck(host, loopback, service)
        : null,
  );
  const weakness = found.find((one) => one !== null);
  if (weakness !== undefined) io.printError(adviceBeforeSetup(weakness));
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
