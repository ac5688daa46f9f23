/** cl_status: prints the state of nodes and links, with Heartbeat 3's wording and exit statuses. */
import { getOwnProperty } from "../../base/mod.ts";
import type { ClusterConfig } from "../../model/mod.ts";
import type { ClusterStatusSnapshot, NodeView } from "../../engine/node/mod.ts";
import { heartbeatResourcePlacementsOf } from "./heartbeat.ts";
import {
  hasToolOption,
  lastValueOfToolOption,
  type Options,
  parseToolOptions,
  type ToolOptionAliases,
} from "./options.ts";
import {
  type ImitatedToolInvocation,
  type ImitatedToolOutcome,
  printErrorAndReturnExitStatus,
  ToolExitStatus,
  withActiveConfig,
  withClusterStatus,
} from "./tool.ts";

/** The exit statuses, as observed with Heartbeat 3.0.6. */
const Status = { ok: 0, no: 1, wrong: 11, noLink: 13 } as const;

const SPELLINGS: ToolOptionAliases = {
  sentence: "m",
  verbose: "v",
  ping: "p",
  normal: "n",
};

interface SubCommandInput {
  readonly call: ImitatedToolInvocation;
  readonly snapshot: ClusterStatusSnapshot;
  readonly options: Options;
  /** The operands after the sub-command. */
  readonly operands: readonly string[];
}

type SubCommand = (question: SubCommandInput) => ImitatedToolOutcome | Promise<ImitatedToolOutcome>;

const SUB_COMMANDS: Readonly<Record<string, SubCommand>> = {
  hbstatus: ({ call, snapshot, options }) => {
    call.print("Heartbeat is running on this machine.");
    if (hasToolOption(options, "verbose")) printNodes(call, snapshot, "all", true);
    return Status.ok;
  },
  listnodes: ({ call, snapshot, options }) => {
    const kind = hasToolOption(options, "ping")
      ? "ping"
      : hasToolOption(options, "normal")
      ? "normal"
      : "all";
    if (hasToolOption(options, "sentence")) call.print("The nodes are as follow:");
    printNodes(call, snapshot, kind, hasToolOption(options, "verbose"));
    return Status.ok;
  },
  nodestatus: nodePropertyCommand(
    stateOf,
    (name, answer) => `The cluster node ${name} is ${answer}`,
  ),
  nodetype: nodePropertyCommand(typeOf, (name, answer) => `The node ${name}'s type: ${answer}`),
  nodeweight: nodePropertyCommand(
    () => "100",
    (name, answer) => `The weight of the cluster node ${name} is ${answer}`,
  ),
  nodesite: nodePropertyCommand(() => "", (name) => `The site of the cluster node ${name} is `),
  listhblinks: ({ call, snapshot, options, operands: [name = ""] }) => {
    const links = linksOf(name, snapshot);
    if (links === null) return unknownNode(call);
    if (hasToolOption(options, "sentence")) {
      call.print("        this node has the following heartbeat links:");
    }
    for (const { link, up } of links) {
      call.print(
        hasToolOption(options, "verbose") ? `        ${link}  ${formatLinkState(up)}` : link,
      );
    }
    return Status.ok;
  },
  hblinkstatus: ({ call, snapshot, options, operands: [name = "", wanted = ""] }) => {
    const links = linksOf(name, snapshot);
    if (links === null) return unknownNode(call);
    const found = links.filter(({ link }) => link === wanted.replace(/^[a-z]+:/, ""));
    if (found.length === 0) {
      return printErrorAndReturnExitStatus(call, Status.noLink, "Cannot get heartbeat link status");
    }
    const up = found.some((link) => link.up);
    const answer = formatLinkState(up);
    const sentence = `The node ${name}'s heartbeat link ${wanted} is ${answer}`;
    call.print(hasToolOption(options, "sentence") ? sentence : answer);
    return up ? Status.ok : Status.no;
  },
  clientstatus: ({ call }) =>
    printErrorAndReturnExitStatus(
      call,
      Status.no,
      "hb does not support Heartbeat API clients; use hb status to list nodes and resources",
    ),
  rscstatus: ({ call, snapshot, options }) =>
    withActiveConfig(call, (config) => {
      const answer = resourceStatusOf(snapshot, config);
      call.print(
        hasToolOption(options, "sentence") ? `This node is holding ${answer} resources.` : answer,
      );
      return Status.ok;
    }),
};

export async function clStatusTool(call: ImitatedToolInvocation): Promise<ImitatedToolOutcome> {
  const [name, ...args] = call.args;
  if (name === undefined || name === "-h" || name === "--help") {
    call.print([
      "Usage: cl_status <sub-command> [<options>] [<parameters>]",
      `Sub-commands: ${[...Object.keys(SUB_COMMANDS), "hbparameter"].join(", ")}`,
    ]);
    return Status.ok;
  }
  if (name === "hbparameter" || name === "parameter") {
    return withHeartbeatStatus(await parameter(call, args));
  }
  const run = getOwnProperty(SUB_COMMANDS, name);
  if (run === undefined) {
    return printErrorAndReturnExitStatus(call, Status.wrong, `${name}: invalid sub-command.`);
  }
  const read = parseToolOptions(args, SPELLINGS);
  if (!read.ok) return printErrorAndReturnExitStatus(call, Status.wrong, read.problem);
  const document = await call.status();
  if (!document.ok && name === "hbstatus") {
    call.print("Heartbeat is stopped on this machine.");
    return Status.no;
  }
  const options = read.value;
  const outcome = await withClusterStatus(
    { ...call, status: () => Promise.resolve(document) },
    ({ snapshot }) => run({ call, snapshot, options, operands: options.operands }),
  );
  return withHeartbeatStatus(outcome);
}

const withHeartbeatStatus = (outcome: ImitatedToolOutcome): ImitatedToolOutcome =>
  outcome === ToolExitStatus.disconnected ? Status.no : outcome;

/**
 * Builds a `cl_status` sub-command that prints one property of a node. It prints only the value by
 * default, and a full sentence with the option `-m`.
 */
function nodePropertyCommand(
  propertyOf: (name: string, snapshot: ClusterStatusSnapshot) => string | null,
  sentenceOf: (name: string, answer: string) => string,
): SubCommand {
  return ({ call, snapshot, options, operands: [name] }) => {
    if (name === undefined) {
      return printErrorAndReturnExitStatus(call, Status.wrong, "Not enough parameters.");
    }
    const answer = typeOf(name, snapshot) === null ? null : propertyOf(name, snapshot);
    if (answer === null) return unknownNode(call);
    call.print(hasToolOption(options, "sentence") ? sentenceOf(name, answer) : answer);
    return Status.ok;
  };
}

const unknownNode = (call: ImitatedToolInvocation): number =>
  printErrorAndReturnExitStatus(call, Status.wrong, "Error. May be due to incorrect node name");

const formatLinkState = (up: boolean): string => up ? "up" : "dead";

const nodeOf = (name: string, { nodes }: ClusterStatusSnapshot): NodeView | undefined =>
  nodes.find((node) => node.name as string === name);

/**
 * Maps each ping node (an external host that tests connectivity) to whether this node reaches it.
 */
const pingsOf = (snapshot: ClusterStatusSnapshot): Readonly<Record<string, boolean>> =>
  nodeOf(snapshot.node, snapshot)?.pings ?? {};

function typeOf(name: string, snapshot: ClusterStatusSnapshot): "normal" | "ping" | null {
  if (nodeOf(name, snapshot) !== undefined) return "normal";
  return getOwnProperty(pingsOf(snapshot), name) === undefined ? null : "ping";
}

/**
 * Returns Heartbeat's node status: `active` for a member, `up` for a reachable node that has not
 * joined yet, `ping` for a reachable ping node, or `dead`.
 */
function stateOf(name: string, snapshot: ClusterStatusSnapshot): string | null {
  const node = nodeOf(name, snapshot);
  if (node === undefined) {
    const reached = getOwnProperty(pingsOf(snapshot), name);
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

/** Returns the state of the heartbeat links to the named node, or null if there is no such node. */
function linksOf(name: string, snapshot: ClusterStatusSnapshot): readonly Link[] | null {
  const reached = getOwnProperty(pingsOf(snapshot), name);
  if (reached !== undefined) return [{ link: name, up: reached }];
  const node = nodeOf(name, snapshot);
  if (node === undefined) return null;
  const links = node.name === snapshot.node ? snapshot.links : node.links;
  return links.map(({ link, up }) => ({ link: link.replace(/^[a-z]+:/, ""), up }));
}

function printNodes(
  call: ImitatedToolInvocation,
  snapshot: ClusterStatusSnapshot,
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
      ...links.map(({ link, up }) => `        ${link}  ${formatLinkState(up)}`),
    ]);
  }
}

function resourceStatusOf(snapshot: ClusterStatusSnapshot, config: ClusterConfig): string {
  const resources = snapshot.units.flatMap((unit) => unit.resources);
  const isBusy = ({ node, busy }: typeof resources[number]["on"][number]) =>
    node === snapshot.node && (busy === "start" || busy === "stop");
  if (resources.some(({ on }) => on.some(isBusy))) return "transition";
  const here = heartbeatResourcePlacementsOf(snapshot, config).filter(({ activeNode }) =>
    activeNode === snapshot.node
  );
  const kinds = new Set(here.map(({ locality }) => locality));
  return kinds.size > 1 ? "all" : [...kinds][0] ?? "none";
}

/**
 * `cl_status hbparameter`: prints an ha.cf parameter with its value from cluster.toml. Times are in
 * milliseconds.
 */
async function parameter(
  call: ImitatedToolInvocation,
  args: readonly string[],
): Promise<ImitatedToolOutcome> {
  const read = parseToolOptions(args, { ...SPELLINGS, "name=": "p" });
  const name = read.ok ? lastValueOfToolOption(read.value, "name") : undefined;
  if (!read.ok || name === undefined) {
    return printErrorAndReturnExitStatus(call, Status.wrong, "parameter name required");
  }
  return await withActiveConfig(call, (config) => {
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
    const value = getOwnProperty(values, name);
    if (value === undefined) {
      return printErrorAndReturnExitStatus(call, Status.no, `Cannot get parameter ${name}'s value`);
    }
    const sentence = `Heartbeat parameter ${name}'s value: ${value}`;
    call.print(hasToolOption(read.value, "sentence") ? sentence : value);
    return Status.ok;
  });
}
