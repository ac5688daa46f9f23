/** A parsed primitive, with the context needed to interpret its operation history. */
import type {
  AgentClassProviderType,
  NodeHealthColorScores,
  SchedulerPrimitiveInput,
} from "../../engine/scheduler/mod.ts";
import { elementAtPath, type XmlElement } from "./element.ts";
import { readResourceMeta } from "./meta.ts";
import { mergeNvSets, type NvPairs, type NvSetRuleContext } from "./nvpairs.ts";
import type { CibOperation } from "./operation.ts";
import type { CibReadContext } from "./reading.ts";

export interface CibPrimitive {
  readonly element: XmlElement;
  readonly input: SchedulerPrimitiveInput;
  readonly operations: readonly CibOperation[];
  /** The operations with `on-fail=block`. */
  readonly blocking: readonly Pick<CibOperation, "name" | "interval">[];
  /** The enclosing group and clone, innermost first. */
  readonly parents: readonly XmlElement[];
  /** The enclosing clone, or null. */
  readonly clone: CibClone | null;
  /** The effective meta attributes: the primitive's own, then its parents', then `rsc_defaults`. */
  readonly meta: NvPairs;
  /** True if the resource has a history but is no longer configured. */
  readonly orphan: boolean;
}

export interface CibClone {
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
export function readOrphanPrimitive(
  reading: CibReadContext,
  health: NodeHealthColorScores,
  record: XmlElement,
): CibPrimitive {
  const { id = "" } = record.attributes;
  const agent = readAgentClassProviderType(record);
  const defaults = elementAtPath(reading.configuration, "rsc_defaults");
  const meta = mergeNvSets(
    reading,
    defaults,
    META_ATTRIBUTES_SET_SELECTOR,
    new Map(),
    ruleContextForAgent(agent),
  );
  const element = { name: "primitive", attributes: record.attributes, children: [] };
  const input: SchedulerPrimitiveInput = {
    kind: "primitive",
    id,
    agent,
    meta: {},
    defaults: readResourceMeta(meta, health),
    operations: [],
    operationDefaults: () => ({}),
    utilization: new Map(),
    params: new Map(),
  };
  const none = { operations: [], blocking: [], parents: [], clone: null };
  return { element, input, ...none, meta, orphan: true };
}

export const readAgentClassProviderType = ({ attributes }: XmlElement): AgentClassProviderType => ({
  class: attributes["class"] ?? "",
  provider: attributes["provider"] ?? null,
  type: attributes["type"] ?? "",
});

/**
 * Returns the effective parameters of a resource. The resource's own values have the highest
 * priority, then those of its group and clone, then `rsc_defaults`.
 */
export function effectiveResourceParams(
  reading: CibReadContext,
  elements: readonly XmlElement[],
  attributes: NvPairs | null,
): NvPairs {
  const params: NvPairs = new Map();
  const defaults = elementAtPath(reading.configuration, "rsc_defaults");
  for (const element of [...elements, defaults]) {
    mergeNvSets(reading, element, { sets: "instance_attributes" }, params, { attributes });
  }
  return params;
}

export const META_ATTRIBUTES_SET_SELECTOR = { sets: "meta_attributes" };

export const ruleContextForAgent = (agent: AgentClassProviderType | null): NvSetRuleContext =>
  agent === null ? { attributes: null } : { attributes: null, agent };
