/**
 * A *backend* of a resource is a member of its group that its health check may need, such as the
 * application behind a proxy.
 *
 * A check may fail while hb starts a backend. Stateless members are each other's backends. In other
 * groups, only a known web server or proxy has backends: the members after it.
 *
 * A start ends when the check passes, and the next member waits for that, because it may need the
 * earlier one. A proxy would then wait for a backend that waits for the proxy. So an *early* backend,
 * one that is known to be behind a proxy, waits only for the proxy's process.
 */
import { getOrInsertComputed } from "../../base/mod.ts";
import { serviceOfAgent } from "../known_services.ts";
import type { ResourceId } from "../names.ts";
import { isIpAddressAgent } from "./agent_ref.ts";
import type { ClusterConfig } from "./cluster.ts";
import { healthCheckEndpoint } from "./health_check.ts";
import type { ResourceConfig } from "./resource_config.ts";
import { statelessClonesOf } from "./stateless.ts";

/** By the resource that has the check. */
export type Backends = ReadonlyMap<ResourceId, readonly ResourceId[]>;

const BACKENDS = new WeakMap<ClusterConfig, Backends>();

export const backendsIn = (config: ClusterConfig): Backends =>
  getOrInsertComputed(BACKENDS, config, findBackends);

function findBackends(config: ClusterConfig): Backends {
  const byId = new Map<string, ResourceConfig>(config.resources.map((one) => [one.id, one]));
  const services = (ids: readonly string[]): readonly ResourceConfig[] =>
    ids.flatMap((id) => byId.get(id) ?? []).filter(({ agent }) => !isIpAddressAgent(agent));
  return new Map(config.groups.flatMap(({ name, members }) => {
    const stateless = services(statelessClonesOf(config, name).map(({ of }) => of));
    const all = [...stateless, ...services(members)];
    return all.flatMap((one, at) => {
      if (one.check === undefined) return [];
      const backends = all.filter((other, position) =>
        other !== one && isBackend(other, one, position > at)
      );
      return backends.length === 0 ? [] : [[one.id, backends.map(({ id }) => id)] as const];
    });
  }));
}

function isBackend(other: ResourceConfig, of: ResourceConfig, isLater: boolean): boolean {
  if (of.stateless && other.stateless) return true;
  // An agent beside a stateless proxy may move a cloud's address, which must wait for the check.
  const isService = !of.stateless || ["systemd", "lsb"].includes(other.agent.class);
  return isLater && isService && isProxy(of);
}

const isProxy = ({ agent }: ResourceConfig): boolean =>
  ["web", "proxy"].includes(serviceOfAgent(agent)?.kind ?? "");

/** The early backends of a resource. */
export function earlyBackendsOf(
  proxy: ResourceConfig,
  config: ClusterConfig,
): readonly ResourceId[] {
  const backends = backendsIn(config).get(proxy.id) ?? [];
  if (backends.length === 0 || isProxy(proxy)) return backends;
  // `hb service add` writes this layout, also for a proxy that hb does not know by name.
  if (!isCheckedAsSite(proxy, config)) return [];
  return config.resources.filter((one) => backends.includes(one.id) && isCheckedOnLoopback(one))
    .map(({ id }) => id);
}

/** True if the check requests a page from a virtual IP, as clients do. */
export const isCheckedAsSite = (resource: ResourceConfig, config: ClusterConfig): boolean =>
  resource.check?.http !== undefined && isCheckedOnAddress(resource, config);

export function isCheckedOnAddress(
  resource: ResourceConfig,
  { resources }: ClusterConfig,
): boolean {
  const host = checkedHost(resource);
  return host !== undefined &&
    resources.some(({ agent, params: { address, ip } }) =>
      isIpAddressAgent(agent) && (address ?? ip)?.split(/[\s/]/).includes(host)
    );
}

const isCheckedOnLoopback = (resource: ResourceConfig): boolean =>
  ["127.0.0.1", "::1"].includes(checkedHost(resource) ?? "");

const checkedHost = ({ check }: ResourceConfig): string | undefined =>
  check && healthCheckEndpoint(check)?.host;
