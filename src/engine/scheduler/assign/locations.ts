/**
 * Attaches location constraints and node health to resources (pcmk__unpack_location,
 * pcmk__apply_node_health).
 */
import {
  childrenOf,
  findConstraintResource,
  type LocationConstraintScores,
  type Primitive,
  type Resource,
  type SchedulerNode,
  SCORE_NOT_ALLOWED,
  type WorkingSet,
} from "../state/mod.ts";
import {
  addScores,
  type LocationConstraint,
  type ResourceRole,
  type Score,
} from "../../../model/mod.ts";
import { evaluateRule } from "../rule.ts";
import { nodeScoreWithoutConstraints } from "./node_order.ts";
import { nodeHealthColorScoresFor, parseScoreText } from "../score_text.ts";

export function unpackLocationConstraints(working: WorkingSet): void {
  for (const constraint of working.input.constraints.locations) {
    const resource = findConstraintResource(working, constraint.resource);
    const scores = resource === null ? null : scoresOf(working, constraint, resource);
    if (resource === null || scores === null) continue;
    resource.locations.push({
      name: `location ${constraint.id}`,
      aim: constraint.aim,
      role: filterOf(constraint),
      scores,
      discovery: constraint.discovery,
    });
  }
}

/** The constraint's scores by node index. Null if it names an unknown node. */
function scoresOf(
  working: WorkingSet,
  { where }: LocationConstraint,
  resource: Resource,
): ReadonlyMap<number, Score> | null {
  if (where.kind === "node") {
    const node = working.nodeByName.get(where.node);
    return node === undefined ? null : new Map([[node.index, where.score]]);
  }
  const scores = new Map<number, Score>();
  const params = resource.kind === "primitive" ? resource.input.params : undefined;
  for (const node of working.nodes) {
    const context = { now: working.input.now, attributes: node.attributes };
    const isMeant = evaluateRule(
      where.rule,
      params === undefined ? context : { ...context, params },
    );
    if (!isMeant) continue;
    const score = ruleScore(working, where.score, node);
    // Pacemaker has a quirk: the score of an `or` rule includes the score that the node has without
    // constraints. An offline node therefore gets -INFINITY from such a rule.
    const own = where.rule.kind === "any" ? nodeScoreWithoutConstraints(node) : 0;
    scores.set(node.index, addScores(own, score));
  }
  return scores;
}

/** Resolves a rule's score or score-attribute. A node that lacks the attribute gets -INFINITY. */
function ruleScore(
  working: WorkingSet,
  score: Score | { readonly attribute: string },
  node: SchedulerNode,
): Score {
  if (typeof score === "number") return score;
  return scoreOf(working, node.attributes.get(score.attribute) ?? "-INFINITY");
}

const scoreOf = ({ input: { options } }: WorkingSet, text: string): Score =>
  parseScoreText(text, nodeHealthColorScoresFor(options.nodeHealth));

/**
 * Returns the role to which a location constraint applies, or null for all roles. Two kinds of
 * constraints name a role but still apply to all roles:
 * - A constraint on the unpromoted role, because a resource must start unpromoted before it is
 *   promoted.
 * - A constraint on the started role that names a node instead of a rule.
 */
function filterOf({ role, where }: LocationConstraint): ResourceRole | null {
  if (role === "unpromoted" || role === "unknown") return null;
  return role === "started" && where.kind === "node" ? null : role;
}

/** Adds each node's health score as a location constraint on every top-level resource. */
export function addNodeHealthLocations(working: WorkingSet): void {
  const { strategy, base } = working.input.options.nodeHealth;
  if (strategy === "none") return;
  for (const node of working.nodes) {
    node.health = healthOf(working, node, strategy === "progressive" ? base : 0);
    if (node.health === 0) continue;
    for (const resource of working.resources) {
      if (node.health < 0 && resource.meta.allowUnhealthyNodes) continue;
      resource.locations.push({
        name: "health",
        role: null,
        scores: new Map([[node.index, node.health]]),
        discovery: "always",
      });
    }
  }
}

function healthOf(working: WorkingSet, node: SchedulerNode, base: Score): Score {
  let health = base;
  for (const [name, value] of node.attributes) {
    if (name.startsWith("#health")) health = addScores(scoreOf(working, value), health);
  }
  return health;
}

/** Applies location scores in reverse order of creation, as Pacemaker does. */
export function applyLocationScores(working: WorkingSet): void {
  for (const resource of working.byId.values()) {
    const { locations } = resource;
    for (let index = locations.length - 1; index >= 0; index -= 1) {
      applyLocation(working, resource, locations[index] as LocationConstraintScores, true);
    }
  }
}

/**
 * Adds a location constraint's scores to a resource and its children. If `scored` is false, every
 * score counts as 0. It is false for the members of a colocated group after the first, because the
 * first member chooses the node.
 */
function applyLocation(
  working: WorkingSet,
  resource: Resource,
  location: LocationConstraintScores,
  scored: boolean,
): void {
  if (location.role === null || location.role === resource.nextRole) {
    addLocation(working, resource, location, scored);
  }
  if (resource.kind === "clone") {
    for (const child of resource.children) applyLocation(working, child, location, scored);
  } else {
    const follows = resource.kind === "group" && resource.colocated;
    childrenOf(resource).forEach((member, index) =>
      applyLocation(working, member as Primitive, location, scored && !(follows && index > 0))
    );
  }
}

function addLocation(
  working: WorkingSet,
  resource: Resource,
  location: LocationConstraintScores,
  scored: boolean,
): void {
  const { scores } = resource.allowed;
  for (const [node, score] of location.scores) {
    const added = scored ? score : 0;
    const old = scores[node] as number;
    scores[node] = old === SCORE_NOT_ALLOWED ? added : addScores(old, added);
    if (added === 0 || resource.parts === null) continue;
    const { name, aim } = location;
    const part = { node: (working.nodes[node] as SchedulerNode).name, name, score: added };
    resource.parts.push(aim === undefined ? part : { ...part, kind: aim });
  }
}
