/** Extracts the properties of a configuration that determine its guarantees. */
import {
  type ClusterConfig,
  type FenceDeviceConfig,
  isIpAddressAgent,
  isTwoNodeCluster,
  manuallyFencedNodes,
  maxWatchdogResetDelay,
  type Millis,
  mustStopWithoutQuorum,
  type NodeName,
  protectedResources,
  resourcesThatMustRunOnce,
  resourcesWithoutFailover,
  safetyPolicyOf,
  servicesBehind,
  startedUnfenced,
  type Unit,
  unitsOf,
  usesSbdFenceAgent,
} from "../../model/mod.ts";

export interface ConfigSafetyProperties {
  /** The nodes that can run resources, which are all except witnesses. */
  readonly runners: readonly NodeName[];
  readonly nodes: number;
  /** The total number of votes, including the arbiter's. */
  readonly votes: number;
  readonly arbiter: boolean;
  /**
   * True if the failure of a single node can leave the other nodes dependent on the arbiter's vote
   * for quorum.
   */
  readonly needsArbiter: boolean;
  /**
   * True if the cluster has two nodes with one vote each, and one node keeps quorum when the other
   * fails. This is Corosync's `two_node` mode.
   */
  readonly twoNodes: boolean;
  /**
   * True if a two-node cluster uses ping nodes to detect isolation. A node that reaches neither its
   * peer nor a ping node then gives up quorum.
   */
  readonly detectsIsolation: boolean;
  /** True if a node that loses quorum stops its resources before its peers may take over. */
  readonly releases: boolean;
  /**
   * True if every partition may start resources, with or without quorum (`no_quorum = "ignore"`).
   */
  readonly ignoresQuorum: boolean;
  /** True if a node that loses quorum resets itself immediately, without waiting for its stops. */
  readonly panics: boolean;
  /**
   * The first node whose failure would make the cluster lose quorum. `left` is the number of votes
   * that would remain. Null if the cluster keeps quorum after any single node fails.
   */
  readonly indispensable: { readonly node: NodeName; readonly left: number } | null;
  /**
   * True if a network partition can leave both sides unable to run resources. A side cannot run
   * resources if it lacks quorum or contains only witnesses.
   */
  readonly halvable: boolean;
  readonly fencing: FencingEffectiveness;
  /**
   * Describes a node whose fencing levels all need its cooperation, so that its failover may wait
   * for an administrator. Null if there is none.
   */
  readonly unfenceable: string | null;
  /** The nodes that only an administrator can fence. */
  readonly manualOnly: readonly NodeName[];
  /** True if the watchdog resets a hung node before its peers take over. */
  readonly watchdogInTime: boolean;
  /**
   * True if the watchdog resets a hung node before its peers take over, even if the hung daemon is
   * killed in the meantime.
   */
  readonly watchdogInTimeAfterKill: boolean;
  /**
   * The watchdog timeout must be shorter than this, so that a hung node is reset before its peers
   * take over. The value is deadtime minus keepalive, because a node may have sent its last
   * heartbeat one keepalive before it hangs.
   */
  readonly latestWatchdog: Millis;
  readonly waitForAll: boolean;
  readonly deadtime: Millis;
  /**
   * The first resource that ignores a failed stop or demotion (`on_fail = "ignore"`), or null.
   */
  readonly ignoresStop: string | null;
  /** True if the cluster runs only stateless services and their virtual IPs, without fencing. */
  readonly isStateless: boolean;
  /**
   * Without fencing, what proves the stop of the resources that must run once. Null if there are
   * none, or if the file accepts a timeout for one of them.
   */
  readonly proof: "watchdog" | "administrator" | null;
}

/**
 * Describes whether every failover waits for fencing.
 * - `covers`: a lost node's resources start elsewhere only after its fencing is confirmed.
 * - `none`: they may start without that confirmation.
 */
export type FencingEffectiveness =
  | {
    readonly kind: "covers";
    readonly confirmation: FenceConfirmationMethod;
    readonly startup: boolean;
    /** True if a delay prevents two nodes from fencing each other simultaneously. */
    readonly delayed: boolean;
  }
  | { readonly kind: "none"; readonly why: string; readonly remedy: string };

/**
 * The ways in which hb can confirm that a node has been fenced. If the nodes use different methods,
 * the cluster's guarantees assume the least reliable one.
 */
export type FenceConfirmationMethod = "device" | "operator" | "sbd" | "watchdog";

export function safetyPropertiesOf(config: ClusterConfig): ConfigSafetyProperties {
  const { nodes, arbiter, noQuorum, fencing, watchdog, deadtime, keepalive } = config;
  const twoNodes = isTwoNodeCluster(config);
  const votes = nodes.reduce((sum, node) => sum + node.votes, 0) + (arbiter === null ? 0 : 1);
  const ignoresQuorum = noQuorum === "ignore";
  const bound = !ignoresQuorum && !twoNodes;
  const latestWatchdog = deadtime - keepalive;
  return {
    runners: nodes.filter(({ witness }) => !witness).map(({ name }) => name),
    nodes: nodes.length,
    votes,
    arbiter: arbiter !== null,
    needsArbiter: arbiter !== null && nodes.some((lost) => (votes - 1 - lost.votes) * 2 <= votes),
    twoNodes,
    detectsIsolation: safetyPolicyOf(config).detectsIsolation,
    releases: mustStopWithoutQuorum(config),
    ignoresQuorum,
    panics: noQuorum === "fence" && typeof fencing.panic === "string",
    indispensable: bound ? indispensableOf(config, votes) : null,
    halvable: bound && isHalvable(config, votes),
    fencing: fencingOf(config),
    unfenceable: describeUnfenceable(config),
    manualOnly: manuallyFencedNodes(config),
    watchdogInTime: watchdog !== null && watchdog.timeout < latestWatchdog,
    watchdogInTimeAfterKill: watchdog !== null &&
      maxWatchdogResetDelay(watchdog.timeout) < latestWatchdog,
    latestWatchdog,
    waitForAll: config.waitForAll && nodes.length > 1,
    deadtime,
    ignoresStop:
      config.resources.find(({ onFail }) => onFail.stop === "ignore" || onFail.demote === "ignore")
        ?.id ?? null,
    isStateless: isStateless(config),
    proof: proofOf(config),
  };
}

function proofOf(config: ClusterConfig): ConfigSafetyProperties["proof"] {
  const { fences, distrustsUnheard } = safetyPolicyOf(config);
  const count = fences || !distrustsUnheard ? 0 : protectedResources(config).length;
  if (count === 0 || count < resourcesThatMustRunOnce(config).size) return null;
  return resourcesWithoutFailover(config).length === 0 ? "watchdog" : "administrator";
}

/**
 * A virtual IP without a stateless service may lead to a database that hb does not manage, and a
 * notify script may start or promote one.
 */
function isStateless(config: ClusterConfig): boolean {
  const units = unitsOf(config);
  const services = units.filter(({ members }) => members.every(({ stateless }) => stateless));
  const followsService = ({ name, members }: Unit): boolean =>
    members.every(({ agent }) => isIpAddressAgent(agent)) &&
    servicesBehind(name, config).length > 0;
  return services.length > 0 && config.notifyScripts.length + config.fencing.devices.length === 0 &&
    units.every((unit) => services.includes(unit) || followsService(unit));
}

/** These log in to the target, and take a target that does not answer for a fenced one. */
const SSH_AGENTS: readonly string[] = ["ssh", "external/ssh"];

/** The agents that can fence a node only while it runs and is reachable. */
const IN_BAND_AGENTS: readonly string[] = [
  ...SSH_AGENTS,
  "suicide",
  "fence_kdump",
  "external/kdumpcheck",
];

const agentNameOf = ({ agent }: FenceDeviceConfig): string =>
  "name" in agent ? agent.name : agent.kind;

function describeUnfenceable({ nodes, fencing }: ClusterConfig): string | null {
  if (!fencing.enabled) return null;
  for (const { name } of nodes.filter(({ witness }) => !witness)) {
    const own = fencing.devices.filter(({ targets }) => name in targets);
    const inBand = own.filter((device) => IN_BAND_AGENTS.includes(agentNameOf(device)));
    // A level fails if one of its devices does.
    if (inBand[0] && own.every(({ level }) => inBand.some((device) => device.level === level))) {
      return `${agentNameOf(inBand[0])} cannot fence ${name} if it is unreachable`;
    }
  }
  return null;
}

function indispensableOf(
  { nodes }: ClusterConfig,
  votes: number,
): ConfigSafetyProperties["indispensable"] {
  const lost = nodes.find((node) => (votes - node.votes) * 2 <= votes);
  return lost === undefined ? null : { node: lost.name, left: votes - lost.votes };
}

/**
 * Returns true if a network partition can leave both sides unable to run resources. This happens if
 * neither side has quorum, or if the side with quorum contains only witnesses. The check assumes
 * that either side may get the arbiter's vote.
 */
function isHalvable({ nodes, arbiter }: ClusterConfig, votes: number): boolean {
  if (nodes.length < 2) return false;
  const arbiterVotes = arbiter === null ? 0 : 1;
  let sums = new Set([0]);
  for (const node of nodes) sums = new Set([...sums].flatMap((sum) => [sum, sum + node.votes]));
  const own = votes - arbiterVotes;
  const isTie = (part: number) => part * 2 <= votes && (own - part + arbiterVotes) * 2 <= votes;
  const witnesses = nodes.filter(({ witness }) => witness);
  const witnessVotes = witnesses.reduce((sum, node) => sum + node.votes, 0);
  return [...sums].some(isTie) || (own - witnessVotes) * 2 <= votes - 2 * arbiterVotes;
}

function fencingOf(config: ClusterConfig): FencingEffectiveness {
  const { fencing: { enabled, devices, startup, priorityDelay } } = config;
  const runners = config.nodes.filter(({ witness }) => !witness).map(({ name }) => name);
  const none = (why: string, remedy: string): FencingEffectiveness => ({
    kind: "none",
    why,
    remedy,
  });
  if (devices.length === 0) {
    return none("fencing is not configured", "a [[fence]] device for every node");
  }
  if (!enabled) return none("fencing is disabled", "enabled = true in [fencing]");
  const nodeWithoutDevice = runners.find((node) =>
    devices.every(({ targets }) => !(node in targets))
  );
  if (nodeWithoutDevice !== undefined) {
    return none(
      `no device can fence ${nodeWithoutDevice}`,
      `a [[fence]] device for ${nodeWithoutDevice}`,
    );
  }
  const ssh = devices.map(agentNameOf).find((name) => SSH_AGENTS.includes(name));
  if (ssh !== undefined) {
    return none(
      `${ssh} may report success for a node that it cannot reach`,
      `a power fence device instead of ${ssh}`,
    );
  }
  const unfencedResource = startedUnfenced(config);
  if (unfencedResource !== null) {
    return none(
      `${unfencedResource} does not wait for fencing`,
      `requires = "fencing" for ${unfencedResource}`,
    );
  }
  const isDelayed = ({ delay, randomDelay }: FenceDeviceConfig) =>
    randomDelay > 0 || Object.values(delay).some((millis) => millis > 0);
  const confirmation = weakest(runners.flatMap((node) => confirmationMethodsOf(node, devices)));
  if (confirmation === "watchdog" && !losesQuorumIfIsolated(config)) {
    return none(
      "the watchdog does not reset a node that is only partitioned",
      "a fence device instead of watchdog-only fencing",
    );
  }
  return {
    kind: "covers",
    confirmation,
    startup,
    delayed: priorityDelay > 0 || devices.some(isDelayed),
  };
}

/**
 * Returns true if an isolated node loses quorum and must then give up its resources. It does so by
 * stopping them, or by letting its watchdog expire.
 */
const losesQuorumIfIsolated = (config: ClusterConfig): boolean =>
  !isTwoNodeCluster(config) && mustStopWithoutQuorum(config);

function weakest(methods: readonly FenceConfirmationMethod[]): FenceConfirmationMethod {
  if (methods.includes("watchdog")) return "watchdog";
  if (methods.includes("sbd")) return "sbd";
  return methods.includes("operator") ? "operator" : "device";
}

/**
 * Returns how fencing is confirmed at each of the node's fencing levels. A level succeeds only if
 * all its devices succeed, so one reliable device is enough to make the level reliable.
 */
function confirmationMethodsOf(
  node: NodeName,
  devices: readonly FenceDeviceConfig[],
): readonly FenceConfirmationMethod[] {
  const levels = Map.groupBy(
    devices.filter(({ targets }) => node in targets),
    ({ level }) => level,
  );
  return [...levels.values()].map((level): FenceConfirmationMethod => {
    const kinds = level.map(({ agent }) => agent.kind);
    if (kinds.includes("manual")) return "operator";
    const called = level.filter(({ agent }) => agent.kind !== "watchdog");
    if (called.length === 0) return "watchdog";
    return called.every(usesSbdFenceAgent) ? "sbd" : "device";
  });
}
