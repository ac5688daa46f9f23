/** Describes each event in one sentence, which the log, the status and the web page all use. */
import { getOwnProperty } from "../../../base/mod.ts";
import { formatBlockedTakeoverWarning, formatMillis, formatScore } from "../../../model/mod.ts";
import type { Event } from "../../../engine/node/mod.ts";
import { describeDrainEnd } from "../warnings/drains.ts";
import { describeUnreachableService } from "../warnings/external_checks.ts";
import { countWithNoun, formatAbbreviatedList, formatElapsedTime, joinWithAnd } from "../format.ts";
import { HEALTH_CHECK_STATE_PHRASES } from "../warnings/health_checks.ts";
import { formatHbVersion, formatProtocolLevelRange } from "../warnings/versions.ts";
import { describeDiscardedConfigRevision } from "../warnings/revisions.ts";
import { describeStrayCleared, describeStrayResource } from "../warnings/strays.ts";

/** The log message and log level of an event. */
export interface EventDescription {
  readonly level: EventLogLevel;
  /** The log message: one line, without a final full stop. */
  readonly text: string;
}

export type EventLogLevel = "debug" | "info" | "warning" | "error";

const debug = (text: string): EventDescription => ({ level: "debug", text });
const info = (text: string): EventDescription => ({ level: "info", text });
const warning = (text: string): EventDescription => ({ level: "warning", text });
const error = (text: string): EventDescription => ({ level: "error", text });

export function describeEvent(event: Event): EventDescription {
  const sentence = getOwnProperty(SENTENCES, event.kind) as
    | ((event: Event) => EventDescription)
    | undefined;
  // The CLI may receive an unknown event from a newer daemon.
  return sentence?.(event) ??
    info(`Unknown event: ${event.kind} (not supported by this hb version)`);
}

/**
 * The warning text for a peer whose quorum configuration differs from this node's. It follows the
 * peer's name.
 */
export const QUORUM_CONFIG_MISMATCH_TEXT =
  "has different nodes, votes, links, timers or arbiter in its cluster.toml, so the " +
  "two nodes ignore each other's votes. Make the files identical, then reload hb on " +
  "both";

type Sentences = {
  readonly [Kind in Event["kind"]]: (event: Extract<Event, { kind: Kind }>) => EventDescription;
};

const SENTENCES: Sentences = {
  started: ({ generation }) => info(`hb started: generation ${generation}`),
  coordinator: ({ node, epoch }) =>
    node === null
      ? warning(`DC lost: no DC is known (last epoch ${epoch})`)
      : info(`DC elected: ${node} (epoch ${epoch})`),
  quorum: ({ held, votes, of }) =>
    held
      ? info(`Quorum acquired: ${votes} of ${of} votes`)
      : error(`Quorum lost: ${votes} of ${of} votes${votes * 2 > of ? ", but no DC" : ""}`),
  quorumOverride: ({ nodes }) =>
    nodes.length === 0 ? info("Quorum override ended") : warning(
      `Quorum overridden: this node casts the votes of ${
        nodes.join(", ")
      } until a majority is online`,
    ),
  arbiterVote: ({ held, wanted, why }) => {
    if (held) return info("Arbiter vote acquired");
    return wanted
      ? error(`Arbiter vote lost: ${why}`)
      : info("Arbiter vote released: this node no longer needs it");
  },
  deployment: ({ resource, node, by, isUndo, count, paths, failed }) => {
    const files = [...paths, ...count > paths.length ? [`${count - paths.length} more`] : []];
    const what = `${resource} on ${node}, from ${by} (${
      count === 0 ? "no changed file" : joinWithAnd(files)
    })`;
    return failed === null
      ? info(`${isUndo ? "Deployment undone" : "Files deployed"}: ${what}`)
      : warning(`Deployment failed: ${what}: the ${failed} failed`);
  },
  arbiterFails: ({ why }) => warning(`Arbiter unreachable: ${why}. Its vote is unavailable`),
  arbiterAnswers: () => info("Arbiter reachable again"),
  restarting: () => info("hb is restarting: resources keep running"),
  shutdownDelayed: ({ why, limit }) =>
    info(
      `Shutdown delayed: ${why}. The primary keeps running here for up to ${formatMillis(limit)}`,
    ),
  shutdownDelayExpired: ({ why }) =>
    warning(`Shutdown delay expired: ${why}. No primary may be available until this node returns`),
  leaving: () => info("hb is stopping: moving resources off this node first"),
  left: ({ running = [], stopFailed = [] }) => {
    if (running.length === 0) return info("hb left the cluster: handover complete");
    const others = running.filter((id) => !stopFailed.includes(id)).join(", ");
    if (stopFailed.length === 0) {
      return info(`hb left the cluster; these resources keep running without it: ${others}`);
    }
    const kept = others &&
      ` Its dependencies and unmanaged resources keep running without hb: ${others}.`;
    return error(
      `hb left the cluster after a failed stop: ${stopFailed.join(", ")} may still be running.` +
        `${kept} To let another node take over, reboot this host, or fix the resource, start hb ` +
        "and run: hb cleanup. If this host stays powered off, run hb fence confirm on another node",
    );
  },
  stillThere: ({ node }) =>
    error(
      `Fenced node still running: ${node} sends heartbeats although it was fenced or ` +
        "confirmed powered off. Check its fence device",
    ),
  paused: ({ length }) =>
    error(
      `Node stalled: this node did not run for ${formatElapsedTime(length)} (paused or overloaded)`,
    ),
  putBack: () =>
    error(
      "Snapshot rollback or cloned VM detected: peers have received messages that this " +
        "node has no record of sending. Stopping all resources and rejoining the cluster",
    ),
  heldUp: ({ by }) =>
    warning(
      `High load: this node was delayed by ${formatElapsedTime(by)}. Running fewer agents ` +
        "concurrently until it recovers",
    ),
  reconfigured: () => info("Configuration applied"),
  configProposed: ({ changes }) =>
    info(
      `Configuration change pending (${joinWithAnd(changes)}): it takes effect once all nodes ` +
        "have loaded it. To see which have not, run: hb status",
    ),
  configWithdrawn: () =>
    info("Configuration change withdrawn: the active configuration is unchanged"),
  configJoint: () => debug("Configuration loaded on all nodes: it is about to take effect"),
  configNotKept: ({ problem }) => error(`Configuration change delayed: cannot save it: ${problem}`),
  configRefused: ({ why }) => error(`Configuration refused, keeping the active one: ${why}`),
  revisionInstalled: ({ number, what, user, by }) =>
    info(
      `Configuration revision ${number} installed: ${what}, by ${
        user ?? "an unknown user"
      } on ${by}`,
    ),
  revisionNotInstalled: ({ number, why }) =>
    error(`Configuration revision ${number} not installed: ${why}`),
  revisionDiscarded: ({ number, backup }) => error(describeDiscardedConfigRevision(number, backup)),
  legacyFileInstalled: ({ backup }) =>
    warning(
      "Configuration replaced: an older hb applied a file while this node was offline. " +
        `The previous file is saved as cluster.toml${backup}`,
    ),
  configDiffers: ({ node }) =>
    error(
      `Configuration mismatch: cluster.toml on ${node} differs from this node's. Make the ` +
        "files identical",
    ),
  configAgrees: ({ node }) =>
    info(`Configuration mismatch resolved: ${node} has the same cluster.toml as this node`),
  keysTurned: ({ key }) =>
    info(`Signing key changed: all online nodes accept key ${key}, so this node now signs with it`),
  keysDropped: () =>
    info(
      "Key rotation complete: all online nodes sign with new keys, so the old keys are no " +
        "longer accepted",
    ),
  termsDiffer: ({ node }) =>
    error(`Quorum configuration mismatch: ${node} ${QUORUM_CONFIG_MISMATCH_TEXT}`),
  termsAgree: ({ node }) =>
    info(`Quorum configuration mismatch resolved: the vote of ${node} counts again`),
  setting: ({ user, what, by }) =>
    info(
      user === null
        ? `Runtime change: ${what}, set on ${by}`
        : `Runtime change: ${what}, by ${user} on ${by}`,
    ),
  excess: ({ what, by, why }) => {
    switch (what) {
      case "attributes":
        return warning(`Cannot store the node attributes received from ${by}: ${why}`);
      case "settings":
        return warning(`Cannot store the runtime settings received from ${by}: ${why}`);
      case "report":
        return error(`Cannot send the resource report: ${why}`);
    }
  },
  // Message types from a newer hb version are safe to ignore, so they are logged as info rather
  // than as a warning.
  junk: ({ count: times, link, junk }) =>
    junk === "unknownKind"
      ? info(
        `Unknown message type: ignored ${
          countWithNoun(times, "message")
        } from a newer hb version on ` +
          `${link}`,
      )
      : warning(
        `Packets rejected: ${countWithNoun(times, "packet")} on ${link}: ${splitCamelCase(junk)}`,
      ),
  stateNotSaved: ({ problem }) =>
    error(
      `Cannot save the state: ${problem}. Continuing without saving; check the free disk space`,
    ),
  stateSaved: () => info("State saved: the state file is writable again"),
  peerAlive: ({ node, after, generation }) => {
    const silence = after === null ? "" : ` after ${formatElapsedTime(after)} without heartbeats`;
    return info(`Node online: ${node}${silence}, generation ${generation}`);
  },
  peerLate: ({ node, silent }) =>
    warning(`Late heartbeat: no heartbeat from ${node} for ${formatElapsedTime(silent)}`),
  peerRecovered: ({ node, silent }) =>
    warning(
      `Heartbeat resumed: ${node} responded after ${formatElapsedTime(silent)}, within deadtime`,
    ),
  peerDead: ({ silent, node }) =>
    silent === null
      ? warning(`Node declared dead: ${node} (no heartbeat since hb started)`)
      : error(`Node declared dead: ${node} (no heartbeat for ${formatElapsedTime(silent)})`),
  peerLeft: ({ node }) => info(`Node left: ${node} shut down cleanly`),
  notHeard: ({ node }) =>
    error(
      `One-way connectivity: ${node} is not receiving heartbeats from this node. Check the ` +
        `network and the firewall on ${node}`,
    ),
  isolation: ({ isolated }) =>
    isolated
      ? error(
        "Node isolated: this node reaches neither its peer nor a ping node and gives up quorum. " +
          "Check the network and the firewall on this node",
      )
      : info("Node isolation ended"),
  takeoverHeld: ({ node }) =>
    error(
      `Takeover held back: ${node} sends heartbeats but does not receive them. ` +
        `Check the network and the firewall on ${node}`,
    ),
  addressHold: (hold) =>
    hold.held
      ? error(formatBlockedTakeoverWarning(hold))
      : info(`Takeover no longer held back by virtual IP ${hold.address}`),
  sameName: ({ node, generation }) =>
    error(
      `Duplicate node name ${node}: rejected the second host (generation ${generation}). ` +
        "Rename that host or stop hb on it",
    ),
  link: ({ link, node, up, why }) => {
    const name = `${link}${node === null ? "" : ` to ${node}`}`;
    return up
      ? info(`Link up: ${name}`)
      : warning(`Link down: ${name}${why === "" ? "" : `: ${why}`}`);
  },
  ping: ({ reached, ping, silent }) =>
    reached
      ? info(`Ping node reachable: ${ping}`)
      : error(`Ping node unreachable: ${ping} (no reply for ${formatElapsedTime(silent)})`),
  reportsMissing: ({ node, mtu }) =>
    error(
      `Resource reports missing: heartbeats from ${node} arrive but its reports do not. The network ` +
        `drops many packets, or all large ones; check that the path MTU is at least ${mtu}`,
    ),
  notUnderstood: ({ node, release, own }) =>
    error(
      `Incompatible versions: ${node} runs ${formatHbVersion(release)} (protocol ` +
        `${formatProtocolLevelRange(release)}) and this node runs ${
          formatHbVersion(own)
        } (protocol ` +
        `${formatProtocolLevelRange(own)}). Upgrade the older node`,
    ),
  releasing: ({ resources, why }) =>
    error(`Stopping resources: ${joinWithAnd(resources)}, because ${why}`),
  released: ({ took }) => info(`Finished stopping resources after ${formatElapsedTime(took)}`),
  operation: ({ action, resource, good, meaning, reason, took }) => {
    const why = reason === "" ? "" : ` (${reason})`;
    const text = `Result of ${action} of ${resource}: ${meaning}${why} after ${
      formatElapsedTime(took)
    }`;
    if (good) return action === "monitor" ? debug(text) : info(text);
    return action === "stop" ? error(text) : warning(text);
  },
  notLooked: ({ resource, why }) =>
    error(
      `Cannot monitor ${resource}: ${why}; assuming that its state is unchanged`,
    ),
  healthCheck: ({ resource, check, state, detail }) =>
    (state === "passing" ? info : warning)(
      `${HEALTH_CHECK_STATE_PHRASES[state]}: ${check} of ${resource}: ${detail}`,
    ),
  unitRestarted: ({ resource }) =>
    info(`Unit restarted outside of hb: ${resource}, for example by systemctl restart`),
  drained: (event) => (event.end.kind === "failed" ? warning : info)(describeDrainEnd(event)),
  stoodIn: ({ node, resources, silent }) =>
    info(
      `Standing in: this node serves ${formatAbbreviatedList(resources)}, because the host ` +
        `${node} has been silent for ${formatElapsedTime(silent)}`,
    ),
  standInAbandoned: ({ resources, why }) =>
    warning(
      `Stand-in ended: this node gave up ${formatAbbreviatedList(resources)}, because ${why}`,
    ),
  adopted: ({ resource }) => info(`Resource adopted: ${resource} is already running on this node`),
  failures: ({ resource, count, threshold }) =>
    warning(
      `Fail count increased: ${resource} has fail-count ${formatScore(count)} on this node ` +
        `(migration-threshold ${formatScore(threshold)})`,
    ),
  renamed: ({ resource, from }) =>
    info(`Resource renamed: the service of ${from} keeps running as ${resource}`),
  failuresForgotten: ({ resource, why }) =>
    info(
      `Fail count cleared: ${resource}: ` +
        {
          cleanup: "cleanup requested",
          expired: "failure-timeout expired",
          interfaceUp: "its interface is up again",
          maintenance: "failures during maintenance no longer count",
          recovered: "its health check failed on another node too, and passes there again",
          redefined: "its agent, parameters or check have changed",
          retry: "retrying after the back-off",
          verified: "this node can run it again",
        }[why],
    ),
  action: ({ action, resource, node, because }) =>
    info(`Scheduled ${action} of ${resource} on ${node}: ${because}`),
  blocked: ({ unit, why }) => error(`Resource blocked: ${unit}: ${why}`),
  unblocked: ({ unit }) => info(`Resource unblocked: ${unit}`),
  severalHolders: ({ unit, holders, kept, rule }) =>
    error(
      `Split brain detected: ${unit} is active on ${joinWithAnd(holders)}. Keeping it on ` +
        `${kept} (${rule}) and stopping it elsewhere`,
    ),
  oneHolder: ({ kept, unit, together }) =>
    warning(
      `Split brain resolved: ${unit} is active only on ${kept}, after ` +
        `${formatElapsedTime(together)} on multiple nodes`,
    ),
  serves: ({ unit, node, promoted }) =>
    info(`Resource active: ${unit} ${promoted ? "is promoted" : "runs"} on ${node}`),
  addressAnswered: ({ resource, mac, address }) =>
    mac === null
      ? info(`Address conflict resolved: no other host answers for ${address} (${resource})`)
      : error(
        `Address conflict: another host with MAC address ${mac} also answers for ${address} ` +
          `(${resource})`,
      ),
  fencing: ({ node, action, delay, because }) => {
    const after = delay > 0 ? ` after ${formatMillis(delay)}` : "";
    const text = `Fencing scheduled: ${node} (${action})${after}, because ${because}`;
    return action === "on" ? info(text) : warning(text);
  },
  fenced: ({ node, action, devices, by }) => {
    const callers = by.length === 0 ? "" : `, executed on ${joinWithAnd(by)}`;
    const how = `by ${joinWithAnd(devices)}${callers}`;
    return action === "on"
      ? info(`Node powered on: ${node} ${how}`)
      : warning(`Node fenced: ${node} (${action}) ${how}`);
  },
  fencingFailed: ({ node, why, again }) =>
    error(
      `Fencing failed: ${node}: ${why}. Retrying in ${formatMillis(again)}. If you are ` +
        `sure that the node is powered off, run: hb fence confirm ${node}`,
    ),
  fenceBegun: ({ device, node, action, because }) =>
    info(
      `Fence action started: ${device} for ${node} (${action}), because ${because}`,
    ),
  fenceEnded: ({ device, node, action, good, took, why }) => {
    const call = `${device} for ${node} (${action})`;
    return good
      ? info(`Fence action succeeded: ${call} after ${formatElapsedTime(took)}${why && `: ${why}`}`)
      : error(`Fence action failed: ${call} after ${formatElapsedTime(took)}: ${why}`);
  },
  sbd: ({ device, problem }) =>
    problem === null
      ? info(`SBD ready: ${device} can fence this node`)
      : warning(`SBD not ready: ${device} cannot fence this node: ${problem}`),
  strayFound: (found) => warning(describeStrayResource(found)),
  strayServiceFound: (found) => warning(describeStrayResource(found)),
  strayServiceCleared: (cleared) => info(describeStrayCleared(cleared)),
  strayCleared: (cleared) => info(describeStrayCleared(cleared)),
  externalCheckFailed: (service) => warning(describeUnreachableService(service)),
  externalCheckCleared: ({ resource, node }) =>
    info(`External health check warning cleared: ${resource} on ${node}`),
  readiness: ({ node, resource, problem }) =>
    problem === null
      ? info(`Node ready: ${node} passed the readiness verification of ${resource}`)
      : warning(`Node not ready: ${node} would fail to start ${resource}: ${problem}`),
  failoverImpossible: ({ units, why, isLastResort }) =>
    warning(
      isLastResort
        ? `Failover at risk: ${
          formatAbbreviatedList(units)
        } would move to a node that is not ready, because ${why}`
        : `Failover not possible: ${
          formatAbbreviatedList(units)
        } could not fail over now, because ${why}`,
    ),
  failoverPossible: ({ units }) =>
    info(`Failover warning cleared: ${formatAbbreviatedList(units)}`),
  watchdogReset: ({ device }) =>
    warning(
      `Watchdog reset: ${device} rebooted this host because it was not fed in time. For the ` +
        "cause, see journalctl -b -1, or /var/log/messages",
    ),
  daemonHung: ({ length }) =>
    error(
      `Hung daemon replaced: hb made no progress for ${formatElapsedTime(length)}, so systemd ` +
        "restarted it. Unless the host was overloaded, please report this as a bug",
    ),
  unfenced: ({ device }) => info(`Node unfenced: this node has storage access through ${device}`),
  storageAccessLost: ({ device }) =>
    error(
      `Storage access lost: this node was fenced (${device}). It stops all resources, and ` +
        "unfences itself after it has rejoined the cluster",
    ),
  fenceDevice: ({ works, device, why }) =>
    works
      ? info(`Fence device recovered: ${device}`)
      : error(`Fence device failed: ${device}: ${why}`),
};

/** Converts camel case to words: `badSignature` becomes `bad signature`. */
const splitCamelCase = (name: string): string =>
  name.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
