/** cl_status: prints the state of nodes and links, with Heartbeat 3's wording and exit statuses. */
import { own } from "../../base/mod.ts";
import type { ClusterConfig } from "../../model/mod.ts";
import type { NodeView, Snapshot } from "../../engine/node/mod.ts";
import { holdingsOf } from "./heartbeat.ts";
import { has, type Options, readOptions, type Spellings, valueOf } from "./options.ts";
import { type Call, Exit, fail, type Outcome, withConfig, withStatus } from "./tool.ts";

/** The exit statuses, as observed with Heartbeat 3.0.6. */
const Status = { ok: 0, no: 1, wrong: 11, noLink: 13 } as const;

const SPELLINGS: Spellings = {
  sentence: "m",
  verbose: "v",
  ping: "p",
  normal: "n",
};

interface Question {
  readonly call: Call;
  readonly snapshot: Snapshot;
  readonly options: Options;
  /** The operands after the sub-command. */
  readonly words: readonly string[];
}

type SubCommand = (question: Question) => Outcome | Promise<Outcome>;

const SUB_COMMANDS: Readonly<Record<string, SubCommand>> = {
  hbstatus: ({ call, snapshot, options }) => {
    call.print("Heartbeat is running on this machine.");
    if (has(options, "verbose")) tellNodes(call, snapshot, "all", true);
    return Status.ok;
  },
  listnodes: ({ call, snapshot, options }) => {
    const kind = has(options, "ping") ? "ping" : has(options, "normal") ? "normal" : "all";
    if (has(options, "sentence")) call.print("The nodes are as follow:");
    tellNodes(call, snapshot, kind, has(options, "verbose"));
    return Status.ok;
  },
  nodestatus: ofNode(stateOf, (name, word) => `The cluster node ${name} is ${word}`),
  nodetype: ofNode(typeOf, (name, word) => `The node ${name}'s type: ${word}`),
  nodeweight: ofNode(
    () => "100",
    (name, word) => `The weight of the cluster node ${name} is ${word}`,
  ),
  nodesite: ofNode(() => "", (name) => `The site of the cluster node ${name} is `),
  listhblinks: ({ call, snapshot, options, words: [name = ""] }) => {
    const links = linksOf(name, snapshot);
    if (links === null) return unknownNode(call);
    if (has(options, "sentence")) {
      call.print("        this node has the following heartbeat links:");
    }
    for (const { link, up } of links) {
      call.print(has(options, "verbose") ? `        ${link}  ${wordFor(up)}` : link);
    }
    return Status.ok;
  },
  hblinkstatus: ({ call, snapshot, options, words: [name = "", wanted = ""] }) => {
    const links = linksOf(name, snapshot);
    if (links === null) return unknownNode(call);
    const found = links.filter(({ link }) => link === wanted.replace(/^[a-z]+:/, ""));
    if (found.length === 0) return fail(call, Status.noLink, "Cannot get heartbeat link status");
    const up = found.some((link) => link.up);
    const word = wordFor(up);
    const sentence = `The node ${name}'s heartbeat link ${wanted} is ${word}`;
    call.print(has(options, "sentence") ? sentence : word);
    return up ? Status.ok : Status.no;
  },
  clientstatus: ({ call }) =>
    fail(
      call,
      Status.no,
      "hb does not support Heartbeat API clients; use hb status to list nodes and resources",
    ),
  rscstatus: ({ call, snapshot, options }) =>
    withConfig(call, (config) => {
      const word = holdingWord(snapshot, config);
      call.print(has(options, "sentence") ? `This node is holding ${word} resources.` : word);
      return Status.ok;
    }),
};

export async function clStatus(call: Call): Promise<Outcome> {
  const [name, ...args] = call.args;
  if (name === undefined || name === "-h" || name === "--help") {
    call.print([
      "Usage: cl_status <sub-command> [<options>] [<parameters>]",
      `Sub-commands: ${[...Object.keys(SUB_COMMANDS), "hbparameter"].join(", ")}`,
    ]);
    return Status.ok;
  }
  if (name === "hbparameter" || name === "parameter") {
    return inHeartbeat(await parameter(call, args));
  }
  const run = own(SUB_COMMANDS, name);
  if (run === undefined) return fail(call, Status.wrong, `${name}: invalid sub-command.`);
  const read = readOptions(args, SPELLINGS);
  if (!read.ok) return fail(call, Status.wrong, read.problem);
  const document = await call.status();
  if (!document.ok && name === "hbstatus") {
    call.print("Heartbeat is stopped on this machine.");
    return Status.no;
  }
  const options = read.value;
  const outcome = await withStatus(
    { ...call, status: () => Promise.resolve(document) },
    ({ snapshot }) => run({ call, snapshot, options, words: options.operands }),
  );
  return inHeartbeat(outcome);
}

const inHeartbeat = (outcome: Outcome): Outcome =>
  outcome === Exit.disconnected ? Status.no : outcome;

/**
 * Builds a sub-command that prints one property of a node: the bare value, or a sentence with `-m`.
 */
function ofNode(
  wordOf: (name: string, snapshot: Snapshot) => string | null,
  sentenceOf: (name: string, word: string) => string,
): SubCommand {
  return ({ call, snapshot, options, words: [name] }) => {
    if (name === undefined) return fail(call, Status.wrong, "Not enough parameters.");
    const word = typeOf(name, snapshot) === null ? null : wordOf(name, snapshot);
    if (word === null) return unknownNode(call);
    call.print(has(options, "sentence") ? sentenceOf(name, word) : word);
    return Status.ok;
  };
}

const unknownNode = (call: Call): number =>
  fail(call, Status.wrong, "Error. May be due to incorrect node name");

const wordFor = (up: boolean): string => up ? "up" : "dead";

const nodeOf = (name: string, { nodes }: Snapshot): NodeView | undefined =>
  nodes.find((node) => node.name as string === name);

/** The ping nodes, and whether this node reaches them. */
const pingsOf = (snapshot: Snapshot): Readonly<Record<string, boolean>> =>
  nodeOf(snapshot.node, snapshot)?.pings ?? {};

function typeOf(name: string, snapshot: Snapshot): "normal" | "ping" | null {
  if (nodeOf(name, snapshot) !== undefined) return "normal";
  return own(pingsOf(snapshot), name) === undefined ? null : "ping";
}

/**
 * Returns Heartbeat's node status: `active` for a member, `up` for a reachable node that has not
 * joined yet, `ping` for a reachable ping node, or `dead`.
 */
function stateOf(name: string, snapshot: Snapshot): string | null {
  const node = nodeOf(name, snapshot);
  if (node === undefined) {
    const reached = own(pingsOf(snapshot), name);
    return reached === undefined ? null : reached ? "ping" : "dead";
  }
  if (node.standing === "offline" || node.standing === "unclean") return "dead";
  return node.standing === "pending" ? "up" : "active";
}

interface Link {
  /** The interface name without the link type, as in Heartbeat: `eth0` for hb's `bcast:eth0`. */
  readonly link: string;
  readonly up: boolean;
}

/** Returns null if there is no such node. */
function linksOf(name: string, snapshot: Snapshot): readonly Link[] | null {
  const reached = own(pingsOf(snapshot), name);
  if (reached !== undefined) return [{ link: name, up: reached }];
  const node = nodeOf(name, snapshot);
  if (node === undefined) return null;
  const links = node.name === snapshot.node ? snapshot.links : node.links;
  return links.map(({ link, up }) => ({ link: link.replace(/^[a-z]+:/, ""), up }));
}

function tellNodes(
  call: Call,
  snapshot: Snapshot,
  kind: "all" | "normal" | "ping",
  verbose: boolean,
): void {
  const names = [
    ...snapshot.nodes.map((node) => node.name as string),
    ...Object.keys(pingsOf(snapshot)),
  ];
  for (const name of names) {
    const type = typeOf(name, snapshot);
    if (kind !== "all" && kind !== type) continue;
    if (!verbose) {
      call.print(name);
      continue;
    }
    const links = linksOf(name, snapshot) ?? [];
    call.print([
      "",
      `${name}  ${stateOf(name, snapshot)}  (nodetype: ${type})`,
      ...links.map(({ link, up }) => `        ${link}  ${wordFor(up)}`),
    ]);
  }
}

function holdingWord(snapshot: Snapshot, config: ClusterConfig): string {
  const resources = snapshot.units.flatMap((unit) => unit.resources);
  const isBusy = ({ node, busy }: typeof resources[number]["on"][number]) =>
    node === snapshot.node && (busy === "start" || busy === "stop");
  if (resources.some(({ on }) => on.some(isBusy))) return "transition";
  const here = holdingsOf(snapshot, config).filter(({ holder }) => holder === snapshot.node);
  const kinds = new Set(here.map(({ belonging }) => belonging));
  return kinds.size > 1 ? "all" : [...kinds][0] ?? "none";
}

/**
 * `cl_status hbparameter`: prints an ha.cf parameter with its value from cluster.toml. Times are in
 * milliseconds.
 */
async function parameter(call: Call, args: readonly string[]): Promise<Outcome> {
  const read = readOptions(args, { ...SPELLINGS, "name=": "p" });
  const name = read.ok ? valueOf(read.value, "name") : undefined;
  if (!read.ok || name === undefined) return fail(call, Status.wrong, "parameter name required");
  return await withConfig(call, (config) => {
    const values: Readonly<Record<string, string>> = {
      keepalive: `${config.keepalive}ms`,
      deadtime: `${config.deadtime}ms`,
      warntime: `${config.warntime}ms`,
      initdead: `${config.initdead}ms`,
      udpport: String(config.udpport),
      auto_failback: config.autoFailback ? "on" : "off",
      node: config.nodes.map((node) => node.name).join(" "),
      ...config.log.file === undefined ? {} : { logfile: config.log.file },
      ...config.log.facility === undefined ? {} : { logfacility: config.log.facility },
    };
    const value = own(values, name);
    if (value === undefined) return fail(call, Status.no, `Cannot get parameter ${name}'s value`);
    const sentence = `Heartbeat parameter ${name}'s value: ${value}`;
    call.print(has(read.value, "sentence") ? sentence : value);
    return Status.ok;
  });
}
