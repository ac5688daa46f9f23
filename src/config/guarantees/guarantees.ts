/**
 * Determines, for each kind of fault, whether a configuration prevents split brain and outages.
 * Each such guarantee comes with its reason, and with the configuration changes that would
 * strengthen it.
 */
import {
  type ClusterConfig,
  formatMillis,
  hasStorageOnlyFencingLevel,
  hasTakeoverWithoutProof,
  type Millis,
  MIN_DEADTIME_FOR_PING_ISOLATION,
  powerFenceDevicesOf,
  resourcesHeldByVmWatchdog,
  VM_WATCHDOG_PROBLEM,
} from "../../model/mod.ts";
import {
  type ConfigSafetyProperties,
  type FenceConfirmationMethod,
  safetyPropertiesOf,
} from "./safety_facts.ts";

/**
 * Descriptions of the node and network faults, in display order. In the `hang` and `vmPause`
 * faults, the node is paused for longer than deadtime.
 */
export const FAILURE_SCENARIO_DESCRIPTIONS = {
  crash: "a node crashes",
  hang: "a node or its daemon hangs, then resumes",
  vmPause: "a virtual machine pauses, then resumes",
  cut: "the network is partitioned",
  oneWayCut: "links work in one direction only",
  stopFails: "a resource fails to stop",
  slowStop: "resources stop slowly after quorum loss",
  arbiterLost: "the arbiter is unreachable",
  powerUp: "nodes boot during a network partition",
} as const;

export type FailureScenarioKind = keyof typeof FAILURE_SCENARIO_DESCRIPTIONS;
export const FAILURE_SCENARIO_KINDS = Object.keys(
  FAILURE_SCENARIO_DESCRIPTIONS,
) as readonly FailureScenarioKind[];

/**
 * A guarantee of how many nodes run a resource at the same time, during and after a fault. It
 * applies to resources that are not clones.
 */
interface ActiveNodeBounds {
  readonly atMostOne: boolean;
  /** True if the resource keeps running or fails over automatically. */
  readonly atLeastOne: boolean;
  /**
   * The condition under which the guarantee holds, as a clause that follows "if". Null if there is
   * none.
   *
   * If the condition is not met, the usual result is an outage. A split brain is possible only with
   * an unarmed watchdog, or one-way links between two nodes.
   */
  readonly provided: string | null;
  /** The reason for the guarantee, as a clause that follows "because". */
  readonly because: string;
  /** Configuration changes that would strengthen the guarantee, alone or in combination. */
  readonly strengthen: readonly string[];
  /**
   * Set if this fault can only leave the virtual IP of a stateless service on a second node, until
   * that node resumes. Both nodes can serve the clients, and no data is at risk.
   */
  readonly harmless?: true;
}

export type Guarantee = ActiveNodeBounds & { readonly fault: FailureScenarioKind };

/**
 * Returns a guarantee for each fault that applies to this cluster, in the order of
 * `FAILURE_SCENARIO_KINDS`. It is that of the weakest resource.
 */
export function guaranteesOf(config: ClusterConfig): readonly Guarantee[] {
  const properties = safetyPropertiesOf(config);
  const waiting = guaranteesOfWaiting(config, properties);
  if (properties.proof === null || !hasTakeoverWithoutProof(config)) return waiting;
  const overlapping = guaranteesOfWaiting(config, { ...properties, proof: null });
  return waiting.map((row, at) => weakerOf(row, overlapping[at] ?? row));
}

function weakerOf(waiting: Guarantee, overlapping: Guarantee): Guarantee {
  if (overlapping.atMostOne || !waiting.atMostOne) return waiting;
  return {
    ...overlapping,
    atLeastOne: waiting.atLeastOne && overlapping.atLeastOne,
    because: `${overlapping.because}, for the resources that may overlap; ${waiting.because}`,
    strengthen: [...new Set([...overlapping.strengthen, ...waiting.strengthen])],
  };
}

/** The guarantees of the resources that wait for proof, or of all if none does. */
export function guaranteesOfWaiting(
  config: ClusterConfig,
  properties: ConfigSafetyProperties = safetyPropertiesOf(config),
): readonly Guarantee[] {
  const hasArbiter = properties.arbiter && config.heartbeat === null;
  const ofHeartbeat = config.heartbeat && heartbeat3Guarantees(config.deadtime);
  return FAILURE_SCENARIO_KINDS.filter((fault) => fault !== "arbiterLost" || hasArbiter)
    .map((fault) => ({
      fault,
      ...ofHeartbeat?.[fault] ??
        withUnfenceable(fault, judge(fault, properties, config), properties),
    }))
    .map((row) => ({ fault: row.fault, ...withProof(row, properties) }))
    .map((row) =>
      row.fault === "vmPause" && waitsInVm(config, properties) ? { ...row, ...VM_WAITS } : row
    )
    .map((row) => properties.isStateless ? forStateless(row, properties) : row);
}

const waitsInVm = (config: ClusterConfig, { proof, fencing }: ConfigSafetyProperties): boolean =>
  (proof === "watchdog" || fencing.kind === "covers") &&
  config.nodes.every(({ name, witness }) =>
    witness || resourcesHeldByVmWatchdog(config, name).length > 0
  );

const VM_WAITS: ActiveNodeBounds = {
  atMostOne: true,
  atLeastOne: false,
  provided: null,
  because: `${VM_WATCHDOG_PROBLEM}, so a resource that must run once waits for hb fence confirm`,
  strengthen: ["on virtual machines, the hypervisor's fence agent"],
};

/** Replaces the guarantee of a takeover after a timeout, if that takeover waits for proof. */
function withProof(row: Guarantee, properties: ConfigSafetyProperties): ActiveNodeBounds {
  const { proof, twoNodes, detectsIsolation } = properties;
  const { fault } = row;
  if (proof === null || !UNREACHABLE_IN.includes(fault)) return row;
  if (twoNodes && (fault === "cut" || fault === "oneWayCut")) {
    return exactlyOne(
      "the active node keeps the resources that must run once, and its peer waits",
      detectsIsolation ? "the active node reaches a ping node" : null,
    );
  }
  if (proof === "administrator" || fault === "powerUp") {
    return outagePossible(
      "a timeout proves no stop, so a resource that must run once waits for hb fence confirm",
      ...fencingFor(properties),
    );
  }
  if (fault === "vmPause") {
    return { ...row, because: "the watchdog can pause with the virtual machine" };
  }
  return row.atLeastOne
    ? exactlyOne(
      "the takeover waits until the watchdog must have reset the node",
      both(CONFIRMED.watchdog, quorumCondition(properties)),
    )
    : { ...row, atMostOne: true };
}

/** The faults in which a node keeps a resource only because it is too slow to stop it. */
const STALLS: readonly FailureScenarioKind[] = ["hang", "vmPause", "slowStop"];

/** Stateless services need a third vote, but no fencing. */
function forStateless(row: Guarantee, properties: ConfigSafetyProperties): Guarantee {
  const strengthen = row.strengthen.includes(THIRD_VOTE)
    ? [THIRD_VOTE]
    : row.strengthen.filter((one) => !fencingFor(properties).includes(one));
  return {
    ...row,
    strengthen,
    ...!row.atMostOne && STALLS.includes(row.fault) && { harmless: true },
  };
}

/** The faults that can cause a split brain. The list is empty if all of them are harmless. */
export function splitBrainRisksOf(guarantees: readonly Guarantee[]): readonly Guarantee[] {
  const risks = guarantees.filter(({ atMostOne }) => !atMostOne);
  return risks.every(({ harmless }) => harmless) ? [] : risks;
}

/** The faults in which a node is unreachable when it must be fenced. */
const UNREACHABLE_IN: readonly FailureScenarioKind[] = [
  "crash",
  "hang",
  "vmPause",
  "cut",
  "oneWayCut",
  "slowStop",
  "powerUp",
];

/** Withdraws the guarantee of a failover if fencing needs an administrator or a reachable target. */
function withUnfenceable(
  fault: FailureScenarioKind,
  bounds: ActiveNodeBounds,
  { unfenceable, manualOnly, runners }: ConfigSafetyProperties,
): ActiveNodeBounds {
  const why = manualOnly.length > 0 && fault !== "arbiterLost"
    ? `only an administrator can fence ${manualOnly.join(" or ")}, so the failover waits`
    : unfenceable !== null && UNREACHABLE_IN.includes(fault)
    ? `${unfenceable}, so the failover may wait`
    : null;
  if (why === null || runners.length === 1 || !bounds.atLeastOne) return bounds;
  return bounds.atMostOne
    ? outagePossible(
      `${why} for hb fence confirm`,
      "a fencing level with only a power fence device",
    )
    : { ...bounds, atLeastOne: false };
}

/**
 * Derives the guarantee for one kind of fault. Storage fencing only revokes a node's disk access
 * and leaves the node running. For some faults, it therefore gives no better guarantee than no
 * fencing.
 */
function judge(
  fault: FailureScenarioKind,
  properties: ConfigSafetyProperties,
  { fencing }: ClusterConfig,
): ActiveNodeBounds {
  const fenced = JUDGES[fault](properties);
  const survivors = properties.runners.filter((node) => hasStorageOnlyFencingLevel(fencing, node));
  if (properties.fencing.kind === "none" || survivors.length === 0) return fenced;
  const why = "storage fencing leaves the node running";
  const remedy = "a power fence device on each fencing level";
  const unfenced = JUDGES[fault]({ ...properties, fencing: { kind: "none", why, remedy } });
  if (fault === "stopFails") {
    return survivors.every((node) => powerFenceDevicesOf(fencing, node).length > 0)
      ? fenced
      : unfenced;
  }
  if (fault === "powerUp" && properties.twoNodes && survivors.length === 2) {
    return outagePossible(
      "a node does not unfence itself while its peer is unreachable",
      THIRD_VOTE,
    );
  }
  if (unfenced.atMostOne || !fenced.atMostOne) return fenced;
  return {
    ...fenced,
    atMostOne: false,
    because: `${why}: only one node can write to the fenced disks, but the fenced node keeps ` +
      "its virtual IPs and services until its daemon stops them",
    strengthen: unfenced.strengthen,
  };
}

/**
 * Summarizes how many nodes can run a resource, for example "exactly one" or "split brain
 * possible".
 */
export function summarizeGuarantee({ atMostOne, atLeastOne, harmless }: ActiveNodeBounds): string {
  if (harmless && atLeastOne) return "duplicate virtual IP possible";
  if (atMostOne) return atLeastOne ? "exactly one" : "at most one";
  return atLeastOne ? "split brain possible" : "split brain or outage possible";
}

const JUDGES: Readonly<
  Record<FailureScenarioKind, (properties: ConfigSafetyProperties) => ActiveNodeBounds>
> = {
  crash,
  hang,
  vmPause,
  cut: partition,
  oneWayCut: oneWayPartition,
  stopFails,
  slowStop,
  arbiterLost,
  powerUp,
};

const SECOND_NODE = "a second node";
const STOP = 'no_quorum = "stop"';
const THIRD_VOTE = "a third vote (a node, a witness or an [arbiter])";
const ODD_VOTES = "an odd number of votes (add a node, a witness or an [arbiter])";
const WITHOUT_ARBITER = "an odd number of votes (remove the [arbiter])";
const DELAY = "delay or random_delay in a [[fence]]";
const DEVICE = "a fence device instead of watchdog-only fencing";

function crash(properties: ConfigSafetyProperties): ActiveNodeBounds {
  const { runners, indispensable, fencing, votes, deadtime } = properties;
  if (runners.length === 1) {
    return outagePossible(`only ${runners[0]} can run resources`, SECOND_NODE);
  }
  if (indispensable !== null) {
    const { node, left } = indispensable;
    return outagePossible(
      `only ${left} of ${votes} votes remain without ${node}, which is not a majority`,
      THIRD_VOTE,
    );
  }
  const ping = properties.detectsIsolation
    ? "the survivor reaches a ping node, or both nodes had already lost all ping nodes"
    : null;
  if (fencing.kind === "covers") {
    return exactlyOne(
      "the surviving nodes fence the failed node and then take over",
      both(confirmed(properties), ping),
    );
  }
  const silence = `the surviving nodes take over after ${
    formatMillis(deadtime)
  } without heartbeats`;
  return exactlyOne(silence, properties.needsArbiter ? "the arbiter is reachable" : ping);
}

/**
 * Returns the split-brain guarantee for a node that hangs. A hang is dangerous because it may
 * affect only the daemon, while the node's resources keep running.
 */
function hang(properties: ConfigSafetyProperties): ActiveNodeBounds {
  const { watchdogInTime, latestWatchdog, fencing } = properties;
  if (watchdogInTime && fencing.kind === "none" && properties.runners.length > 1) {
    const crashBounds = crash(properties);
    const because = "the watchdog resets the node before its peers take over";
    const armed = both(
      "the node's watchdog is armed",
      properties.watchdogInTimeAfterKill ? null : "the hung daemon is not killed before the reset",
    );
    return { ...crashBounds, provided: both(crashBounds.provided, armed), because };
  }
  const longest = Math.ceil(latestWatchdog / 1000) - 1;
  const watchdog = longest < 1
    ? "a longer deadtime and a [watchdog]"
    : `a [watchdog] with timeout = "${longest}s" or less`;
  return stalledNodeBounds(properties, [...fencingFor(properties), watchdog]);
}

/**
 * Returns the split-brain guarantee for a paused virtual machine. This fault is like a hung node,
 * but the node's watchdog and sbd are paused too.
 */
function vmPause(properties: ConfigSafetyProperties): ActiveNodeBounds {
  const { fencing } = properties;
  const reliesOnWatchdog = fencing.kind === "covers" && fencing.confirmation === "watchdog";
  if (reliesOnSbd(properties) && properties.runners.length > 1) {
    return {
      ...crash(properties),
      atMostOne: false,
      because: "sbd pauses with the virtual machine, and reads its poison pill only after the " +
        "resources have resumed",
      strengthen: ["on virtual machines, the hypervisor's fence agent instead of SBD"],
    };
  }
  const whilePaused: ConfigSafetyProperties = reliesOnWatchdog
    ? {
      ...properties,
      fencing: {
        kind: "none",
        why: "the watchdog pauses with the virtual machine",
        remedy: DEVICE,
      },
    }
    : properties;
  return stalledNodeBounds(whilePaused, fencingFor(whilePaused));
}

const reliesOnSbd = ({ fencing }: ConfigSafetyProperties): boolean =>
  fencing.kind === "covers" && fencing.confirmation === "sbd";

function stalledNodeBounds(
  properties: ConfigSafetyProperties,
  strengthen: readonly string[],
): ActiveNodeBounds {
  const crashBounds = crash(properties);
  const { runners, fencing, deadtime } = properties;
  if (runners.length === 1 || fencing.kind === "covers") return crashBounds;
  return {
    ...crashBounds,
    atMostOne: false,
    because: `${fencing.why}: the peers take over after ${formatMillis(deadtime)}, but the node ` +
      "keeps its resources until its daemon resumes",
    strengthen: [...strengthen, ...crashBounds.strengthen],
  };
}

function stopFails(properties: ConfigSafetyProperties): ActiveNodeBounds {
  const { ignoresStop, fencing, runners } = properties;
  if (ignoresStop !== null && runners.length > 1) {
    return splitBrainPossible(
      `the stop or demote operation of ${ignoresStop} has on_fail = "ignore"`,
      'on_fail = "fence" or "block"',
    );
  }
  if (fencing.kind === "covers" && runners.length > 1) {
    return { ...crash(properties), because: 'the node is fenced, unless on_fail is "block"' };
  }
  return outagePossible(
    "the resource is blocked and does not start on another node until you run hb cleanup",
    ...fencingFor(properties),
  );
}

/**
 * The guarantee for a full network partition, in which neither side receives the other's
 * heartbeats.
 */
function partition(properties: ConfigSafetyProperties): ActiveNodeBounds {
  const { nodes, runners, fencing, releases, ignoresQuorum, twoNodes } = properties;
  if (nodes === 1) return exactlyOne("the cluster has only one node", null);
  if (runners.length === 1) return singleRunner(properties);
  if (fencing.kind === "covers") return fenceRace(properties);
  const fence = fencingFor(properties);
  if (ignoresQuorum) {
    return splitBrainPossible(
      'with no_quorum = "ignore", every partition runs all resources',
      ...fence,
      STOP,
    );
  }
  if (twoNodes) {
    const because = properties.detectsIsolation
      ? "two nodes that both reach a ping node cannot decide which one has failed"
      : "each of the two nodes assumes that its peer has failed";
    return {
      ...splitBrainPossible(because, ...fence, THIRD_VOTE),
      provided: pingCondition(properties),
    };
  }
  if (!releases) {
    return splitBrainPossible(
      'with no_quorum = "freeze", the minority keeps its resources while the majority ' +
        "starts them too",
      ...fence,
      STOP,
    );
  }
  return majority(properties);
}

/**
 * Returns the guarantee for a cluster in which only one node can run resources. A split brain is
 * impossible, but an outage is possible if that node can lose quorum.
 */
function singleRunner(properties: ConfigSafetyProperties): ActiveNodeBounds {
  const because = `only ${properties.runners[0]} can run resources`;
  return properties.halvable && properties.releases
    ? outagePossible(`${because}, and it may lose quorum`, ODD_VOTES)
    : exactlyOne(because, null);
}

/**
 * Returns the split-brain guarantee for a network partition in a cluster with fencing. The
 * partition that fences the other one first survives.
 */
function fenceRace(properties: ConfigSafetyProperties): ActiveNodeBounds {
  if (properties.halvable) return noMajority(properties);
  if (!properties.twoNodes && !properties.ignoresQuorum) {
    return exactlyOne(
      "the majority partition fences the other nodes and then takes over",
      both(quorumCondition(properties), confirmed(properties)),
    );
  }
  const isFair = properties.fencing.kind === "covers" && properties.fencing.delayed;
  const race = isFair ? null : "the nodes do not fence each other simultaneously";
  return {
    ...exactlyOne(
      "the node that wins the fence race takes over",
      both(both(confirmed(properties), race), pingCondition(properties)),
    ),
    strengthen: isFair ? [] : [DELAY],
  };
}

function majority(properties: ConfigSafetyProperties): ActiveNodeBounds {
  if (properties.halvable) return noMajority(properties);
  return exactlyOne(
    "a node without quorum stops all resources at ¾ deadtime, before the majority " +
      "partition takes over",
    quorumCondition(properties),
  );
}

const noMajority = ({ votes, arbiter }: ConfigSafetyProperties): ActiveNodeBounds =>
  outagePossible(
    `the cluster can split so that no partition has more than half of the ${votes} votes`,
    arbiter ? WITHOUT_ARBITER : ODD_VOTES,
  );

const quorumCondition = ({ votes, nodes, arbiter }: ConfigSafetyProperties): string | null =>
  arbiter
    ? "one partition reaches the arbiter"
    : nodes === 2
    ? null
    : `one partition has ${Math.floor(votes / 2) + 1} of ${votes} votes`;

/**
 * Returns the split-brain guarantee for links that work in only one direction. A node detects that
 * its own heartbeats are lost because its peers stop acknowledging them.
 */
function oneWayPartition(properties: ConfigSafetyProperties): ActiveNodeBounds {
  const { nodes, runners, fencing, releases, twoNodes, ignoresQuorum } = properties;
  if (nodes === 1 || runners.length === 1 || fencing.kind === "covers") {
    return partition(properties);
  }
  if (!releases) {
    const policy = ignoresQuorum ? "ignore" : "freeze";
    return splitBrainPossible(
      `with no_quorum = "${policy}", a node whose heartbeats are lost keeps its resources`,
      ...fencingFor(properties),
      STOP,
    );
  }
  if (!twoNodes) return majority(properties);
  return oneWayPair(properties);
}

/**
 * Returns the split-brain guarantee for a two-node cluster whose links work in only one direction.
 * Without ping nodes, the node that receives no heartbeats cannot distinguish this fault from a
 * crash of its peer.
 */
function oneWayPair(properties: ConfigSafetyProperties): ActiveNodeBounds {
  const { detectsIsolation, waitForAll } = properties;
  const because = detectsIsolation
    ? "a node that receives neither heartbeats nor ping replies gives up quorum; if it loses only " +
      "heartbeats, its peer stops all resources before it takes over"
    : "two nodes cannot decide which one is faulty: the node that receives no heartbeats runs the " +
      "resources, even if clients cannot reach it, and its peer stops them at ¾ deadtime";
  const provided = detectsIsolation
    ? "ARP keeps working and no node boots during the fault, or the faulty node stays " +
      "isolated (otherwise split brain is possible)"
    : "ARP keeps working and the node that receives no heartbeats does not boot during the " +
      "fault (otherwise split brain is possible)";
  // The guarantee for a one-way link fault depends on ARP. A node that receives no ARP replies soon
  // cannot send either. The fault then becomes a full network partition.
  const arp = `ARP keeps working${detectsIsolation ? ", or the faulty node stays isolated" : ""} ` +
    "(otherwise split brain is possible)";
  const ping = `a [[ping]] node, with a deadtime of at least ${
    formatMillis(MIN_DEADTIME_FOR_PING_ISOLATION)
  }`;
  return {
    ...exactlyOne(because, waitForAll ? arp : provided),
    strengthen: [...detectsIsolation ? [] : [ping], THIRD_VOTE],
  };
}

const pingCondition = ({ detectsIsolation }: ConfigSafetyProperties): string | null =>
  detectsIsolation ? "a node reaches a ping node" : null;

/**
 * Returns the split-brain guarantee for resources that stop slowly. In this fault, a node has lost
 * quorum and is still stopping its resources when its peers take over.
 */
function slowStop(properties: ConfigSafetyProperties): ActiveNodeBounds {
  const apart = partition(properties);
  const { fencing, panics, runners } = properties;
  if (!apart.atMostOne || fencing.kind === "covers" || runners.length === 1) return apart;
  if (panics) {
    return {
      ...apart,
      because: 'with no_quorum = "fence", a node that loses quorum resets itself',
    };
  }
  return {
    ...apart,
    atMostOne: false,
    because:
      `${fencing.why}: the peers take over at deadtime, even if resources are still stopping`,
    strengthen: [
      ...fencingFor(properties),
      'no_quorum = "fence"',
      "a longer deadtime",
      ...apart.strengthen,
    ],
  };
}

function arbiterLost({ votes }: ConfigSafetyProperties): ActiveNodeBounds {
  const own = votes - 1;
  return own * 2 > votes
    ? exactlyOne(
      `the nodes have ${own} of ${votes} votes while they can reach each other`,
      "no node fails at the same time",
    )
    : outagePossible(
      `the nodes have only ${own} of ${votes} votes without the arbiter`,
      SECOND_NODE,
    );
}

/**
 * Returns the split-brain guarantee for nodes that boot during a network partition. Such nodes do
 * not know which resources their peers run.
 */
function powerUp(properties: ConfigSafetyProperties): ActiveNodeBounds {
  const { nodes, runners, fencing, waitForAll, twoNodes, ignoresQuorum } = properties;
  if (nodes === 1) return partition(properties);
  if (waitForAll) {
    return outagePossible(
      "no resource starts until all nodes have been online at the same time (wait_for_all)",
      ...twoNodes ? [`${THIRD_VOTE} instead of wait_for_all`] : [],
    );
  }
  if (runners.length === 1) return singleRunner(properties);
  if (fencing.kind === "covers" && fencing.startup) {
    return reliesOnSbd(properties)
      ? outagePossible("SBD cannot fence a node that has not reported the state of its sbd daemon")
      : fenceRace(properties);
  }
  if (twoNodes || ignoresQuorum) {
    const apart = splitBrainPossible(
      "each partition starts all resources after initdead",
      fencing.kind === "covers" ? "startup = true in [fencing]" : fencing.remedy,
      "wait_for_all = true",
      twoNodes ? THIRD_VOTE : STOP,
    );
    return { ...apart, provided: pingCondition(properties) };
  }
  if (properties.halvable) return noMajority(properties);
  return exactlyOne("no resource starts without quorum", quorumCondition(properties));
}

/**
 * The guarantees in Heartbeat 3 mode. That mode does not use an arbiter, so `arbiterLost` has no
 * entry.
 */
function heartbeat3Guarantees(
  deadtime: Millis,
): Readonly<Partial<Record<FailureScenarioKind, ActiveNodeBounds>>> {
  const silence = formatMillis(deadtime);
  const stalledNodeBounds = splitBrainPossible(
    `the peer takes over after ${silence} while the stalled node keeps its resources: ` +
      "Heartbeat has no lease",
    HB,
  );
  const apart = splitBrainPossible(
    `a node takes over after ${silence} without heartbeats: Heartbeat has no quorum`,
    HB,
  );
  return {
    crash: exactlyOne(`the peer takes over after ${silence} without heartbeats`, null),
    hang: stalledNodeBounds,
    vmPause: stalledNodeBounds,
    cut: apart,
    oneWayCut: apart,
    stopFails: outagePossible(
      "hb retries the stop while the peer waits; a node that runs Heartbeat reboots",
      HB,
    ),
    slowStop: splitBrainPossible(
      "an isolated node keeps its resources: Heartbeat has no quorum",
      HB,
    ),
    powerUp: splitBrainPossible("each node starts all resources after initdead", HB),
  };
}

/**
 * The advice that is shown for a weak guarantee in Heartbeat 3 compatibility mode. It recommends
 * leaving that mode.
 */
const HB = "hb on both nodes, without heartbeat3 in [compat]";

const exactlyOne = (because: string, provided: string | null): ActiveNodeBounds => (
  { atMostOne: true, atLeastOne: true, provided, because, strengthen: [] }
);

/** Builds the guarantee that at most one node runs the resource, but possibly none. */
const outagePossible = (because: string, ...strengthen: readonly string[]): ActiveNodeBounds => (
  { atMostOne: true, atLeastOne: false, provided: null, because, strengthen }
);

/** Builds the guarantee that at least one node runs the resource, but possibly several. */
const splitBrainPossible = (
  because: string,
  ...strengthen: readonly string[]
): ActiveNodeBounds => (
  { atMostOne: false, atLeastOne: true, provided: null, because, strengthen }
);

/** Joins two optional conditions with "and". */
const both = (one: string | null, other: string | null): string | null =>
  [one, other].filter((clause) => clause !== null).join(", and ") || null;

/**
 * Returns advice on how to configure fencing so that every failover waits for it. The list is empty
 * if that is already the case.
 */
const fencingFor = ({ fencing }: ConfigSafetyProperties): readonly string[] =>
  fencing.kind === "none" ? [fencing.remedy] : [];

/**
 * Returns the text that states when fencing counts as successful, such as "the fence device
 * confirms the fencing". Returns null if a failover does not always wait for fencing.
 */
const confirmed = ({ fencing }: ConfigSafetyProperties): string | null =>
  fencing.kind === "none" ? null : CONFIRMED[fencing.confirmation];

const CONFIRMED: Readonly<Record<FenceConfirmationMethod, string>> = {
  device: "the fence device confirms the fencing",
  operator: "a device or an administrator (hb fence confirm) confirms the fencing",
  sbd: "the lost node reported a working sbd daemon that nobody has stopped since",
  watchdog: "the lost node's watchdog was armed",
};
