/** Every event as one plain sentence: for the log, the status and the page alike. */
import { formatMillis, formatScore, own } from "../model/mod.ts";
import type { Event } from "../node/mod.ts";
import { count, formatAge, listOf } from "./format.ts";
import { levelsWord, versionOf } from "./versions.ts";

/** What is said of an event, and how loudly. */
export interface Description {
  readonly level: Level;
  /** One line, without a full stop. */
  readonly text: string;
}

export type Level = "debug" | "info" | "warning" | "error";

const debug = (text: string): Description => ({ level: "debug", text });
const info = (text: string): Description => ({ level: "info", text });
const warning = (text: string): Description => ({ level: "warning", text });
const error = (text: string): Description => ({ level: "error", text });

export function describe(event: Event): Description {
  const sentence = own(SENTENCES, event.kind) as ((event: Event) => Description) | undefined;
  // A command may ask the daemon of a later hb.
  return sentence?.(event) ?? info(`${event.kind}: an event that this hb does not know`);
}

/** What is said of a node whose vote is not counted for its configuration. */
export const OTHER_TERMS = "has other nodes, votes, links, times or another arbiter in its " +
  "cluster.toml: neither counts the other's vote; make the files equal, then reload both";

type Sentences = {
  readonly [Kind in Event["kind"]]: (event: Extract<Event, { kind: Kind }>) => Description;
};

const SENTENCES: Sentences = {
  started: ({ generation }) => info(`hb has started, generation ${generation}`),
  coordinator: ({ node, epoch }) =>
    node === null
      ? warning(`no coordinator is known any more (last epoch ${epoch})`)
      : info(`${node} coordinates now, epoch ${epoch}`),
  quorum: ({ held, votes, of }) =>
    held
      ? info(`this partition has quorum: ${votes} of ${of} votes`)
      : error(`this partition has LOST quorum: ${votes} of ${of} votes`),
  arbiterVote: ({ held, wanted, why }) => {
    if (held) return info("this node has the arbiter's vote");
    return wanted
      ? error(`this node has LOST the arbiter's vote: ${why}`)
      : info("this node has given the arbiter's vote back: it is not needed any more");
  },
  arbiterFails: ({ why }) =>
    warning(`the arbiter does not answer: ${why}; its vote cannot be had now`),
  arbiterAnswers: () => info("the arbiter answers again"),
  restarting: () => info("hb is restarted: what runs here goes on meanwhile"),
  leaving: () => info("hb is stopping: hands over what runs here first"),
  left: ({ running }) =>
    running === undefined
      ? info("hb has handed over and leaves the cluster")
      : info(`hb left the cluster; these resources keep running without it: ${running.join(", ")}`),
  stillThere: ({ node }) =>
    error(
      `${node} is still there, though it was fenced or said to be off: what fences it does ` +
        "not work",
    ),
  paused: ({ length }) =>
    error(`this node stood still for ${formatAge(length)} (paused, or overloaded)`),
  putBack: () =>
    error(
      "this host was put back to an earlier state, or copied while it ran: the other nodes have " +
        "heard more of it than it has said; it releases all that it runs, and joins anew",
    ),
  heldUp: ({ by }) =>
    warning(
      `this node was held up for ${formatAge(by)}: its host is too busy; it runs fewer ` +
        "agents at a time until it keeps up again",
    ),
  reconfigured: () => info("the new configuration is in force"),
  configProposed: ({ changes }) =>
    info(
      `the new configuration changes ${listOf(changes)}: it is taken ` +
        "once all nodes have read it; hb status says which have not",
    ),
  configWithdrawn: () => info("the new configuration is withdrawn: the one in force stays"),
  configJoint: () => debug("all nodes have read the new configuration: it is about to be in force"),
  configNotKept: ({ problem }) =>
    error(`Cannot take the new configuration yet, it cannot be saved: ${problem}`),
  configRefused: ({ why }) =>
    error(`Cannot take the new configuration, the one in force stays: ${why}`),
  configDiffers: ({ node }) =>
    error(`node ${node} has another cluster.toml than this node: make them equal`),
  configAgrees: ({ node }) => info(`node ${node} has the same cluster.toml as this node`),
  keysTurned: ({ key }) =>
    info(`all nodes that are there take key ${key}: this node signs with it now`),
  keysDropped: () =>
    info(
      "all nodes that are there sign with new keys: the old ones are not taken any more",
    ),
  termsDiffer: ({ node }) => error(`node ${node} ${OTHER_TERMS}`),
  termsAgree: ({ node }) => info(`node ${node} counts votes as this node does again`),
  setting: ({ user, what, by }) =>
    info(
      user === null ? `${what}, set on ${by}` : `${what}, by ${user} on ${by}`,
    ),
  excess: ({ what, by, why }) => {
    switch (what) {
      case "attributes":
        return warning(`Cannot keep attributes of this node that were set on ${by}: ${why}`);
      case "settings":
        return warning(`Cannot keep what operators want, as ${by} knows it: ${why}`);
      case "report":
        return error(`Cannot tell the others what runs here: ${why}`);
    }
  },
  // What a newer hb says besides can be done without.
  junk: ({ count: times, link, junk }) =>
    junk === "unknownKind"
      ? info(
        `${count(times, "message")} passed over on ${link}: of a kind that only a newer hb knows`,
      )
      : warning(`${count(times, "datagram")} refused on ${link}: ${inWords(junk)}`),
  stateNotSaved: ({ problem }) =>
    error(`Cannot save the state: ${problem}; goes on without, free some space`),
  stateSaved: () => info("the state can be saved again"),
  peerAlive: ({ node, after, generation }) => {
    const silence = after === null ? "" : ` after ${formatAge(after)} of silence`;
    return info(`node ${node} is alive${silence}, generation ${generation}`);
  },
  peerLate: ({ node, silent }) =>
    warning(`late heartbeat: node ${node} is silent for ${formatAge(silent)}`),
  peerRecovered: ({ node, silent }) =>
    warning(`node ${node} is heard again after ${formatAge(silent)}, in time`),
  peerDead: ({ silent, node }) =>
    silent === null
      ? warning(`node ${node} has not been heard since the start: taken for dead`)
      : error(`node ${node} is dead: silent for ${formatAge(silent)}`),
  peerLeft: ({ node }) => info(`node ${node} has left the cluster as planned`),
  notHeard: ({ node }) =>
    error(
      `node ${node} is heard but does not hear this node: look at its cable and firewall`,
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
  sameName: ({ node, generation }) =>
    error(
      `two hosts say that they are ${node}: the one that came later (life ` +
        `${generation}) is not let in; give it a name of its own, or stop hb there`,
    ),
  link: ({ link, node, up, why }) => {
    const name = `link ${link}${node === null ? "" : ` to ${node}`}`;
    return up ? info(`${name} is up`) : warning(`${name} is DOWN${why === "" ? "" : `: ${why}`}`);
  },
  ping: ({ reached, ping, silent }) =>
    reached
      ? info(`ping node ${ping} answers`)
      : error(`ping node ${ping} does not answer for ${formatAge(silent)}`),
  reportsMissing: ({ node, mtu }) =>
    error(
      `Resource reports missing: heartbeats from ${node} arrive but its reports do not. The network ` +
        `probably drops large packets; check that the path MTU is at least ${mtu}`,
    ),
  notUnderstood: ({ node, release, own }) =>
    error(
      `node ${node} runs ${versionOf(release)} and this node ${versionOf(own)}, which do not ` +
        `understand each other (${levelsWord(release)}; here ${levelsWord(own)}): update the ` +
        "older one",
    ),
  releasing: ({ resources, why }) => error(`releases ${listOf(resources)}: ${why}`),
  released: ({ took }) => info(`has released everything after ${formatAge(took)}`),
  operation: ({ action, resource, good, meaning, reason, took }) => {
    const why = reason === "" ? "" : ` (${reason})`;
    const text = `${action} of ${resource}: ${meaning}${why} after ${formatAge(took)}`;
    if (good) return action === "monitor" ? debug(text) : info(text);
    return action === "stop" ? error(text) : warning(text);
  },
  notLooked: ({ resource, why }) =>
    error(
      `nobody could look at ${resource}, which is taken to be as it was: ${why}`,
    ),
  adopted: ({ resource }) => info(`${resource} runs here already: adopted as it is`),
  failures: ({ resource, count, threshold }) =>
    warning(
      `${resource}: fail-count ${formatScore(count)} here` +
        ` (migration-threshold ${formatScore(threshold)})`,
    ),
  failuresForgotten: ({ resource, why }) =>
    info(
      `failures of ${resource} are forgotten: ` +
        {
          cleanup: "cleaned up",
          expired: "failure-timeout is over",
          interfaceUp: "its interface is up again",
        }[why],
    ),
  action: ({ action, resource, node, because }) =>
    info(`${action} ${resource} on ${node}: ${because}`),
  blocked: ({ unit, why }) => error(`${unit} is blocked: ${why}`),
  unblocked: ({ unit }) => info(`${unit} is no longer blocked`),
  severalHolders: ({ unit, holders, kept, rule }) =>
    error(
      `${unit} is held by ${listOf(holders)} at once: ${kept} keeps it` +
        ` (${rule}), the others release all`,
    ),
  oneHolder: ({ kept, unit, together }) =>
    warning(
      `only ${kept} holds ${unit} again; several did for ${formatAge(together)}`,
    ),
  serves: ({ unit, node, promoted }) =>
    info(`${unit} ${promoted ? "is promoted" : "runs"} on ${node} now`),
  addressAnswered: ({ resource, mac, address }) =>
    mac === null
      ? info(`${resource}: no other host answers for ${address} any more`)
      : error(`${resource}: another host, ${mac}, answers for ${address}, too`),
  fencing: ({ node, action, delay, because }) => {
    const after = delay > 0 ? ` after ${formatMillis(delay)}` : "";
    const text = `fences ${node} (${action})${after}, because ${because}`;
    return action === "on" ? info(text) : warning(text);
  },
  fenced: ({ node, action, devices, by }) => {
    const callers = by.length === 0 ? "" : `, called by ${listOf(by)}`;
    const how = `by ${listOf(devices)}${callers}`;
    return action === "on"
      ? info(`${node} is switched on ${how}`)
      : warning(`${node} is fenced (${action}) ${how}`);
  },
  fencingFailed: ({ node, why, again }) =>
    error(
      `Cannot fence ${node}: ${why}; tries again in ${
        formatMillis(again)
      }; if it is off for certain: hb fence confirm ${node}`,
    ),
  fenceBegun: ({ device, node, action, because }) =>
    info(
      `calls ${device} for ${node} (${action}), because ${because}`,
    ),
  fenceEnded: ({ device, node, action, good, took, why }) => {
    const call = `${device} for ${node} (${action})`;
    return good
      ? info(`${call} has succeeded after ${formatAge(took)}`)
      : error(`${call} failed after ${formatAge(took)}: ${why}`);
  },
  fenceDevice: ({ works, device, why }) =>
    works
      ? info(`fence device ${device} works again`)
      : error(`fence device ${device} does NOT work: ${why}`),
};

/** `badSignature` → `bad signature` */
const inWords = (name: string): string =>
  name.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
