/** A parsed primitive, with the context needed to interpret its operation history. */
import type { AgentName, HealthScores, PrimitiveInput } from "../../engine/scheduler/mod.ts";
import { descend, type Element } from "./element.ts";
import { readMeta } from "./meta.ts";
import { addPairs, type Pairs, type PairsContext } from "./nvpairs.ts";
import type { Operation } from "./operation.ts";
import type { Reading } from "./reading.ts";

export interface PrimitiveReading {
  readonly element: Element;
  readonly input: PrimitiveInput;
  readonly operations: readonly Operation[];
  /** The operations with `on-fail=block`. */
  readonly blocking: readonly Pick<Operation, "name" | "interval">[];
  /** The enclosing group and clone, innermost first. */
  readonly parents: readonly Element[];
  /** The enclosing clone, or null. */
  readonly clone: CloneReading | null;
  /** The effective meta attributes: the primitive's own, then its parents', then `rsc_defaults`. */
  readonly meta: Pairs;
  /** True if the resource has a history but is no longer configured. */
  readonly orphan: boolean;
}

export interface CloneReading {
  readonly id: string;
  readonly promotable: boolean;
  readonly unique: boolean;
  /** The value of `clone-max`. Null means one instance per node. */
  readonly max: number | null;
}

/**
 * Builds a primitive for an orphan, which exists only in the history. Its meta attributes are the
 * `rsc_defaults` for its agent.
 */
export function orphanReading(
  reading: Reading,
  health: HealthScores,
  record: Element,
): PrimitiveReading {
  const { id = "" } = record.attributes;
  const agent = agentOf(record);
  const defaults = descend(reading.configuration, "rsc_defaults");
  const meta = addPairs(reading, defaults, META, new Map(), contextOf(agent));
  const element = { name: "primitive", attributes: record.attributes, children: [] };
  const input: PrimitiveInput = {
    kind: "primitive",
    id,
    agent,
    meta: {},
    defaults: readMeta(meta, health),
    operations: [],
    operationDefaults: () => ({}),
    utilization: new Map(),
    params: new Map(),
  };
  const none = { operations: [], blocking: [], parents: [], clone: null };
  return { element, input, ...none, meta, orphan: true };
}

export const agentOf = ({ attributes }: Element): AgentName => ({
  class: attributes["class"] ?? "",
  provider: attributes["provider"] ?? null,
  type: attributes["type"] ?? "",
});

/**
 * Returns the effective parameters of a resource. Its own override its parents', which override
 * `rsc_defaults`.
 */
export function paramsOf(
  reading: Reading,
  elements: readonly Element[],
  attributes: Pairs | null,
): Pairs {
  const params: Pairs = new Map();
  const defaults = descend(reading.configuration, "rsc_defaults");
  for (const element of [...elements, defaults]) {
    addPairs(reading, element, { sets: "instance_attributes" }, params, { attributes });
  }
  return params;
}

export const META = { sets: "meta_attributes" };

export const contextOf = (agent: AgentName | null): PairsContext =>
  agent === null ? { attributes: null } : { attributes: null, agent };
