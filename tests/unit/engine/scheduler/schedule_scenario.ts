/**
 * Parses a short text scenario into a planner input, and formats a plan as text.
 *
 *     group web: vip nginx prefer n1      resource db prefer n2       threshold nginx 3
 *     n1: vip nginx                       these run on n1; all other resources are stopped
 *     n1: vip nginx=failed 1              fail count 1; also: stopFailed, unknown, INFINITY
 *     n1: vip=busy start                  an operation is running
 *     n1: nginx=started old               started with an older definition
 *     n2 standby | maintenance | pending | offline      may be followed by a resource list
 *     n2 silent                           the node has sent no report
 *     n2 differs                          the node has a different configuration
 *     move web n2 | move web *            kept web n1     announce web
 *     stop web | started web | unmanaged vip | managed vip | restart web | maintenance
 *     auto_failback | no quorum | no_quorum freeze | had quorum
 *     fencing | fencing n1                all nodes, or the named ones, can be fenced
 *     overlap nginx                       nginx may run on two nodes while it moves
 *     requires vip quorum | priority vip 10 | on_fail vip fence     on_fail is for the monitor
 *     n2 unclean | n2 unclean silent      must be fenced; `silent` also removes its report
 *     n2 unclean unfenced                 fencing the node has failed
 *     n3 witness | n1 reach=2             n1 reaches two ping nodes
 *     coordinator n1                      last vip n1     the last active node of vip
 */
import {
  asNodeName,
  asResourceId,
  asUnitName,
  type ClusterNodeState,
  DEFAULT_FENCING_CONFIG,
  type FencingConfig,
  formatReasonClause,
  formatScore,
  INFINITY,
  type NodeName,
  type NodeState,
  type NoQuorumPolicy,
  PACEMAKER_DEFAULT_CLUSTER_OPTIONS,
  parseAgentRef,
  type PendingMoveTarget,
  type ResourceConfig,
  type ResourceId,
  type ResourceReport,
  type ResourceState,
  type Unit,
  type UnitName,
} from "../../../../src/model/mod.ts";
import { fenceDevice } from "../../../support/fence_device.ts";
import {
  prerequisitesOf,
  type ScheduleInput,
  type TransitionPlan,
} from "../../../../src/engine/scheduler/mod.ts";
import { DEFAULT_CLUSTER_STATE } from "./default_cluster_state.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";

export const STOPPED: ResourceReport = {
  state: "stopped",
  promoted: false,
  migration: null,
  busy: null,
  instruction: null,
  failcount: 0,
  failures: [],
  lastFailure: null,
  history: [],
  definition: null,
  reloadsTo: null,
  startedFor: null,
  remark: null,
};

export function aResourceConfig(
  name: string,
  changes: Partial<ResourceConfig> = {},
): ResourceConfig {
  const agent = parseAgentRef(name.startsWith("vip") ? "hb:vip" : `ocf:heartbeat:${name}`);
  if (!agent.ok) throw new Error(agent.problem);
  return {
    id: asResourceId(name),
    agent: agent.value,
    params: {},
    prefer: [],
    monitors: [],
    timeouts: {},
    onFail: {},
    meta: {},
    utilization: {},
    migrationThreshold: 1,
    failureTimeout: 0,
    stickiness: 0,
    ...changes,
  };
}

export function parseScheduleScenario(lines: readonly string[]): ScheduleInput {
  const units: Unit[] = [];
  const nodeLines: { name: NodeName; words: string[]; runs: string }[] = [];
  const moves = new Map<UnitName, PendingMoveTarget>();
  const kept = new Map<UnitName, NodeName>();
  const announce = new Set<UnitName>();
  const lastActiveNodes = new Map<ResourceId, NodeName>();
  const changes = new Map<string, Partial<ResourceConfig>>();
  const change = (id: string, more: Partial<ResourceConfig>) =>
    changes.set(id, {
      ...changes.get(id),
      ...more,
      meta: { ...changes.get(id)?.meta, ...more.meta },
    });
  let fenced: readonly string[] | null = null;
  let coordinator: NodeName | null = null;
  let hadQuorum = false;
  const targetRoles: Record<string, "started" | "stopped"> = {};
  const managed: Record<string, boolean> = {};
  const restarting: string[] = [];
  let maintenance: true | null = null;
  let [autoFailback, quorum, noQuorum]: [boolean, boolean, NoQuorumPolicy] = [false, true, "stop"];
  for (const line of lines) {
    const [first = "", second = "", third = "", ...more] = line.split(/[\s:]+/);
    const unit = asUnitName(second);
    switch (first) {
      case "group":
        units.push(readUnit(line));
        break;
      case "resource":
        units.push(readUnit(`resource ${second}: ${second} ${[third, ...more].join(" ")}`));
        break;
      case "threshold":
        change(second, { migrationThreshold: Number(third) });
        break;
      case "overlap":
        change(second, { overlap: true });
        break;
      case "requires":
        change(second, { meta: { requires: third as "quorum" } });
        break;
      case "priority":
        change(second, { meta: { priority: Number(third) } });
        break;
      case "on_fail":
        change(second, { onFail: { monitor: third as "fence" } });
        break;
      case "fencing":
        fenced = line.split(" ").slice(1);
        break;
      case "coordinator":
        coordinator = asNodeName(second);
        break;
      case "last":
        lastActiveNodes.set(asResourceId(second), asNodeName(third));
        break;
      case "had":
        hadQuorum = true;
        break;
      case "move":
        moves.set(unit, { to: third === "*" ? null : asNodeName(third) });
        break;
      case "kept":
        kept.set(unit, asNodeName(third));
        break;
      case "announce":
        announce.add(unit);
        break;
      case "stop":
      case "started":
        targetRoles[second] = first === "stop" ? "stopped" : "started";
        break;
      case "unmanaged":
      case "managed":
        managed[second] = first === "managed";
        break;
      case "restart":
        restarting.push(second);
        break;
      case "maintenance":
        maintenance = true;
        break;
      case "auto_failback":
        autoFailback = true;
        break;
      case "no":
        quorum = false;
        break;
      case "no_quorum":
        noQuorum = second as NoQuorumPolicy;
        break;
      default: {
        const [head = "", runs = ""] = line.split(":");
        const [name = "", ...words] = head.split(" ");
        nodeLines.push({ name: asNodeName(name), words, runs });
      }
    }
  }
  const changed = units.map((unit) => ({
    ...unit,
    members: unit.members.map((each) => ({
      ...each,
      ...changes.get(each.id),
    })),
  }));
  const members = changed.flatMap((unit) => unit.members);
  const nodes = nodeLines.map(({ name, words, runs }) => readNode(name, words, runs, members));
  const names = nodes.map(({ name }) => name);
  return withWitnesses({
    config: {
      ...configWithUnits(changed, names),
      fencing: fenced === null
        ? DEFAULT_FENCING_CONFIG
        : fencingConfigFor(fenced.length > 0 ? fenced : names),
      autoFailback,
      noQuorum,
    },
    ...DEFAULT_CLUSTER_STATE,
    units: changed,
    coordinator,
    nodes,
    quorum,
    hadQuorum,
    definitions: Object.fromEntries(members.map(({ id }) => [id, "new"])),
    wishes: { targetRoles, managed, restarting, maintenance },
    moves: Object.fromEntries(moves),
    kept: Object.fromEntries(kept),
    announce: [...announce],
    lastHolders: Object.fromEntries(lastActiveNodes),
  });
}

/**
 * Makes the configuration match the node states: a node is configured as a witness exactly if its
 * state is `witness`.
 */
export const withWitnesses = (input: ScheduleInput): ScheduleInput => {
  const isWitness = (name: NodeName) =>
    input.nodes.some((node) => node.name === name && node.standing === "witness");
  const nodes = input.config.nodes.map((node) => ({ ...node, witness: isWitness(node.name) }));
  return { ...input, config: { ...input.config, nodes } };
};

/** A fencing configuration with one device that covers these nodes. */
export const fencingConfigFor = (names: readonly string[]): FencingConfig => ({
  ...DEFAULT_FENCING_CONFIG,
  priorityDelay: 5000,
  devices: [
    fenceDevice("power", names.map(asNodeName), { agent: { kind: "fence", name: "fence_dummy" } }),
  ],
});

const BASE_CONFIG = clusterConfig({ nodes: 1, alone: ["any"] });

/** Builds a configuration from `units`, each of which is a group or a standalone resource. */
export function configWithUnits(
  units: readonly Unit[],
  names: readonly NodeName[],
): ScheduleInput["config"] {
  return {
    ...BASE_CONFIG,
    name: "story",
    autoFailback: false,
    noQuorum: "stop",
    fencing: DEFAULT_FENCING_CONFIG,
    options: PACEMAKER_DEFAULT_CLUSTER_OPTIONS,
    nodes: names.map((name) => ({
      name,
      votes: 1,
      witness: false,
      attributes: {},
      utilization: {},
    })),
    groups: units.filter(({ isGroup }) => isGroup).map(({ name, prefer, members }) => ({
      name,
      prefer,
      members: members.map(({ id }) => id),
      meta: {},
    })),
    resources: units.flatMap(({ isGroup, prefer, members }) =>
      isGroup ? members : members.map((each) => ({ ...each, prefer }))
    ),
    clones: [],
    locations: [],
    colocations: [],
    colocationSets: [],
    orders: [],
    orderSets: [],
    defaults: {},
  };
}

function readUnit(line: string): Unit {
  const [head = "", rest = ""] = line.split(": ");
  const [kind, name = ""] = head.split(" ");
  const [members = "", prefer = ""] = rest.split(/\s*prefer\s*/);
  const words = (text: string) => text.split(/\s+/).filter((word) => word !== "");
  return {
    name: asUnitName(name),
    isGroup: kind === "group",
    clone: null,
    prefer: words(prefer).map(asNodeName),
    members: words(members).map((each) => aResourceConfig(each)),
  };
}

function readNode(
  name: NodeName,
  words: readonly string[],
  runs: string,
  members: readonly ResourceConfig[],
): ClusterNodeState {
  const standings = [
    "online",
    "standby",
    "maintenance",
    "offline",
    "unclean",
    "witness",
  ] as const;
  const silent = words.includes("silent");
  const nodeState: NodeState = standings.find((each) => words.includes(each)) ??
    (silent || words.includes("pending") ? "joining" : "online");
  const reach = words.find((word) => word.startsWith("reach="))?.slice("reach=".length);
  const idle = members.map(({ id }) => [id, STOPPED] as const);
  const reports = (runs.match(REPORT) ?? []).map(readReport);
  const resources = Object.fromEntries<ResourceReport>([...idle, ...reports]);
  return {
    name,
    standing: nodeState,
    sameConfig: !words.includes("differs"),
    resources: silent ? null : nodeState === "offline" ? {} : resources,
    unclean: nodeState === "unclean" ? { kind: "silent" } : null,
    fenceProblem: words.includes("unfenced") ? "power: timed out" : null,
    reach: reach === undefined ? null : Number(reach),
    attributes: {},
    ordered: {},
  };
}

/** Splits `vip nginx=failed 1 db` into `vip`, `nginx=failed 1` and `db`. */
const REPORT = /\w+(=\w+( (\d+|INFINITY|old|start|stop|notify|probe)\b)?)?/g;

function readReport(text: string): readonly [ResourceId, ResourceReport] {
  const [name = "", how = "started"] = text.split("=");
  const [state = "", more = ""] = how.split(" ");
  const failcount = more === "INFINITY" ? INFINITY : Number(/^\d+$/.exec(more) ?? 0);
  const busy = state === "busy";
  const known =
    (busy ? (["stop", "notify"].includes(more) ? "started" : "stopped") : state) as ResourceState;
  const active = known !== "stopped" && known !== "unknown";
  const lastFailure = failcount === 0 ? null : {
    action: failcount === INFINITY ? "start" as const : "monitor" as const,
    interval: 0,
    role: null,
    status: 7,
    meaning: "not running",
    reason: "",
    wall: 0,
    took: 0,
  };
  return [asResourceId(name), {
    ...STOPPED,
    state: known,
    busy: busy ? more as "start" | "stop" | "notify" : null,
    failcount,
    lastFailure,
    definition: active ? (more === "old" ? "old" : "new") : null,
  }];
}

export function formatPlan({ actions, fences, blocked, placements }: TransitionPlan): string {
  const lines = placements.flatMap(({ unit, node, candidates }) => [
    `${unit} → ${node ?? "nowhere"}`,
    ...candidates.map(({ node, room, total, parts, against }) => {
      const score = parts.map(({ name, score }) => ` + ${name} ${formatScore(score)}`).join("");
      const why = against === null ? "" : `; ${formatReasonClause(against)}`;
      return `    ${node}: room ${room}, score ${formatScore(total)}${
        score.replace(" +", " =")
      }${why}`;
    }),
  ]);
  const byId = new Map(actions.map((action) => [action.id, action]));
  const actionLines = actions.flatMap(({ id, after, because }) => {
    const direct = after.filter((first) =>
      !after.some((other) => byId.has(other) && prerequisitesOf(byId.get(other)!, byId).has(first))
    );
    return [
      `${id}${direct.length === 0 ? "" : ` after ${direct.join(", ")}`}`,
      `    because ${formatReasonClause(because)}`,
    ];
  });
  const fenced = fences.flatMap(({ node, action, because, delay, waits }) => [
    `fence (${action}) ${node}${waits ? ", after others" : ""}${
      delay > 0 ? ` in ${delay} ms` : ""
    }`,
    `    because ${formatReasonClause(because)}`,
  ]);
  const stuck = blocked.map(({ unit, reason, passing }) =>
    `${passing ? "for now" : "blocked"}: ${unit}: ${formatReasonClause(reason)}`
  );
  const begun = [...fenced, ...actionLines];
  return [...lines, "", ...begun.length === 0 ? ["nothing to do"] : begun, ...stuck, ""].join("\n");
}
