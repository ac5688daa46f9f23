/** Location, colocation, order and ticket constraints, with Pacemaker's names and defaults. */
import { attributesIn, type Rule } from "./rule.ts";
import type { Score } from "../score.ts";

/** A resource's current or target role. Only a promotable clone is `unpromoted` or `promoted`. */
export type Role = "unknown" | "stopped" | "started" | "unpromoted" | "promoted";

export interface LocationConstraint {
  readonly id: string;
  /**
   * One resource, group or clone. A source constraint that names several is split into one for
   * each.
   */
  readonly resource: string;
  /** The score, and the nodes that it applies to: one node, or every node that matches the rule. */
  readonly where:
    | { readonly kind: "node"; readonly node: string; readonly score: Score }
    | {
      readonly kind: "rule";
      readonly rule: Rule;
      /** A score, or the name of the node attribute that contains it. */
      readonly score: Score | { readonly attribute: string };
    };
  /** The role that the score applies to, or null for all roles. */
  readonly role: Role | null;
  readonly discovery: "always" | "never" | "exclusive";
}

/**
 * Places `resource` relative to `with`. A positive score attracts, a negative one repels, and
 * INFINITY is mandatory.
 */
export interface ColocationConstraint {
  readonly id: string;
  readonly resource: string;
  readonly resourceRole: Role | null;
  readonly with: string;
  readonly withRole: Role | null;
  readonly score: Score;
  /** Nodes with the same value of this attribute count as one location. The default is `#uname`. */
  readonly nodeAttribute: string;
  /**
   * If true, the preferences of `resource` affect the placement of `with`. If null, `critical`
   * decides.
   */
  readonly influence: boolean | null;
}

export type OrderedAction = "start" | "stop" | "promote" | "demote";

export interface OrderConstraint {
  readonly id: string;
  readonly first: string;
  readonly firstAction: OrderedAction;
  readonly then: string;
  readonly thenAction: OrderedAction;
  readonly kind: "mandatory" | "optional" | "serialize";
  readonly symmetrical: boolean;
  /** If false, one active resource of an unordered set is enough. */
  readonly requireAll: boolean;
}

/**
 * A set of resources in one constraint. If `sequential`, the constraint also applies among them.
 */
export interface ResourceSet {
  readonly id: string;
  readonly resources: readonly string[];
  readonly sequential: boolean;
  /**
   * In an order constraint, true if only the end of this sequence is ordered with the next set, as
   * Pacemaker does if `sequential` is explicitly true. If absent, every member is.
   */
  readonly orderedByEnds?: boolean;
  readonly requireAll: boolean;
  readonly action: OrderedAction | null;
  readonly role: Role | null;
  /** The set's own colocation score, or null to use the constraint's. */
  readonly score: Score | null;
}

export interface OrderSets {
  readonly id: string;
  /**
   * The number of simple order constraints that precede this one in the source, or absent if all
   * do. If several constraints order the same two actions, the first one wins.
   */
  readonly ordersBefore?: number;
  readonly sets: readonly ResourceSet[];
  readonly kind: "mandatory" | "optional" | "serialize";
  readonly symmetrical: boolean;
}

export interface ColocationSets {
  readonly id: string;
  readonly sets: readonly ResourceSet[];
  readonly score: Score;
  readonly influence: boolean | null;
}

export interface TicketConstraint {
  readonly id: string;
  readonly resource: string;
  readonly role: Role | null;
  readonly ticket: string;
  readonly lossPolicy: "stop" | "demote" | "fence" | "freeze";
}

/** The node attributes on which the constraint's score depends. */
export const attributesReadBy = ({ where }: LocationConstraint): readonly string[] =>
  where.kind !== "rule" ? [] : [
    ...attributesIn(where.rule),
    ...typeof where.score === "object" ? [where.score.attribute] : [],
  ];
