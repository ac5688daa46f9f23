/** Reads the `pcs resource` and `pcs stonith` commands that change the configuration. */
import { type Element, readMillis } from "../../cib/mod.ts";
import { type ClusterConfig, formatAgentRef, TIMED_ACTIONS } from "../../../model/mod.ts";
import type { Assignments, CibChange } from "../edit/cib_change.ts";
import {
  checkParameterNames,
  checkRequiredParameters,
  defaultOperations,
  findAgent,
  type Operation,
  type PcsAgent,
} from "./agents.ts";
import {
  type Clause,
  type CommandLine,
  reject,
  requirePairs,
  roleNamed,
  splitClauses,
  type Subcommand,
  wordsAfter,
} from "./command_line.ts";
import {
  add,
  type Context,
  element,
  type Reader,
  remove,
  resourceIds,
  uniqueId,
  validId,
} from "./context.ts";

/** Parses NAME=VALUE words. An empty value (`NAME=`) removes the setting. */
export const readAssignments = (words: readonly string[]): Assignments =>
  new Map([...requirePairs(words)].map(([name, value]) => [name, value || null]));

function attributeSet(name: string, values: Assignments): readonly Element[] {
  const pairs = [...values].flatMap(([name, value]) =>
    value === null ? [] : element("nvpair", { name, value })
  );
  return pairs.length === 0 ? [] : [element(name, {}, pairs)];
}

const OPERATION_OPTIONS = ("id interval timeout on-fail role enabled start-delay interval-origin " +
  "record-pending description OCF_CHECK_LEVEL").split(" ");

function readOperation(name: string, words: readonly string[]): Operation {
  if (!/^[\w-]+$/.test(name)) reject("an operation must begin with its name, such as monitor");
  return { name, ...Object.fromEntries(requirePairs(words, OPERATION_OPTIONS)) };
}

/** Parses the `op` clauses. One `op` keyword may introduce several operations. */
const readOperations = (clauses: readonly Clause[]): readonly Operation[] =>
  clauses.filter(({ keyword }) => keyword === "op")
    .flatMap(({ words }) => splitClauses(words, (word) => !word.includes("=")))
    .filter(({ keyword, words }) => keyword !== "" || words.length > 0)
    .map(({ keyword, words }) =>
      words.length > 0
        ? readOperation(keyword, words)
        : reject(`op ${keyword} requires an option, such as timeout=20s`)
    );

const operationElement = ({ OCF_CHECK_LEVEL = "", role, ...attributes }: Operation): Element =>
  element(
    "op",
    { ...attributes, ...role ? { role: roleNamed(role) } : {} },
    attributeSet("instance_attributes", new Map([["OCF_CHECK_LEVEL", OCF_CHECK_LEVEL || null]])),
  );

const newOperation = (operation: Operation): Element =>
  operationElement({ interval: operation["name"] === "monitor" ? "60s" : "0s", ...operation });

/** The agent that a `create` command names, or the agent of the resource that is changed. */
export function agentOf(
  { name, words: [id, typed] }: Subcommand<unknown>,
  config: ClusterConfig | null,
): string | undefined {
  if (name === "resource create") return typed;
  if (name === "stonith create") return typed?.replace(/^(?:stonith:)?/, "stonith:");
  if (!/^(?:resource|stonith) (?:update|promotable)$/.test(name)) return undefined;
  const device = config?.fencing.devices.find(({ name }) => name === id)?.agent;
  if (device?.kind === "fence") return `stonith:${device.name}`;
  const resource = config?.resources.find((resource) => resource.id === id);
  return resource && formatAgentRef(resource.agent);
}

/**
 * True if the clone uses notifications. Only then is the default notify operation added, because hb
 * warns about one that never runs.
 */
const notifies = (words: readonly string[]): boolean => words.includes("notify=true");

export const createResource: Reader = (command, { config, agents }) => {
  const { words: [id = "", , ...rest], options } = command;
  if (rest.includes("bundle")) reject("hb does not support bundles; use ocf:heartbeat:podman");
  const force = options.has("--force");
  const agent = findAgent(agentOf(command, config) ?? "", agents, force);
  const clauses = splitClauses(rest, (word) => /^(?:op|meta|clone|promotable|group)$/.test(word));
  const [parent, second] = clauses.filter(({ keyword }) => !["", "op", "meta"].includes(keyword));
  if (second !== undefined || (parent !== undefined && options.has("--group"))) {
    reject("specify only one of clone, promotable and --group");
  }
  const isCloned = parent !== undefined && parent.keyword !== "group";
  // Without --future, pcs 0.10 and 0.11 give every `meta` clause to the primitive.
  const end = isCloned && options.has("--future") ? clauses.indexOf(parent) : clauses.length;
  const disabled = options.has("--disabled") ? ["target-role=Stopped"] : [];
  const meta = [...wordsAfter(clauses.slice(0, end), "meta"), ...isCloned ? [] : disabled];
  const params = readAssignments(wordsAfter(clauses, ""));
  if (!force) {
    checkParameterNames(agent, [...params.keys()]);
    checkRequiredParameters(agent, [...params.keys()]);
  }
  const given = readOperations(clauses);
  const onlyMonitors = options.has("--no-default-ops") || agent.name.startsWith("stonith:");
  const wanted: readonly string[] = onlyMonitors ? ["monitor"] : TIMED_ACTIONS;
  const isPromotable = parent?.keyword === "promotable" || rest.includes("promotable=true");
  const defaults = defaultOperations(agent, isPromotable).filter(({ name = "" }) =>
    wanted.includes(name) && (name !== "notify" || notifies(rest)) &&
    given.every((operation) => operation["name"] !== name)
  );
  const primitive = element("primitive", { id: validId(id), ...agentAttributes(agent.name) }, [
    ...attributeSet("instance_attributes", params),
    ...attributeSet("meta_attributes", readAssignments(meta)),
    element("operations", {}, [...given, ...defaults].map(newOperation)),
  ]);
  const grouping = groupOfNewResource(id, options, isCloned ? undefined : parent);
  if (!isCloned) return [add(primitive), ...grouping];
  const words = [...parent.words, ...wordsAfter(clauses.slice(end), "meta"), ...disabled];
  return [add(cloneElement(primitive, { ...parent, words }, config))];
};

function agentAttributes(name: string): Element["attributes"] {
  const [standard = "", ...rest] = name.split(":");
  const provider = standard === "ocf" ? rest.shift() : undefined;
  return { class: standard, ...provider ? { provider } : {}, type: rest.join(":") };
}

/** Reads `--group ID --before ID`, or the newer `group ID before ID`. */
function groupOfNewResource(
  id: string,
  options: CommandLine["options"],
  clause: Clause | undefined,
): readonly CibChange[] {
  if (clause !== undefined && !/^\S+(?: (?:before|after) \S+)?$/.test(clause.words.join(" "))) {
    reject("expected group GROUP [before|after RESOURCE]");
  }
  const [group = options.get("--group"), side, neighbor = ""] = clause?.words ?? [];
  if (group !== undefined) {
    return [groupAdd(group, [id], side ? new Map([...options, [`--${side}`, neighbor]]) : options)];
  }
  const isPlaced = options.has("--before") || options.has("--after");
  return isPlaced ? reject("--before and --after require --group") : [];
}

export function groupAdd(
  id: string,
  members: readonly string[],
  options: CommandLine["options"],
): CibChange {
  const [before, after] = [options.get("--before"), options.get("--after")];
  if (before && after) reject("specify only one of --before and --after");
  return {
    kind: "group-add",
    id: validId(id),
    members,
    ...before ? { before } : after ? { after } : {},
  };
}

function cloneElement(child: Element, { keyword, words }: Clause, config: ClusterConfig): Element {
  const [first = "meta"] = words;
  const isNamed = first !== "meta" && !first.includes("=");
  const id = isNamed ? validId(first) : uniqueId(`${child.attributes["id"]}-clone`, config);
  const meta = readAssignments([
    ...keyword === "promotable" ? ["promotable=true"] : [],
    ...words.slice(isNamed ? 1 : 0).filter((word) => word !== "meta"),
  ]);
  return element("clone", { id }, [child, ...attributeSet("meta_attributes", meta)]);
}

function currentAgent(
  command: Subcommand<unknown>,
  { config, agents }: Context,
): PcsAgent | undefined {
  const name = agentOf(command, config);
  return [...agents.values()].flat().find((agent) => agent.name === name);
}

export const cloneResource: Reader = (command, context) => {
  const { name, words: [id = "", ...words] } = command;
  const { config } = context;
  const group = config.groups.find(({ members }) => members.some((member) => member === id));
  // Keep the wording of pcs, because Ansible's pacemaker_resource module searches for it.
  if (config.clones.some(({ of }) => of === (group?.name ?? id))) {
    reject(`${id} is already a clone resource`);
  }
  const clause = { keyword: name.replace("resource ", ""), words };
  const agent = currentAgent(command, context);
  const { timeouts = {}, onFail = {} } = config.resources.find((resource) => resource.id === id) ??
    {};
  // `create` omitted these operations, because the resource was not promotable yet.
  const missing = (agent === undefined ? [] : defaultOperations(agent, true)).filter((
    { name = "" },
  ) =>
    ["promote", "demote", ...notifies(words) ? ["notify"] : []].includes(name) &&
    !(name in timeouts || name in onFail)
  );
  return [
    add(cloneElement(element("resource_ref", { id }), clause, config)),
    ...missing.map((op): CibChange => ({ kind: "op-set", id, op: newOperation(op) })),
  ];
};

export const updateResource: Reader = (command, context) => {
  const [id = "", ...rest] = command.words;
  const clauses = splitClauses(rest, (word) => word === "op" || word === "meta");
  const params = readAssignments(wordsAfter(clauses, ""));
  const meta = readAssignments(wordsAfter(clauses, "meta"));
  const agent = currentAgent(command, context);
  if (agent !== undefined && !command.options.has("--force")) {
    checkParameterNames(agent, [...params.keys()].filter((key) => params.get(key) !== null));
  }
  const assign = (kind: "params" | "meta", values: Assignments): readonly CibChange[] =>
    values.size === 0 ? [] : [{ kind, id, values }];
  return [
    ...assign(context.config.clones.some(({ name }) => name === id) ? "meta" : "params", params),
    ...assign("meta", meta),
    ...readOperations(clauses).map((op): CibChange => ({
      kind: "op-set",
      id,
      op: newOperation(op),
    })),
  ];
};

export const deleteResources: Reader = ({ name, words }, { config }) => {
  const isDevice = name.startsWith("stonith");
  const known = isDevice
    ? config.fencing.devices.map(({ name }): string => name)
    : resourceIds(config);
  return words.map((id) =>
    known.includes(id)
      ? remove(id)
      : reject(`${isDevice ? "fence device" : "resource"} '${id}' does not exist`)
  );
};

export const addOperation: Reader = ({ words: [id = "", name = "", ...rest] }) => [
  { kind: "op-add", id, op: newOperation(readOperation(name, rest)) },
];

const OPERATION_ID = new RegExp(`^(.+)-(${TIMED_ACTIONS.join("|")})-interval-(\\w+)$`);

export const removeOperation: Reader = ({ words: [first = "", action, ...rest] }) => {
  if (action !== undefined) {
    return [{ kind: "op-remove", id: first, op: operationElement(readOperation(action, rest)) }];
  }
  const [, id = "", name = "", interval = ""] = OPERATION_ID.exec(first) ?? [];
  if (readMillis(interval) === null) {
    reject(`operation '${first}' does not exist; see pcs resource config`);
  }
  return [{ kind: "op-remove", id, op: element("op", { name, interval }) }];
};

/**
 * Removes a meta attribute from a resource and, like pcs, from its clone. `is-managed` is also
 * removed from group members.
 */
export const clearMeta = (attribute: string): Reader => ({ words }, { config }) =>
  words.flatMap((id) => {
    const clone = config.clones.find(({ name, of }) => name === id || of === id);
    const ids = clone === undefined ? [id] : [clone.name, clone.of];
    const members = attribute === "is-managed"
      ? config.groups.flatMap(({ name, members }) => ids.includes(name) ? members : [])
      : [];
    return [...ids, ...members];
  }).map((id) => ({ kind: "meta", id, values: new Map([[attribute, null]]) }));
