/**
 * Finds copies of a service by their answers, such as a container that Docker has restarted while
 * its unit is inactive. It runs the resource's own network check against loopback.
 *
 * A pass alone proves too little, and a connection can do harm. The check may name another host,
 * another server may use the port, and a connection to a socket unit would start the very copy that
 * must not run. So hb first reads who listens, and connects only if that process could be a copy.
 * A command check never runs, because hb cannot know which host it tests or what it changes.
 */
import { getOrInsertComputed, ok, type Result } from "../../../base/mod.ts";
import {
  type ClusterStatusSnapshot,
  colocatedVirtualIps,
  isWildcard,
} from "../../../engine/node/mod.ts";
import {
  type AgentRef,
  type ClusterConfig,
  fullSystemdUnitName,
  type HealthCheck,
  healthCheckEndpoint,
  isServiceAgent,
  type Millis,
  type NodeName,
  type ResourceConfig,
  type ResourceId,
  singleInstanceResources,
  type StrayResource,
} from "../../../model/mod.ts";
import {
  findSocketHolders,
  isLoopback,
  type ListeningSocket,
  readListeningSockets,
  readUnitFamilies,
  type SocketHolder,
} from "../../../host/net/listeners.ts";
import type { RunUtility } from "../../../host/system/utility.ts";
import { resolveHostnameToAddresses } from "../probe/resolve.ts";
import { runHealthCheckOnce } from "../probe/run_check.ts";

/** Limits the delay that a frozen copy adds to the scan. */
const MAX_TIMEOUT: Millis = 5000;
/** Agents that run no server. Their check tests a service that hb does not start. */
const NO_SERVER = /^(Dummy|Delay|Route|IPsrcaddr|SendArp|MailTo|portblock|exportfs|iface-.*)$/;
/** Programs that start a service when a client connects. */
const ACTIVATOR = /^(systemd|systemd-socket-|x?inetd|inetutils-inetd)$/;
/** Programs that listen on behalf of a container. */
const CONTAINER_RUNTIME = /^(dockerd|conmon)$/;
/** Holds the programs of agents, preflights and `[[run]]`, and the status port. */
const OWN_UNIT = "hb.service";

interface Target {
  readonly resource: ResourceConfig;
  readonly check: HealthCheck;
  readonly host: string;
  readonly port: number;
}

export class StrayServiceFinder {
  readonly #checked: readonly Target[];
  readonly #targets: readonly Target[];
  readonly #virtualIps = new Map<ResourceId, readonly string[]>();
  /** Finding a holder reads every descriptor on the host, so it is done once for each socket. */
  #holders: ReadonlyMap<string, readonly SocketHolder[]> = new Map();

  constructor(
    private readonly self: NodeName,
    private readonly config: ClusterConfig,
    private readonly run: RunUtility,
  ) {
    const watched = singleInstanceResources(config, self);
    this.#checked = config.resources.flatMap((resource) => {
      const { check } = resource;
      const endpoint = check && healthCheckEndpoint(check);
      return check && endpoint ? [{ resource, check, ...endpoint }] : [];
    });
    this.#targets = config.heartbeat !== null
      ? []
      : this.#checked.filter(({ resource }) => watched.has(resource.id) && serves(resource.agent));
  }

  /** @param known the resources whose stray copy has already been found by other means. */
  async scan(
    snapshot: () => ClusterStatusSnapshot,
    known: ReadonlySet<ResourceId>,
  ): Promise<Result<readonly StrayResource[], string>> {
    const targets = this.#targets.length === 0 ? [] : this.#idleTargets(snapshot(), known);
    if (targets.length === 0) return ok([]);
    const listed = await readListeningSockets(this.run);
    if (!listed.ok) return listed;
    const sockets = listed.value.filter(({ port }) => targets.some((one) => one.port === port));
    const added = await findSocketHolders(
      sockets.filter(({ inode }) => !this.#holders.get(inode)?.length),
      this.run,
    );
    if (!added.ok) return added;
    this.#holders = new Map(
      sockets.map(({ inode }) => [inode, added.value.get(inode) ?? this.#holders.get(inode) ?? []]),
    );
    const strays: StrayResource[] = [];
    for (const target of targets) {
      const stray = await this.#test(target, sockets.filter(({ port }) => port === target.port));
      if (stray !== null) strays.push(stray);
    }
    return ok(strays);
  }

  /** Returns the targets that hb keeps stopped here, unless another resource uses their port. */
  #idleTargets(
    { nodes, units, maintenance }: ClusterStatusSnapshot,
    known: ReadonlySet<ResourceId>,
  ): readonly Target[] {
    if (maintenance || nodes.some((node) => node.name === this.self && node.maintenance)) return [];
    const views = new Map(units.flatMap(({ resources }) => resources).map((one) => [one.id, one]));
    const isStopped = ({ resource }: Target): boolean => {
      const here = views.get(resource.id)?.on.find(({ node }) => node === this.self);
      return here?.state === "stopped" && here.busy === null;
    };
    const inUse = new Set(
      this.#checked.filter((one) => serves(one.resource.agent) && !isStopped(one))
        .map(({ port }) => port),
    );
    return this.#targets.filter(({ resource: { id }, port }) => {
      const view = views.get(id);
      return view?.managed && !view.maintenance && !inUse.has(port) && !known.has(id);
    });
  }

  async #test(target: Target, onPort: readonly ListeningSocket[]): Promise<StrayResource | null> {
    if (onPort.length === 0) return null;
    const { resource, check, host, port } = target;
    const addresses = await resolveHostnameToAddresses(host).catch((): readonly string[] => []);
    const virtualIps = getOrInsertComputed(
      this.#virtualIps,
      resource.id,
      () => colocatedVirtualIps(resource.id, this.config).flatMap(({ addresses }) => addresses),
    );
    const isOwn = (address: string): boolean => isLoopback(address) || virtualIps.includes(address);
    if (addresses.length === 0 || !addresses.every(isOwn)) return null;
    const tried = addresses.map(onLoopback);
    const sockets = onPort.filter(({ address }) => isWildcard(address) || tried.includes(address));
    // A server that is bound to loopback does not serve the virtual IP.
    if (sockets.some(({ address }) => !isWildcard(address) && !addresses.includes(address))) {
      return null;
    }
    const holders = sockets.flatMap(({ inode }) => this.#holders.get(inode) ?? []);
    const [holder] = holders;
    if (holder === undefined || !await this.#mayBeCopy(resource, holders)) return null;
    const timeout = Math.min(check.timeout, MAX_TIMEOUT);
    const { verdict } = await runHealthCheckOnce({ ...check, timeout }, { redirect: onLoopback });
    const process = `${holder.command}${holder.unit && ` in ${holder.unit}`}`;
    return verdict === "passed"
      ? { resource: resource.id, kind: "service", name: `port ${port}`, process }
      : null;
  }

  /** False if the processes evidently belong to something else, or if systemd cannot tell. */
  async #mayBeCopy(resource: ResourceConfig, holders: readonly SocketHolder[]): Promise<boolean> {
    if (holders.some(({ command, unit }) => ACTIVATOR.test(command) || unit === OWN_UNIT)) {
      return false;
    }
    const units = [...new Set(holders.map(({ unit }) => unit))]
      .filter((unit) => unit.endsWith(".service"));
    const managed = this.config.resources.filter(({ agent }) => agent.class === "systemd");
    if (units.length === 0 || managed.length === 0) return true;
    const families = await readUnitFamilies(
      managed.map(({ agent }) => fullSystemdUnitName(agent.type)),
      this.run,
    );
    if (!families.ok) return false;
    const holds = (names: readonly string[]): boolean => units.some((one) => names.includes(one));
    const own = families.value[managed.indexOf(resource)];
    if (own && holds(own.members)) return true;
    if (families.value.some(({ members }) => holds(members))) return false;
    // The distribution's unit is the usual stray copy of a service that an agent starts.
    if (own === undefined) return true;
    return !holds(own.conflicts) && !await this.#isOtherServer(units, holders);
  }

  /** A server is the main process of its unit. A copy that cron or Docker started is not. */
  async #isOtherServer(
    units: readonly string[],
    holders: readonly SocketHolder[],
  ): Promise<boolean> {
    const { status, output } = await this.run(
      ["systemctl", "show", "--property=MainPID", "--", ...units],
      4096,
    );
    return status !== 0 ||
      holders.some(({ pid, command }) =>
        output.split("\n").includes(`MainPID=${pid}`) && !CONTAINER_RUNTIME.test(command)
      );
  }
}

const serves = (agent: AgentRef): boolean =>
  isServiceAgent(agent) &&
  !NO_SERVER.test(agent.type);

const onLoopback = (address: string): string =>
  isLoopback(address) ? address : address.includes(":") ? "::1" : "127.0.0.1";
