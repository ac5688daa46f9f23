/**
 * Warns about quorum, fencing, watchdog and arbiter settings in cluster.toml that are valid but
 * unsafe.
 */
import {
  type ClusterConfig,
  formatMillis,
  hasTakeoverWithoutProof,
  isFencingEnabled,
  maxWatchdogResetDelay,
  resourcesNeedingProof,
  resourcesWithoutFailover,
  unprotectedRemedy,
  usesSbdFenceAgent,
} from "../../model/mod.ts";
import type { ConfigValidationContext } from "./checking.ts";
import { type ConfigSafetyProperties, safetyPropertiesOf } from "../guarantees/safety_facts.ts";

type SafetyCheck = (
  checking: ConfigValidationContext,
  config: ClusterConfig,
  properties: ConfigSafetyProperties,
) => void;

/**
 * Warns about each unsafe setting and its possible consequence. See `guaranteesOf` for the safety
 * guarantees that a configuration does provide.
 */
export function warnOfUnsafeClusterConfig(
  checking: ConfigValidationContext,
  config: ClusterConfig,
): void {
  const properties = safetyPropertiesOf(config);
  const checks: readonly SafetyCheck[] = [
    splitBrain,
    noFailover,
    quorumDependsOnOneNode,
    fencingNotUsed,
    fencingRequired,
    fenceRace,
    watchdogLate,
    sbdConflicts,
    unnecessaryArbiter,
    arbiterOnClusterNode,
    unencryptedArbiter,
  ];
  for (const check of checks) check(checking, config, properties);
}

const splitBrain: SafetyCheck = (checking, config, properties) => {
  const { nodes, runners, twoNodes, fencing } = properties;
  const { noQuorum } = config;
  if (fencing.kind === "covers" || nodes < 2 || runners.length < 2) return;
  const path = checking.firstSetPath("cluster", "no_quorum");
  if (twoNodes) {
    const waiting = properties.proof === null ? new Set() : resourcesNeedingProof(config);
    if (waiting.size > 0 && !hasTakeoverWithoutProof(config)) return;
    checking.warning(
      path,
      "Two nodes without fencing: a network partition causes a split brain, in which both " +
        `nodes run ${
          waiting.size > 0 ? "the resources that may overlap" : "all resources and virtual IPs"
        } ` +
        "until they reconnect; add " +
        (properties.isStateless
          ? "a witness (hb node add HOST --witness) or an [arbiter]"
          : "a [[fence]] device, a third node with witness = true, or an [arbiter]"),
    );
  } else if (noQuorum === "ignore") {
    checking.warning(
      path,
      'Split brain possible: with no_quorum = "ignore", every partition runs all ' +
        'resources; set "stop" so that only the majority runs them',
    );
  } else if (noQuorum === "freeze") {
    checking.warning(
      path,
      'Split brain possible: with no_quorum = "freeze" and no fencing, a minority ' +
        'partition keeps its resources while the majority starts them too; set "stop", or ' +
        "add a [[fence]] device",
    );
  }
};

const noFailover: SafetyCheck = (checking, config) => {
  for (const id of resourcesWithoutFailover(config)) {
    checking.warning(
      ["resource", config.resources.findIndex((resource) => resource.id === id)],
      `Failover not possible: ${id} must run once, so its takeover after a crash waits for hb ` +
        `fence confirm; ${unprotectedRemedy(id, config)}`,
    );
  }
};

/**
 * Warns if the failure of one particular node causes a loss of quorum. It warns only if the nodes
 * have unequal votes, because otherwise the risk is obvious.
 */
const quorumDependsOnOneNode: SafetyCheck = (checking, { nodes }, { indispensable, votes }) => {
  const isEqual = nodes.every((node) => node.votes === nodes[0]?.votes);
  if (indispensable === null || isEqual) return;
  const { node, left } = indispensable;
  checking.warning(
    ["node", nodes.findIndex(({ name }) => name === node), "votes"],
    `Quorum depends on one node: if ${node} fails, only ${left} of ${votes} votes remain, ` +
      "so its resources cannot fail over",
  );
};

const fencingNotUsed: SafetyCheck = (checking, { fencing: { enabled, devices } }, properties) => {
  if (devices.length === 0) return;
  if (!enabled) {
    checking.warning(
      checking.firstSetPath("fencing", "enabled"),
      "Fencing is disabled: the resources of an unreachable node fail over without " +
        "fencing; only hb fence uses the devices",
    );
  } else if (properties.fencing.kind === "none") {
    checking.warning(["fence", 0], `Fencing is incomplete: ${properties.fencing.why}`);
  } else if (properties.unfenceable !== null) {
    checking.warning(
      ["fence", 0],
      `Fencing is incomplete: ${properties.unfenceable}, so a failover after a power loss or ` +
        "network partition waits for hb fence confirm; add a power fence device on a later level",
    );
  }
};

/** If the cluster has no working fencing, warns about each setting that requires it. */
const fencingRequired: SafetyCheck = (checking, config) => {
  if (isFencingEnabled(config.fencing)) return;
  config.resources.forEach(({ id, onFail, monitors }, index) => {
    const [action] = Object.entries(onFail).find(([, reaction]) => reaction === "fence") ?? [
      monitors.some((monitor) => monitor.onFail === "fence") ? "monitor" : undefined,
    ];
    if (action === undefined) return;
    checking.warning(
      ["resource", index, "operation"],
      `on_fail = "fence" for the ${action} of ${id} has no effect: without fencing it is ` +
        `treated as "${action === "stop" ? "block" : "stop"}"; add a [[fence]] device`,
    );
  });
  if (config.noQuorum !== "fence" || config.nodes.length < 2) return;
  const { panic } = config.fencing;
  const what = typeof panic === "string" ? `panic = "${panic}"` : `panic: ${panic.join(" ")}`;
  checking.warning(
    checking.firstSetPath("cluster", "no_quorum"),
    'no_quorum = "fence" without a [[fence]] device: a node that loses quorum fences ' +
      `itself (${what}), but no device confirms it`,
  );
};

const fenceRace: SafetyCheck = (checking, { fencing: { devices } }, { twoNodes, fencing }) => {
  const isRace = twoNodes && fencing.kind === "covers" && !fencing.delayed;
  if (!isRace || devices.every(({ agent }) => agent.kind === "manual")) return;
  checking.warning(
    ["fence", 0],
    "Fence race possible: in a network partition, the two nodes can power each other off " +
      'simultaneously; remove priority_delay = "0s", add delay = { NODE = "5s" } for the ' +
      'node that should survive, or add random_delay = "5s"',
  );
};

const watchdogLate: SafetyCheck = (checking, { watchdog, deadtime, fencing }, properties) => {
  if (watchdog === null || properties.nodes < 2) return;
  const path = checking.firstSetPath("watchdog", "timeout", "device");
  const timeout = formatMillis(watchdog.timeout);
  if (fencing.devices.some(({ agent }) => agent.kind === "watchdog")) {
    if (watchdog.timeout <= deadtime) return;
    const silence = formatMillis(
      Math.ceil((deadtime + 1.25 * maxWatchdogResetDelay(watchdog.timeout)) / 1000) * 1000,
    );
    checking.warning(
      path,
      `Slow watchdog fencing: failover begins after ${silence} without heartbeats, which ` +
        `is deadtime plus 2.5 times the watchdog timeout (${timeout}); lower the timeout ` +
        "for a faster failover",
    );
  } else if (
    !properties.watchdogInTime && properties.fencing.kind === "none" && !properties.proof
  ) {
    checking.warning(
      path,
      `Watchdog timeout too long: a hung node is reset after ${timeout}, when its peers ` +
        `may already have taken over; with deadtime = "${formatMillis(deadtime)}", timeout ` +
        `must be less than ${formatMillis(properties.latestWatchdog)}`,
    );
  }
};

const sbdConflicts: SafetyCheck = (checking, { watchdog, fencing: { devices } }) => {
  if (devices.some(usesSbdFenceAgent) && /^\/dev\/watchdog0?$/.test(watchdog?.device ?? "")) {
    checking.warning(
      checking.firstSetPath("watchdog", "device"),
      "Watchdog conflict: sbd uses /dev/watchdog by default, and only one program can open it; " +
        "remove [watchdog], or give it a second device",
    );
  }
  devices.forEach((device, index) => {
    if (!usesSbdFenceAgent(device) || device.params["method"]?.toLowerCase() !== "onoff") return;
    checking.warning(
      ["fence", index, "params", "method"],
      'Unsafe SBD method: with "onoff", a retry can erase a poison pill before the target reads ' +
        "it; remove method",
    );
  });
};

const unnecessaryArbiter: SafetyCheck = (checking, { arbiter }, { votes }) => {
  if (arbiter === null || votes % 2 === 1) return;
  checking.warning(
    ["arbiter"],
    `Unnecessary arbiter: the nodes already have an odd number of votes (${votes - 1}), ` +
      "and the arbiter's vote makes a tie possible; remove [arbiter]",
  );
};

const arbiterOnClusterNode: SafetyCheck = (checking, { arbiter, links, nodes }) => {
  const [endpoint, ...others] = arbiter?.endpoints ?? [];
  if (endpoint === undefined || others.length > 0) return;
  const host = new URL(endpoint).hostname;
  const addresses = links.flatMap((link) =>
    link.kind === "ucast" ? Object.entries(link.addresses) : []
  );
  const owner = addresses.find(([, address]) => address === host)?.[0] ??
    nodes.find(({ name }) => name as string === host)?.name;
  if (owner === undefined) return;
  checking.warning(
    ["arbiter", "endpoints", 0],
    `Arbiter on a cluster node: if ${owner} fails, the arbiter fails too, so resources ` +
      `cannot fail over from ${owner}; run etcd outside the cluster`,
  );
};

const unencryptedArbiter: SafetyCheck = (checking, { arbiter }) => {
  if (arbiter === null || !arbiter.endpoints.some((each) => each.startsWith("http:"))) return;
  const open = (key: string, what: string) =>
    checking.warning(["arbiter", key], `${what}; use https:// endpoints`);
  if (arbiter.passwordFile !== null) {
    open("password_file", "The arbiter's password is sent as plain text");
  }
  if (arbiter.endpoints.some((each) => each.startsWith("https:"))) return;
  if (arbiter.caFile !== null) open("ca_file", "ca_file has no effect with http://");
  if (arbiter.certFile !== null) open("cert_file", "cert_file has no effect with http://");
};
