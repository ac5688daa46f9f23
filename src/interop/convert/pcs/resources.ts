/** Reads the `pcs resource` and `pcs stonith` commands that change the configuration. */
import { parseCibDurationMillis, type XmlElement } from "../../cib/mod.ts";
import {
  ACTIONS_WITH_CONFIGURABLE_TIMEOUT,
  type ClusterConfig,
  formatAgentRef,
} from "../../../model/mod.ts";
import type { CibChange, NameValuePairUpdates } from "../edit/cib_change.ts";
import {
  type AgentNameAndMetadata,
  checkAgentParameterNames,
  checkRequiredParameters,
  defaultOperationsOfAgent,
  findPcsAgent,
  type PcsOperationAttributes,
} from "./agents.ts";
import {
  parseNameValueWords,
  parsePcsRole,
  type PcsClause,
  type PcsCommandLine,
  type PcsSubcommand,
  splitPcsClauses,
  throwPcsError,
  wordsOfPcsClause,
} from "./command_line.ts";
import {
  allResourceIdsOf,
  buildCibElement,
  cibChangeToAdd,
  cibChangeToDelete,
  type PcsCommandToCibChanges,
  type PcsParseContext,
  requireValidCibId,
  uniqueCibId,
} from "./context.ts";

/** Parses NAME=VALUE words. An empty value (`NAME=`) removes the setting. */
export const parseNameValueUpdates = (words: readonly string[]): NameValuePairUpdates =>
  new Map([...parseNameValueWords(words)].map(([name, value]) => [name, value || null]));

function attributeSet(name: string, values: NameValuePairUpdates): readonly XmlElement[] {
  const pairs = [...values].flatMap(([name, value]) =>
    value === null ? [] : buildCibElement("nvpair", { name, value })
  );
  return pairs.length === 0 ? [] : [buildCibElement(name, {}, pairs)];
}

const OPERATION_OPTIONS = ("id interval timeout on-fail role enabled start-delay interval-origin " +
  "record-pending description OCF_CHECK_LEVEL").split(" ");

function readOperation(name: string, words: readonly string[]): PcsOperationAttributes {
  if (!/^[\w-]+$/.test(name)) {
    throwPcsError("an operation must begin with its name, such as monitor");
  }
  return { name, ...Object.fromEntries(parseNameValueWords(words, OPERATION_OPTIONS)) };
}

/** Parses the `op` clauses. One `op` keyword may introduce several operations. */
const readOperations = (clauses: readonly PcsClause[]): readonly PcsOperationAttributes[] =>
  clauses.filter(({ keyword }) => keyword === "op")
    .flatMap(({ words }) => splitPcsClauses(words, (word) => !word.includes("=")))
    .filter(({ keyword, words }) => keyword !== "" || words.length > 0)
    .map(({ keyword, words }) =>
      words.length > 0
        ? readOperation(keyword, words)
        : throwPcsError(`op ${keyword} requires an option, such as timeout=20s`)
    );

const operationElement = (
  { OCF_CHECK_LEVEL = "", role, ...attributes }: PcsOperationAttributes,
): XmlElement =>
  buildCibElement(
    "op",
    { ...attributes, ...role ? { role: parsePcsRole(role) } : {} },
    attributeSet("instance_attributes", new Map([["OCF_CHECK_LEVEL", OCF_CHECK_LEVEL || null]])),
  );

const newOperation = (operation: PcsOperationAttributes): XmlElement =>
  operationElement({ interval: operation["name"] === "monitor" ? "60s" : "0s", ...operation });

/**
 * Converts the operands of RHEL 7's `pcs resource master [CLONE] RESOURCE`, which names the clone
 * first, to those of `pcs resource promotable`.
 */
function promotableOperandsOf([first = "", ...rest]: readonly string[]): readonly string[] {
  const [second = "meta", ...options] = rest;
  return second === "meta" || second.includes("=")
    ? [first, `${first}-master`, ...rest]
    : [second, first, ...options];
}

/** The agent that a `create` command names, or the agent of the resource that is changed. */
export function agentOfPcsCommand(
  { name, words }: PcsSubcommand<unknown>,
  config: ClusterConfig | null,
): string | undefined {
  const [id, typed] = name === "resource master" ? promotableOperandsOf(words) : words;
  if (name === "resource create") return typed;
  if (name === "stonith create") return typed?.replace(/^(?:stonith:)?/, "stonith:");
  if (!/^(?:resource|stonith) (?:update|promotable|master)$/.test(name)) return undefined;
  const device = config?.fencing.devices.find(({ name }) => name === id)?.agent;
  if (device?.kind === "fence") return `stonith:${device.name}`;
  const resource = config?.resources.find((resource) => resource.id === id);
  return resource && formatAgentRef(resource.agent);
}

/**
 * Returns true if a clone's options include `notify=true`. The agent's default `notify` operation
 * is added only in that case. Otherwise the operation would never run, and hb would warn about it.
 */
const notifies = (words: readonly string[]): boolean => words.includes("notify=true");

const isPromotableKeyword = (keyword: string | undefined): boolean =>
  keyword === "promotable" || keyword === "master";

export const pcsResourceCreateToCibChanges: PcsCommandToCibChanges = (command, context) => {
  const { config, agents } = context;
  const { words: [id = "", , ...rest], options } = command;
  if (rest.includes("bundle")) {
    throwPcsError("hb does not support bundles; use ocf:heartbeat:podman");
  }
  const force = options.has("--force");
  const agent = findPcsAgent(agentOfPcsCommand(command, config) ?? "", agents, force);
  const clauses = splitPcsClauses(
    rest,
    (word) => /^(?:op|meta|clone|promotable|master|group)$/.test(word),
  );
  const [parent, second] = clauses.filter(({ keyword }) => !["", "op", "meta"].includes(keyword));
  if (second !== undefined || (parent !== undefined && options.has("--group"))) {
    throwPcsError("specify only one of clone, promotable and --group");
  }
  const isCloned = parent !== undefined && parent.keyword !== "group";
  // Find the last clause whose `meta` options belong to the primitive. With --future, those after
  // `clone` belong to the clone. Without it, pcs 0.10 and 0.11 apply them all to the primitive.
  const end = isCloned && options.has("--future") ? clauses.indexOf(parent) : clauses.length;
  const disabled = options.has("--disabled") ? ["target-role=Stopped"] : [];
  const meta = [...wordsOfPcsClause(clauses.slice(0, end), "meta"), ...isCloned ? [] : disabled];
  const params = parseNameValueUpdates(wordsOfPcsClause(clauses, ""));
  if (!force) {
    checkAgentParameterNames(agent, [...params.keys()]);
    checkRequiredParameters(agent, [...params.keys()]);
  }
  const given = readOperations(clauses);
  const onlyMonitors = options.has("--no-default-ops") || agent.name.startsWith("stonith:");
  const wanted: readonly string[] = onlyMonitors ? ["monitor"] : ACTIONS_WITH_CONFIGURABLE_TIMEOUT;
  const isPromotable = isPromotableKeyword(parent?.keyword) || rest.includes("promotable=true");
  const defaults = defaultOperationsOfAgent(agent, isPromotable).filter(({ name = "" }) =>
    wanted.includes(name) && (name !== "notify" || notifies(rest)) &&
    given.every((operation) => operation["name"] !== name)
  );
  const primitive = buildCibElement("primitive", {
    id: requireValidCibId(id),
    ...agentAttributes(agent.name),
  }, [
    ...attributeSet("instance_attributes", params),
    ...attributeSet("meta_attributes", parseNameValueUpdates(meta)),
    buildCibElement("operations", {}, [...given, ...defaults].map(newOperation)),
  ]);
  const grouping = groupOfNewResource(id, options, isCloned ? undefined : parent);
  if (!isCloned) return [cibChangeToAdd(primitive), ...grouping];
  const words = [...parent.words, ...wordsOfPcsClause(clauses.slice(end), "meta"), ...disabled];
  return [cibChangeToAdd(cloneElement(primitive, { ...parent, words }, context))];
};

function agentAttributes(name: string): XmlElement["attributes"] {
  const [standard = "", ...rest] = name.split(":");
  const provider = standard === "ocf" ? rest.shift() : undefined;
  return { class: standard, ...provider ? { provider } : {}, type: rest.join(":") };
}

/** Reads `--group ID --before ID`, or the newer `group ID before ID`. */
function groupOfNewResource(
  id: string,
  options: PcsCommandLine["options"],
  clause: PcsClause | undefined,
): readonly CibChange[] {
  if (clause !== undefined && !/^\S+(?: (?:before|after) \S+)?$/.test(clause.words.join(" "))) {
    throwPcsError("expected group GROUP [before|after RESOURCE]");
  }
  const [group = options.get("--group"), side, neighbor = ""] = clause?.words ?? [];
  if (group !== undefined) {
    return [
      cibChangeToAddGroupMembers(
        group,
        [id],
        side ? new Map([...options, [`--${side}`, neighbor]]) : options,
      ),
    ];
  }
  const isPlaced = options.has("--before") || options.has("--after");
  return isPlaced ? throwPcsError("--before and --after require --group") : [];
}

export function cibChangeToAddGroupMembers(
  id: string,
  members: readonly string[],
  options: PcsCommandLine["options"],
): CibChange {
  const [before, after] = [options.get("--before"), options.get("--after")];
  if (before && after) throwPcsError("specify only one of --before and --after");
  return {
    kind: "group-add",
    id: requireValidCibId(id),
    members,
    ...before ? { before } : after ? { after } : {},
  };
}

function cloneElement(
  child: XmlElement,
  { keyword, words }: PcsClause,
  context: PcsParseContext,
): XmlElement {
  const [first = "meta"] = words;
  const isNamed = first !== "meta" && !first.includes("=");
  const id = isNamed
    ? requireValidCibId(first)
    : uniqueCibId(`${child.attributes["id"]}-${keyword === "master" ? keyword : "clone"}`, context);
  const meta = parseNameValueUpdates([
    ...isPromotableKeyword(keyword) ? ["promotable=true"] : [],
    ...words.slice(isNamed ? 1 : 0).filter((word) => word !== "meta"),
  ]);
  return buildCibElement("clone", { id }, [child, ...attributeSet("meta_attributes", meta)]);
}

function currentAgent(
  command: PcsSubcommand<unknown>,
  { config, agents }: PcsParseContext,
): AgentNameAndMetadata | undefined {
  const name = agentOfPcsCommand(command, config);
  return [...agents.values()].flat().find((agent) => agent.name === name);
}

export const pcsResourceCloneToCibChanges: PcsCommandToCibChanges = (command, context) => {
  const { name, words: [id = "", ...words] } = command;
  const { config } = context;
  const group = config.groups.find(({ members }) => members.some((member) => member === id));
  // Keep the wording of pcs, because Ansible's pacemaker_resource module searches for it.
  if (config.clones.some(({ of }) => of === (group?.name ?? id))) {
    throwPcsError(`${id} is already a clone resource`);
  }
  const clause = { keyword: name.replace("resource ", ""), words };
  const agent = currentAgent(command, context);
  const { timeouts = {}, onFail = {} } = config.resources.find((resource) => resource.id === id) ??
    {};
  // Add the agent's default promote, demote and notify operations. `pcs resource create` omitted
  // them, because the resource was not yet a clone.
  const missing = (agent === undefined ? [] : defaultOperationsOfAgent(agent, true)).filter((
    { name = "" },
  ) =>
    ["promote", "demote", ...notifies(words) ? ["notify"] : []].includes(name) &&
    !(name in timeouts || name in onFail)
  );
  return [
    cibChangeToAdd(cloneElement(buildCibElement("resource_ref", { id }), clause, context)),
    ...missing.map((op): CibChange => ({ kind: "op-set", id, op: newOperation(op) })),
  ];
};

export const pcsResourceMasterToCibChanges: PcsCommandToCibChanges = (command, context) =>
  pcsResourceCloneToCibChanges(
    { ...command, name: "resource promotable", words: promotableOperandsOf(command.words) },
    context,
  );

export const pcsResourceUpdateToCibChanges: PcsCommandToCibChanges = (command, context) => {
  const [id = "", ...rest] = command.words;
  const clauses = splitPcsClauses(rest, (word) => word === "op" || word === "meta");
  const params = parseNameValueUpdates(wordsOfPcsClause(clauses, ""));
  const meta = parseNameValueUpdates(wordsOfPcsClause(clauses, "meta"));
  const agent = currentAgent(command, context);
  if (agent !== undefined && !command.options.has("--force")) {
    checkAgentParameterNames(agent, [...params.keys()].filter((key) => params.get(key) !== null));
  }
  const assign = (kind: "params" | "meta", values: NameValuePairUpdates): readonly CibChange[] =>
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

export const pcsResourceDeleteToCibChanges: PcsCommandToCibChanges = (
  { name, words },
  { config },
) => {
  const isDevice = name.startsWith("stonith");
  const known = isDevice
    ? config.fencing.devices.map(({ name }): string => name)
    : allResourceIdsOf(config);
  return words.map((id) =>
    known.includes(id)
      ? cibChangeToDelete(id)
      : throwPcsError(`${isDevice ? "fence device" : "resource"} '${id}' does not exist`)
  );
};

export const pcsOpAddToCibChanges: PcsCommandToCibChanges = (
  { words: [id = "", name = "", ...rest] },
) => [
  { kind: "op-add", id, op: newOperation(readOperation(name, rest)) },
];

const OPERATION_ID = new RegExp(
  `^(.+)-(${ACTIONS_WITH_CONFIGURABLE_TIMEOUT.join("|")})-interval-(\\w+)$`,
);

export const pcsOpRemoveToCibChanges: PcsCommandToCibChanges = (
  { words: [first = "", action, ...rest] },
) => {
  if (action !== undefined) {
    return [{ kind: "op-remove", id: first, op: operationElement(readOperation(action, rest)) }];
  }
  const [, id = "", name = "", interval = ""] = OPERATION_ID.exec(first) ?? [];
  if (parseCibDurationMillis(interval) === null) {
    throwPcsError(`operation '${first}' does not exist; see pcs resource config`);
  }
  return [{ kind: "op-remove", id, op: buildCibElement("op", { name, interval }) }];
};

/**
 * Converts a pcs command that removes a meta attribute from a resource. As in pcs, the attribute is
 * also removed from the resource's clone. For a group, `is-managed` is also removed from its
 * members.
 */
export const pcsConverterUnsettingMetaAttribute =
  (attribute: string): PcsCommandToCibChanges => ({ words }, { config }) =>
    words.flatMap((id) => {
      const clone = config.clones.find(({ name, of }) => name === id || of === id);
      const ids = clone === undefined ? [id] : [clone.name, clone.of];
      const members = attribute === "is-managed"
        ? config.groups.flatMap(({ name, members }) => ids.includes(name) ? members : [])
        : [];
      return [...ids, ...members];
    }).map((id) => ({ kind: "meta", id, values: new Map([[attribute, null]]) }));
