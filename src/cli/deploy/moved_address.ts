/**
 * Tests the deployed files on a virtual IP that has moved during the deployment.
 *
 * A node checks loopback while it lacks the address, so its step passes files that fail only on the
 * virtual IP. The daemon moves the address for that very failure, often before the step has seen it.
 * Only the node that has the address after the last step can then show the fault.
 */
import { parseIp } from "../../base/mod.ts";
import { configuredVipAddresses } from "../../config/mod.ts";
import { runLocalHealthCheckLazily } from "../../daemon/mod.ts";
import type { ResourceView } from "../../engine/node/mod.ts";
import {
  type HealthCheck,
  healthCheckEndpoint,
  type HealthCheckStatus,
  type Millis,
  type NodeName,
  type ResourceConfig,
} from "../../model/mod.ts";
import { type StatusDocument, upNodeNames } from "../../views/status/mod.ts";
import type { ParsedArgs } from "../command.ts";
import { fetchDaemonStatus } from "../daemon_client.ts";
import type { CliIo } from "../io.ts";
import { abortProcedure } from "../ssh/failure.ts";
import { resolveResourceOperand } from "../target.ts";
import { addressesOf, type Service, withAdvice } from "./service.ts";

/** A check of `resource` that may connect to `address`. */
interface Watch {
  readonly address: ResourceConfig;
  readonly resource: ResourceConfig;
  readonly check: HealthCheck;
}

/** The files fail on an address that has moved between these nodes. */
export interface Rejection {
  readonly from: NodeName;
  readonly to: NodeName;
  readonly text: string;
}

const POLL: Millis = 250;

/** @param healthy the nodes whose check has passed in their own step. */
export type AddressWatch = (healthy: ReadonlySet<NodeName>) => Promise<Rejection | null>;

/** Call it before the first step, and its result after the last. */
export async function watchAddresses(
  service: Service,
  given: ParsedArgs,
  io: CliIo,
): Promise<AddressWatch> {
  const watches = watchesOf(service);
  if (watches.length === 0) return () => Promise.resolve(null);
  const fetchStatus = async (): Promise<StatusDocument> => {
    const status = await fetchDaemonStatus(given, io);
    return status.ok ? status.value : abortProcedure(status.problem.text);
  };
  const before = await fetchStatus();
  return async (healthy) => {
    const after = await fetchStatus();
    const moved = watches.filter(({ address }) => {
      const [old, now] = [holderOf(address, before), holderOf(address, after)];
      return old?.node !== now?.node || old?.since !== now?.since;
    });
    const rejections = await Promise.all(
      moved.map((one) => judge(one, before, healthy, fetchStatus, io)),
    );
    return rejections.find((one) => one !== null) ?? null;
  };
}

function watchesOf(service: Service): readonly Watch[] {
  return addressesOf(service).flatMap((address) => {
    const ips = configuredVipAddresses({ ...service.config, resources: [address] });
    return [service.resource, address].flatMap((resource) => {
      const { check } = resource;
      const host = check && healthCheckEndpoint(check)?.host;
      const mayConnect = host !== undefined && (ips.has(host) || parseIp(host) === null);
      return check && mayConnect ? [{ address, resource, check }] : [];
    });
  });
}

/**
 * A request from this node can accept the files immediately. It cannot reject them, because a
 * firewall or an access rule may refuse other nodes. That needs the daemon that has the address.
 */
async function judge(
  { address, resource, check }: Watch,
  before: StatusDocument,
  healthy: ReadonlySet<NodeName>,
  fetchStatus: () => Promise<StatusDocument>,
  io: CliIo,
): Promise<Rejection | null> {
  const from = holderOf(address, before)?.node;
  if (from === undefined || checkOn(from, resource, before)?.state !== "passing") return null;
  const end = io.now() + (check.fall + 1) * (check.interval + check.timeout);
  for (;; await io.pause(POLL)) {
    const { verdict } = await runLocalHealthCheckLazily({ check, virtualIps: new Set() });
    if (verdict === "passed") return null;
    const [status, isLate] = [await fetchStatus(), io.now() >= end];
    const to = holderOf(address, status)?.node;
    if (to !== undefined) {
      if (checkOn(to, resource, before)?.state === "failing" && !healthy.has(to)) return null;
      const { state, detail = "" } = checkOn(to, resource, status) ?? {};
      // The start of an address waits for its own check, which is pending until it passes.
      if (state === "failing" || (isLate && state === "pending" && resource === address)) {
        const text = `${to}: ${address.id} has moved here. The health check of ${resource.id} ` +
          `passed before the deployment, but no longer does: ${withAdvice(resource, detail)}`;
        return { from, to, text };
      }
    }
    if (isLate) return null;
  }
}

function reportsOf({ id }: ResourceConfig, status: StatusDocument): ResourceView["on"] {
  const up = upNodeNames(status.snapshot);
  return resolveResourceOperand(id, status)?.resources
    .flatMap(({ on }) => on.filter(({ node }) => up.has(node))) ?? [];
}

/** The time of the start reveals an address that has left and returned. */
function holderOf(
  address: ResourceConfig,
  status: StatusDocument,
): { readonly node: NodeName; readonly since: number | undefined } | undefined {
  const report = reportsOf(address, status)
    .find(({ state, busy }) =>
      busy === "start" || (state !== "stopped" && state !== "unknown" && busy !== "stop")
    );
  const start = report?.history.findLast(({ action }) => action === "start");
  return report && { node: report.node, since: report.busy === "start" ? undefined : start?.wall };
}

const checkOn = (
  name: NodeName,
  resource: ResourceConfig,
  status: StatusDocument,
): HealthCheckStatus | undefined =>
  reportsOf(resource, status).find(({ node }) => node === name)?.check;
