/**
 * Parses the `pcs constraint` commands that change the configuration. Generated ids match those of
 * pcs 0.11.
 */
import type { XmlElement } from "../../cib/mod.ts";
import { getOwnProperty } from "../../../base/mod.ts";
import { banAndMoveConstraintIds, type ClusterConfig } from "../../../model/mod.ts";
import type { CibChange } from "../edit/cib_change.ts";
import {
  formatPcsUsage,
  isPcsScore,
  parseNameValueWords,
  parsePcsRole,
  type PcsCommandLine,
  splitPcsClauses,
  throwPcsError,
  wordsOfPcsClause,
} from "./command_line.ts";
import {
  allConstraintIdsOf,
  buildCibElement,
  cibChangeToAdd,
  cibChangeToDelete,
  type PcsCommandToCibChanges,
  type PcsParseContext,
  requireValidCibId,
  sanitizeCibId,
  uniqueCibId,
} from "./context.ts";
import { readRuleExpression } from "./rule.ts";

type Attributes = XmlElement["attributes"];

const ACTIONS = ["start", "stop", "promote", "demote"];

const validScore = (word: string): string =>
  isPcsScore(word)
    ? word
    : throwPcsError(`invalid score '${word}'; use an integer, INFINITY or -INFINITY`);

const oneOf = (...values: readonly string[]) => (word: string): string =>
  values.find((value) => value.toLowerCase() === word.toLowerCase()) ??
    throwPcsError(`invalid value '${word}'; use one of: ${values.join(", ")}`);

const boolean = oneOf("true", "false");

const VALUES: Readonly<Record<string, (word: string) => string>> = {
  id: requireValidCibId,
  "constraint-id": requireValidCibId,
  score: validScore,
  role: parsePcsRole,
  "rsc-role": parsePcsRole,
  "with-rsc-role": parsePcsRole,
  action: oneOf(...ACTIONS),
  kind: oneOf("Mandatory", "Optional", "Serialize"),
  "resource-discovery": oneOf("always", "never", "exclusive"),
  symmetrical: boolean,
  sequential: boolean,
  influence: boolean,
  "require-all": boolean,
};

const readOptions = (words: readonly string[], allowed: string): Attributes =>
  Object.fromEntries(parseNameValueWords(words.map(normalized), allowed.split(" ")));

/**
 * Normalizes the value in NAME=VALUE, so that equivalent spellings such as `master` and `Promoted`
 * compare as equal.
 */
const normalized = (word: string): string =>
  word.replace(
    /^([^=]+)=(.*)$/s,
    (_, name, value) => `${name}=${getOwnProperty(VALUES, name)?.(value) ?? value}`,
  );

/**
 * Prefixes a bare first word with `score=`, because older pcs versions take the score without its
 * name.
 */
const namingScore = (words: readonly string[]): readonly string[] =>
  words.map((word, at) => at === 0 && !word.includes("=") ? `score=${word}` : word);

function readSubject(word: string): readonly [name: string, attributes: Attributes] {
  const name = word.replace(/^(?:resource|regexp)%/, "");
  return [name, { [word.startsWith("regexp%") ? "rsc-pattern" : "rsc"]: name }];
}

/**
 * Adds a location for one node. It replaces constraints with the same id, or with the same resource
 * and node.
 */
function nodeLocation(attributes: Attributes, { locations }: ClusterConfig): readonly CibChange[] {
  const { id, rsc, node } = attributes;
  const replaced = locations.filter((old) =>
    old.id !== id && old.resource === rsc && old.where.kind === "node" && old.where.node === node
  );
  const replace = locations.some((old) => old.id === id);
  return [...replaced.map(({ id }) => cibChangeToDelete(id)), {
    kind: "add",
    element: buildCibElement("rsc_location", attributes),
    replace,
  }];
}

export const readLocationAddCommand: PcsCommandToCibChanges = (
  { words: [id = "", subject = "", node = "", ...rest] },
  { config },
) => {
  const options = readOptions(namingScore(rest), "score resource-discovery role");
  return nodeLocation({
    id: requireValidCibId(id),
    ...readSubject(subject)[1],
    node,
    score: "INFINITY",
    ...options,
  }, config);
};

export const readLocationCommand: PcsCommandToCibChanges = (command, context) => {
  const [subject = "", verb, ...rest] = command.words;
  if (verb === "rule") return [ruleLocation(subject, rest, context)];
  if (verb !== "prefers" && verb !== "avoids") throwPcsError(formatPcsUsage(command));
  const [name, attributes] = readSubject(subject);
  const scores = parseNameValueWords(
    rest.map((word) => word.includes("=") ? word : `${word}=INFINITY`),
  );
  return [...scores].flatMap(([node, given]) => {
    validScore(given);
    const score = verb === "prefers" ? given : `-${given}`.replace("--", "").replace("+", "");
    const id = sanitizeCibId(`location-${name}-${node}-${score}`);
    return nodeLocation({ id, ...attributes, node, score }, context.config);
  });
};

function ruleLocation(
  subject: string,
  words: readonly string[],
  context: PcsParseContext,
): CibChange {
  const [name, attributes] = readSubject(subject);
  const start = words.findIndex((word) => !/^[\w-]+=/.test(word));
  if (start < 0) throwPcsError("the rule has no expression");
  const {
    "constraint-id": id = uniqueCibId(`location-${name}`, context),
    "resource-discovery": discovery,
    ...options
  } = readOptions(
    words.slice(0, start),
    "id constraint-id resource-discovery role score score-attribute",
  );
  if ("score" in options && "score-attribute" in options) {
    throwPcsError("specify only one of score and score-attribute");
  }
  const score: Attributes = "score-attribute" in options ? {} : { score: "INFINITY" };
  const rule = readRuleExpression(words.slice(start));
  return cibChangeToAdd(
    buildCibElement("rsc_location", {
      id,
      ...attributes,
      ...discovery ? { "resource-discovery": discovery } : {},
    }, [
      buildCibElement("rule", { ...rule.attributes, ...score, ...options }, rule.children),
    ]),
  );
}

function rejectDuplicate(
  duplicate: { readonly id: string } | undefined,
  { options }: PcsCommandLine,
): void {
  if (duplicate === undefined || options.has("--force")) return;
  throwPcsError(`duplicate constraint: ${duplicate.id} already exists; use --force to add another`);
}

export const readColocationAddCommand: PcsCommandToCibChanges = (command, context) => {
  const rest = [...command.words];
  // RHEL 7 also accepts two resources without "with", but then no role before either.
  const [, second, third = "="] = rest;
  if (second !== "with" && (isPcsScore(third) || third.includes("="))) rest.splice(1, 0, "with");
  const roles = rest[1] === "with" ? [] : [`rsc-role=${rest.shift()}`];
  const [rsc = "", keyword] = rest.splice(0, 2);
  const next = rest[1] ?? "=";
  if (!isPcsScore(next) && !next.includes("=")) roles.push(`with-rsc-role=${rest.shift()}`);
  const other = rest.shift();
  if (keyword !== "with" || other === undefined) throwPcsError(formatPcsUsage(command));
  const { score = "INFINITY", ...options } = readOptions(
    [...namingScore(rest), ...roles],
    "id score node-attribute influence rsc-role with-rsc-role",
  );
  const hasRole = (role: string | null, name: string): boolean =>
    (role ?? "started") === (options[name]?.toLowerCase() ?? "started");
  rejectDuplicate(
    context.config.colocations.find((old) =>
      old.resource === rsc && old.with === other && hasRole(old.resourceRole, "rsc-role") &&
      hasRole(old.withRole, "with-rsc-role")
    ),
    command,
  );
  const id = uniqueCibId(`colocation-${rsc}-${other}-${score}`, context);
  return [
    cibChangeToAdd(
      buildCibElement("rsc_colocation", { id, rsc, "with-rsc": other, score, ...options }),
    ),
  ];
};

const SYMMETRY = { symmetrical: "symmetrical=true", nonsymmetrical: "symmetrical=false" };
const ORDER_OPTIONS = "id kind score symmetrical require-all";

export const readOrderAddCommand: PcsCommandToCibChanges = (command, context) => {
  const rest = [...command.words];
  const action = (): string => ACTIONS.includes(rest[0] ?? "") && rest.shift() || "start";
  const firstAction = action();
  const [first = "", keyword] = rest.splice(0, 2);
  const thenAction = action();
  const then = rest.shift();
  if (keyword !== "then" || then === undefined) throwPcsError(formatPcsUsage(command));
  const options = readOptions(
    rest.map((word) => getOwnProperty(SYMMETRY, word) ?? word),
    ORDER_OPTIONS,
  );
  rejectDuplicate(
    context.config.orders.find((old) =>
      old.first === first && old.then === then && old.firstAction === firstAction &&
      old.thenAction === thenAction
    ),
    command,
  );
  const id = uniqueCibId(
    `order-${first}-${then}-${options["kind"] ?? options["score"] ?? "mandatory"}`,
    context,
  );
  const actions = { "first-action": firstAction, "then-action": thenAction };
  return [
    cibChangeToAdd(buildCibElement("rsc_order", { id, first, then, ...actions, ...options })),
  ];
};

export const resourceSetConstraintReader =
  (type: "order" | "colocation"): PcsCommandToCibChanges => ({ words }, context) => {
    const clauses = splitPcsClauses(words, (word) => word === "set" || word === "setoptions");
    const sets = clauses.filter(({ keyword }) => keyword !== "setoptions").map(({ words }) => {
      const ids = words.filter((word) => !word.includes("="));
      if (ids.length === 0) throwPcsError("a resource set requires a resource");
      const options = readOptions(
        words.filter((word) => word.includes("=")),
        "sequential require-all action role",
      );
      return buildCibElement(
        "resource_set",
        options,
        ids.map((id) => buildCibElement("resource_ref", { id })),
      );
    });
    const initials = sets.flatMap(({ children }) => children).slice(0, 3)
      .map(({ attributes: { id = "" } }) => `${id.at(0)}${id.at(-1)}`).join("");
    const given = wordsOfPcsClause(clauses, "setoptions");
    const options = type === "order"
      ? readOptions(given, ORDER_OPTIONS)
      : { score: "INFINITY", ...readOptions(given, "id score influence") };
    return [
      cibChangeToAdd(
        buildCibElement(
          `rsc_${type}`,
          { id: uniqueCibId(`${type}_set_${initials}`, context), ...options },
          sets,
        ),
      ),
    ];
  };

export const readConstraintRemoveCommand: PcsCommandToCibChanges = ({ words }, { config }) =>
  words.map((id) =>
    allConstraintIdsOf(config).includes(id)
      ? cibChangeToDelete(id)
      : throwPcsError(`constraint '${id}' does not exist; see pcs constraint --full`)
  );

const removeMatches = (matches: readonly { readonly id: string }[]): readonly CibChange[] =>
  matches.length > 0
    ? matches.map(({ id }) => cibChangeToDelete(id))
    : throwPcsError("no constraint matches; see pcs constraint");

export const readColocationRemoveCommand: PcsCommandToCibChanges = ({ words }, { config }) =>
  removeMatches(
    config.colocations.filter((old) => words.includes(old.resource) && words.includes(old.with)),
  );

export const readOrderRemoveCommand: PcsCommandToCibChanges = ({ words }, { config }) => {
  const set = config.orderSets.find(({ sets }) =>
    sets.some(({ resources }) => resources.some((id) => words.includes(id)))
  );
  if (set !== undefined) {
    throwPcsError(
      `hb cannot remove one resource from the set constraint ${set.id}; use hb config edit, or pcs constraint remove ID`,
    );
  }
  return removeMatches(
    config.orders.filter(({ first, then }) => words.includes(first) || words.includes(then)),
  );
};

/**
 * Parses `pcs resource ban` or `pcs resource move-with-constraint` for use without a running
 * cluster. The result is the location constraint that crm_resource would create.
 */
export const readBanOrMoveCommand: PcsCommandToCibChanges = (
  { name, words: [rsc = "", node = ""], options },
) => {
  const [id, score] = name === "resource ban"
    ? [`cli-ban-${rsc}-on-${node}`, "-INFINITY"]
    : [`cli-prefer-${rsc}`, "INFINITY"];
  const attributes = {
    id,
    rsc,
    node,
    score,
    ...options.has("--promoted") ? { role: "Promoted" } : {},
  };
  return [{ kind: "add", element: buildCibElement("rsc_location", attributes), replace: true }];
};

export const readResourceClearCommand: PcsCommandToCibChanges = (
  { words: [rsc = "", node], options },
  { config },
) =>
  banAndMoveConstraintIds(config, rsc, node, options.has("--promoted")).map((id) =>
    cibChangeToDelete(id)
  );
