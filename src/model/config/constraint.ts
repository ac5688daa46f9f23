/** Constraints of resources on nodes, on each other and on tickets. Names and defaults are Pacemaker's. */
import { attributesIn, type Rule } from "./rule.ts";
import type { Score } from "../score.ts";

/** The role of a resource, now or wanted. Only a promotable clone is `unpromoted` or `promoted`. */
export type Role = "unknown" | "stopped" | "started" | "unpromoted" | "promoted";

export interface LocationConstraint {
  readonly id: string;
  /** One resource, group or clone. Where the source names several, there is a constraint for each. */
  readonly resource: string;
  /** The nodes and the score: one node, or every node for which the rule holds. */
  readonly where:
    | { readonly kind: "node"; readonly node: string; readonly score: Score }
    | {
      readonly kind: "rule";
      readonly rule: Rule;
      /** A score, or the name of the node's attribute that holds it. */
      readonly score: Score | { readonly attribute: string };
    };
  /** The role that the score is for; null: every role. */
  readonly role: Role | null;
  readonly discovery: "always" | "never" | "exclusive";
}

/** `resource` is placed with (INFINITY), near, or away from (negative) `with`. */
export interface ColocationConstraint {
  readonly id: string;
  readonly resource: string;
  readonly resourceRole: Role | null;
  readonly with: string;
  readonly withRole: Role | null;
  readonly score: Score;
  /** Nodes with the same value of this attribute count as one place; `#uname` by default. */
  readonly nodeAttribute: string;
  /** Whether preferences of `resource` count for the place of `with`; null: as `critical` says. */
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
  /** False: of an unordered set one resource is enough. */
  readonly requireAll: boolean;
}

/** Several resources in one constraint, in order (`sequential`) or beside each other. */
export interface ResourceSet {
  readonly id: string;
  readonly resources: readonly string[];
  readonly sequential: boolean;
  /**
   * In an order: only the end of this sequence is ordered with the next set, as in Pacemaker where
   * `sequential` is written as true. Absent: every member is.
   */
  readonly orderedByEnds?: boolean;
  readonly requireAll: boolean;
  readonly action: OrderedAction | null;
  readonly role: Role | null;
  /** The set's own score in a colocation; null: the constraint's. */
  readonly score: Score | null;
}

export interface OrderSets {
  readonly id: string;
  /**
   * How many orders of two resources come before this one in the source. Of several orders between the same
   * two actions the first counts. Absent: all come before.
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
