/** Reads primitives, groups and clones, expanding templates and resolving defaults. */
import { type ResourceMetaAttributes, supportsUniqueClones } from "../../model/mod.ts";
import type {
  AgentClassProviderType,
  SchedulerCloneInput,
  SchedulerClusterProperties,
  SchedulerGroupInput,
  SchedulerPrimitiveInput,
  SchedulerResourceInput,
} from "../../engine/scheduler/mod.ts";
import { descendantsOf, elementAtPath, type XmlElement } from "./element.ts";
import { readResourceMeta } from "./meta.ts";
import { readUtilization } from "./node.ts";
import { mergeNvSets, type NvPairs } from "./nvpairs.ts";
import {
  effectiveOperationSettings,
  extractOnFailOption,
  findCibOperations,
  operationsWithOnFailBlock,
  toSchedulerOperationOptions,
} from "./operation.ts";
import {
  type CibClone,
  type CibPrimitive,
  effectiveResourceParams,
  META_ATTRIBUTES_SET_SELECTOR,
  readAgentClassProviderType,
  ruleContextForAgent,
} from "./primitive.ts";
import type { CibReadContext } from "./reading.ts";
import { expandTemplate } from "./template.ts";

export interface CibResources {
  readonly inputs: readonly SchedulerResourceInput[];
  /** All primitives by id, including those in groups and clones. */
  readonly primitives: ReadonlyMap<string, CibPrimitive>;
  /** The ids of the resources that use each template, by template id. */
  readonly derived: ReadonlyMap<string, readonly string[]>;
  /** Returns the default meta attributes for an agent, which orphaned resources need. */
  readonly defaultsOf: (agent: AgentClassProviderType) => ResourceMetaAttributes;
}

export function readCibResources(
  reading: CibReadContext,
  options: SchedulerClusterProperties,
): CibResources {
  const reader = new ResourceReader(reading, options);
  return {
    inputs: reader.readAll(),
    primitives: reader.primitives,
    derived: reader.derived,
    defaultsOf: (agent) => reader.metaDefaults(agent),
  };
}

interface Ancestry {
  readonly parents: readonly XmlElement[];
  readonly clone: CibClone | null;
}

const TOP_LEVEL: Ancestry = { parents: [], clone: null };

class ResourceReader {
  readonly primitives = new Map<string, CibPrimitive>();
  readonly derived = new Map<string, string[]>();
  readonly #resources: XmlElement | null;
  readonly #defaults: XmlElement | null;

  constructor(readonly reading: CibReadContext, readonly options: SchedulerClusterProperties) {
    this.#resources = elementAtPath(reading.configuration, "resources");
    this.#defaults = elementAtPath(reading.configuration, "rsc_defaults");
  }

  readAll(): readonly SchedulerResourceInput[] {
    return (this.#resources?.children ?? []).flatMap(
      (element): readonly SchedulerResourceInput[] => {
        if (element.name === "template") {
          const { id } = element.attributes;
          if (id !== undefined && !this.derived.has(id)) this.derived.set(id, []);
          return [];
        }
        const input = this.#readResource(element);
        return input === null ? [] : [input];
      },
    );
  }

  #readResource(element: XmlElement): SchedulerResourceInput | null {
    if (element.attributes["id"] === undefined) {
      this.reading.warn(element, "has no id and is ignored");
      return null;
    }
    switch (element.name) {
      case "primitive":
        return this.#readPrimitive(element, TOP_LEVEL);
      case "group":
        return this.#readGroup(element, TOP_LEVEL);
      case "clone":
      case "master":
        return this.#readClone(element);
      case "bundle":
        this.reading.refuse(element, "is a bundle, which hb does not support");
        return null;
      default:
        this.reading.warn(element, "is an unknown type of resource and is ignored");
        return null;
    }
  }

  #readClone(element: XmlElement): SchedulerCloneInput | null {
    const legacy = element.name === "master";
    const own = this.#resolvedMeta(element, NO_AGENT, []);
    const defaults = this.metaDefaults(NO_AGENT);
    const effective: ResourceMetaAttributes = { ...defaults, ...own };
    const clone: CibClone = {
      id: idOf(element),
      promotable: legacy || (effective.promotable ?? false),
      unique: (effective.globallyUnique ?? false) && this.#canBeUnique(element),
      max: effective.cloneMax ?? null,
    };
    const inside: Ancestry = { parents: [element], clone };
    const found = element.children.find(({ name }) => name === "primitive" || name === "group");
    const child = found === undefined
      ? null
      : found.name === "primitive"
      ? this.#readPrimitive(found, inside)
      : this.#readGroup(found, inside);
    if (child === null) {
      this.reading.warn(element, "has nothing to clone and is ignored");
      return null;
    }
    const meta = legacy ? { ...own, promotable: true } : own;
    return { kind: "clone", id: clone.id, meta, defaults, child };
  }

  /**
   * A clone can be globally unique only if all its agents are OCF or fence agents, which receive
   * the instance number.
   */
  #canBeUnique(clone: XmlElement): boolean {
    return [...descendantsOf(clone)].filter(({ name }) => name === "primitive").every((one) => {
      const standard = expandTemplate(this.reading, one, this.#resources)?.attributes["class"] ??
        "";
      return supportsUniqueClones(standard.toLowerCase());
    });
  }

  #readGroup(element: XmlElement, { parents, clone }: Ancestry): SchedulerGroupInput | null {
    const inside: Ancestry = { parents: [element, ...parents], clone };
    const members = element.children.flatMap((child) =>
      child.name === "primitive" ? this.#readPrimitive(child, inside) ?? [] : []
    );
    if (members.length === 0) {
      this.reading.warn(element, "is a group without members and is ignored");
      return null;
    }
    return {
      kind: "group",
      id: idOf(element),
      meta: this.#resolvedMeta(element, NO_AGENT, parents),
      defaults: this.metaDefaults(NO_AGENT),
      members,
    };
  }

  #readPrimitive(
    original: XmlElement,
    { parents, clone }: Ancestry,
  ): SchedulerPrimitiveInput | null {
    const { reading } = this;
    const element = expandTemplate(reading, original, this.#resources);
    if (element === null) return null;
    const id = idOf(element);
    const agent = readAgentClassProviderType(element);
    if (agent.type === "remote" && agent.provider === "pacemaker") {
      reading.refuse(element, "defines a remote node, which hb does not support");
    }
    this.#noteDerived(original, id);
    const operations = findCibOperations(reading, element);
    const meta = this.#pairsOf(element, agent, parents);
    if (meta.has("remote-node")) {
      reading.refuse(element, "defines a guest node, which hb does not support");
    }
    if (clone?.promotable && agent.class.toLowerCase() !== "ocf") {
      reading.refuse(
        element,
        `cannot be in the promotable clone ${clone.id}: ` +
          `${agent.class} agents do not support promotion`,
      );
    }
    const input: SchedulerPrimitiveInput = {
      kind: "primitive",
      id,
      agent,
      meta: this.#resolvedMeta(element, agent, parents),
      defaults: this.metaDefaults(agent),
      operations: operations.map((one) => toSchedulerOperationOptions(reading, agent, one)),
      operationDefaults: (name, interval) =>
        extractOnFailOption(effectiveOperationSettings(reading, agent, null, name, interval)),
      utilization: readUtilization(
        mergeNvSets(reading, element, { sets: "utilization" }, new Map()),
      ),
      params: effectiveResourceParams(reading, [element, ...parents], null),
      ...containerOf(id, meta, clone),
      ...(meta.has("target-role") ? { targetRoleText: meta.get("target-role") as string } : {}),
    };
    const blocking = operationsWithOnFailBlock(element);
    const read = { element, input, operations, blocking, parents, clone, meta, orphan: false };
    this.primitives.set(id, read);
    return input;
  }

  #noteDerived(original: XmlElement, id: string): void {
    const template = original.attributes["template"];
    if (template === undefined) return;
    const ids = this.derived.get(template) ?? [];
    this.derived.set(template, [...ids, id]);
  }

  metaDefaults(agent: AgentClassProviderType): ResourceMetaAttributes {
    const pairs = mergeNvSets(
      this.reading,
      this.#defaults,
      META_ATTRIBUTES_SET_SELECTOR,
      new Map(),
      ruleContextForAgent(agent),
    );
    return readResourceMeta(pairs, this.options.nodeHealth);
  }

  /**
   * Returns a resource's meta attributes. A member of a group or clone also inherits its parents'
   * values and the `rsc_defaults`. The defaults are evaluated for the member's own agent, so that
   * `rsc_expression` rules apply to each member separately.
   */
  #resolvedMeta(
    element: XmlElement,
    agent: AgentClassProviderType,
    parents: readonly XmlElement[],
  ): ResourceMetaAttributes {
    const pairs = parents.length === 0
      ? this.#explicitPairs(element, agent, [])
      : this.#pairsOf(element, agent, parents);
    return readResourceMeta(pairs, this.options.nodeHealth);
  }

  #pairsOf(
    element: XmlElement,
    agent: AgentClassProviderType,
    parents: readonly XmlElement[],
  ): NvPairs {
    const pairs = this.#explicitPairs(element, agent, parents);
    return mergeNvSets(
      this.reading,
      this.#defaults,
      META_ATTRIBUTES_SET_SELECTOR,
      pairs,
      ruleContextForAgent(agent),
    );
  }

  #explicitPairs(
    element: XmlElement,
    agent: AgentClassProviderType,
    parents: readonly XmlElement[],
  ): NvPairs {
    const pairs: NvPairs = new Map();
    for (const one of [element, ...parents]) {
      mergeNvSets(
        this.reading,
        one,
        META_ATTRIBUTES_SET_SELECTOR,
        pairs,
        ruleContextForAgent(agent),
      );
    }
    return pairs;
  }
}

/**
 * Reads the `container` meta attribute, meant for Nagios plugins that monitor a virtual machine.
 * Cloned resources ignore it.
 */
function containerOf(
  id: string,
  meta: NvPairs,
  clone: CibClone | null,
): Pick<SchedulerPrimitiveInput, "container"> {
  const container = meta.get("container");
  return container === undefined || container === id || clone !== null ? {} : { container };
}

/**
 * Groups and clones have no agent, so an `rsc_expression` matches them only if it has no criteria.
 */
const NO_AGENT: AgentClassProviderType = { class: "", provider: null, type: "" };

const idOf = ({ attributes }: XmlElement): string => attributes["id"] ?? "";
