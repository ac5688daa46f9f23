/** Converts primitives, groups, clones, templates and tags to the corresponding tables. */
import { parsesAsBooleanTrue } from "../../../model/mod.ts";
import {
  childElementsNamed,
  descendantsOf,
  expandTemplate,
  readCibInteger,
  type XmlElement,
} from "../../cib/mod.ts";
import { explainInvalidCapacityName, formatTomlKey } from "../../../config/mod.ts";
import type { ConvertedTomlTableBuilder } from "../draft.ts";
import { convertResourceParamsToToml, formatCibAgent, writeAgentAndParams } from "./agent.ts";
import type { CibConversionTracker, EffectiveNvPair } from "./configuration.ts";
import { type MetaAttributeOwner, writeMetaAttributesToTomlTable } from "./meta.ts";
import type { CibIdToNameMap, ConvertedCibObjectKind } from "./names.ts";
import { OperationConverter } from "./operations.ts";

export class CibResourceToTomlConverter {
  readonly #all: XmlElement | null;
  /**
   * The names of the templates that have an operation which some resource overrides. All operations
   * of such a template are copied into each resource that uses it.
   */
  readonly #inlinedTemplates = new Set<string>();
  /** Templates that define a monitor. */
  readonly #monitoredTemplates = new Set<string>();
  #isAllMonitored = true;

  constructor(readonly configuration: CibConversionTracker, readonly names: CibIdToNameMap) {
    this.#all = configuration.section("resources");
  }

  convert(): void {
    const resources = this.#all?.children ?? [];
    for (const element of childElementsNamed(this.#all, "template")) this.#template(element);
    for (const element of resources) {
      switch (element.name) {
        case "template":
          break;
        case "primitive":
          this.#primitive(element, []);
          break;
        case "group":
          this.#group(element, []);
          break;
        case "clone":
        case "master":
          this.#clone(element);
          break;
        case "bundle":
          this.#leave(element, BUNDLE);
          break;
        default:
          this.#leave(element, `hb does not support ${element.name}`);
      }
    }
    for (const tag of childElementsNamed(this.configuration.section("tags"), "tag")) this.#tag(tag);
    if (!this.#isAllMonitored) {
      this.configuration.task.draft.table("[defaults]")
        .set(
          "monitor",
          "off",
          "as in Pacemaker, run only explicit monitors; remove this " +
            "line to monitor every resource",
        );
    }
  }

  #leave(element: XmlElement, text: string): null {
    this.configuration.report("left", element, text);
    return null;
  }

  #template(element: XmlElement): void {
    if (isStonithPrimitive(element)) return;
    const { id = "" } = element.attributes;
    if (formatCibAgent(element) === null) return void this.#leave(element, noAgent(element));
    const users = [...descendantsOf(this.#all ?? element)].filter(({ attributes }) =>
      attributes["template"] === id
    );
    const names = operationNames(element);
    const opened = users.some((user) => operationNames(user).some((name) => names.includes(name)));
    if (opened) this.#inlinedTemplates.add(id);
    const table = this.#table("template", element, false);
    const named = this.names.find(id);
    if (users.length === 0 && named !== null) this.names.add(id, { ...named, isUnused: true });
    const params = this.configuration.pairsIn(element, "instance_attributes");
    writeAgentAndParams(this.configuration, table, element, params, false);
    this.#settings(table, element, { kind: "resource", promotable: true });
    if (!opened && this.#operations(table, element, true)) this.#monitoredTemplates.add(id);
  }

  #table(
    kind: ConvertedCibObjectKind,
    element: XmlElement,
    promotable: boolean,
  ): ConvertedTomlTableBuilder {
    const { id = "" } = element.attributes;
    const name = this.names.make(id);
    this.names.add(id, { name, kind, promotable });
    const table = this.configuration.task.draft.table(`[[${kind}]]`);
    this.configuration.set(table, "name", name, element, "id");
    const { description } = element.attributes;
    if (description !== undefined) {
      table.note(description);
      this.configuration.carried(element, "description");
    }
    return table;
  }

  /**
   * Converts a primitive. Returns its name in cluster.toml, or null if it does not become a
   * resource.
   */
  #primitive(original: XmlElement, around: readonly XmlElement[]): string | null {
    const element = expandTemplate(this.configuration.reading, original, this.#all);
    if (element === null) {
      return this.#leave(original, "the template of this resource does not exist");
    }
    if (isStonithPrimitive(element)) return null;
    const unsupported = unsupportedAgentReason(element);
    if (unsupported !== null) return this.#leave(original, unsupported);
    const promotable = around.some((one) => this.#isPromotable(one));
    const table = this.#table("resource", original, promotable);
    const template = this.names.find(original.attributes["template"]);
    const own = this.configuration.pairsIn(original, "instance_attributes");
    const params = withInherited(
      own,
      around.flatMap((one) => this.configuration.pairsIn(one, "instance_attributes")),
    );
    if (template === null) {
      const isPlain = !around.some(isClone) && !usesOcfCheckLevel(element);
      writeAgentAndParams(this.configuration, table, element, params, isPlain);
    } else {
      this.configuration.set(table, "template", template.name, original, "template");
      convertResourceParamsToToml(this.configuration, table, params);
    }
    this.#settings(table, original, { kind: "resource", promotable });
    const isOpened = this.#inlinedTemplates.has(original.attributes["template"] ?? "");
    const isWatched = this.#operations(table, isOpened ? element : original, promotable);
    if (!isWatched && !this.#monitoredTemplates.has(original.attributes["template"] ?? "")) {
      this.#isAllMonitored = false;
    }
    return this.names.find(original.attributes["id"])?.name ?? null;
  }

  #settings(table: ConvertedTomlTableBuilder, element: XmlElement, spec: MetaAttributeOwner): void {
    writeMetaAttributesToTomlTable(
      this.configuration,
      table,
      this.configuration.pairsIn(element, "meta_attributes"),
      spec,
    );
    convertCibUtilizationToToml(this.configuration, table, element);
  }

  #operations(table: ConvertedTomlTableBuilder, element: XmlElement, promotable: boolean): boolean {
    return new OperationConverter(this.configuration, table, promotable)
      .convert(childElementsNamed(element, "operations"));
  }

  #group(element: XmlElement, around: readonly XmlElement[]): string | null {
    const members = childElementsNamed(element, "primitive")
      .flatMap((member) => this.#primitive(member, [element, ...around]) ?? []);
    if (members.length === 0) return this.#leaveEmpty(element);
    const promotable = around.some((one) => this.#isPromotable(one));
    const table = this.#table("group", element, promotable);
    this.configuration.set(table, "members", members, element, "id");
    this.#settings(table, element, { kind: "group", promotable });
    return this.names.find(element.attributes["id"])?.name ?? null;
  }

  #clone(element: XmlElement): void {
    const child = element.children.find(({ name }) => name === "primitive" || name === "group");
    if (child === undefined) return void this.#leave(element, "the clone contains no resource");
    const promotable = this.#isPromotable(element);
    const of = child.name === "group"
      ? this.#group(child, [element])
      : this.#primitive(child, [element]);
    if (of === null) return void this.#leaveEmpty(element);
    const table = this.#table("clone", element, promotable);
    this.configuration.set(table, "of", of, element, "id");
    if (element.name === "master") this.configuration.set(table, "promotable", true, element, "id");
    const pairs = dropInapplicableCloneLimits(
      this.configuration,
      this.configuration.pairsIn(element, "meta_attributes"),
      promotable,
    );
    writeMetaAttributesToTomlTable(this.configuration, table, pairs, { kind: "clone", promotable });
    const clone = this.names.find(element.attributes["id"]);
    // Map the ids of the clone's contents to the clone itself. A constraint that names a cloned
    // resource then applies to its clone.
    for (const { name, attributes: { id = "" } } of [child, ...child.children]) {
      if (clone !== null && (name === "group" || name === "primitive")) this.names.add(id, clone);
    }
  }

  #isPromotable(element: XmlElement): boolean {
    return element.name === "master" ||
      (isClone(element) &&
        this.configuration.pairsIn(element, "meta_attributes")
          .some(({ name, value }) => name === "promotable" && parsesAsBooleanTrue(value)));
  }

  /**
   * Reports that a group or clone is omitted, because none of its members was converted to a
   * resource. It counts as "not needed" if it contains a fence device, and as "not convertible" if
   * it does not.
   */
  #leaveEmpty(element: XmlElement): null {
    const isOfFences = [...descendantsOf(element)].some(isStonithPrimitive);
    if (!isOfFences) {
      return this.#leave(element, "none of the contained resources could be converted");
    }
    for (const one of element.children.filter(({ name }) => name.endsWith("_attributes"))) {
      this.configuration.report("needless", one, "fence devices are not resources in hb");
    }
    return null;
  }

  #tag(element: XmlElement): void {
    const references = childElementsNamed(element, "obj_ref");
    const known = references.flatMap((reference) => {
      const meant = this.names.find(reference.attributes["id"]);
      const isMeant = meant !== null && meant.kind !== "tag" && meant.kind !== "template";
      return isMeant ? [{ reference, name: meant.name }] : [];
    });
    if (known.length === 0) return void this.#leave(element, "hb supports tags only for resources");
    const table = this.#table("tag", element, false);
    const declared = known.flatMap(({ reference }) => this.configuration.of(reference));
    this.configuration.setBy(
      table,
      "members",
      [...new Set(known.map((one) => one.name))],
      declared,
    );
    this.configuration.report("left", element, "hb supports tags only for resources");
  }
}

const BUNDLE = "hb does not support bundles; use a [[clone]] of ocf:heartbeat:podman " +
  "for the container and hb:vip for its address";
const REMOTE = "hb does not support remote nodes; install hb on that host and add a [[node]]";

const noAgent = ({ attributes: { class: standard, type } }: XmlElement): string =>
  `hb does not support the agent class ${standard}; use an ` +
  `ocf, systemd or lsb agent for ${type}`;

/** Returns the reason why hb cannot run this primitive's agent, or null if it can. */
export function unsupportedAgentReason(element: XmlElement): string | null {
  const { type, provider } = element.attributes;
  if (provider === "pacemaker" && type === "remote") return REMOTE;
  return formatCibAgent(element) === null ? noAgent(element) : null;
}

/** True for a primitive of class stonith, which becomes a fence device instead of a resource. */
export const isStonithPrimitive = ({ attributes }: XmlElement): boolean =>
  attributes["class"] === "stonith";

const isClone = ({ name }: XmlElement): boolean => name === "clone" || name === "master";

/**
 * Drops the instance limits that cannot apply to a clone, which Pacemaker silently caps or ignores.
 */
export function dropInapplicableCloneLimits(
  configuration: CibConversionTracker,
  pairs: readonly EffectiveNvPair[],
  promotable: boolean,
): readonly EffectiveNvPair[] {
  const values = new Map(pairs.map(({ name, value }) => [name, value]));
  const unique = parsesAsBooleanTrue(values.get("globally-unique"));
  const cloneMax = readCibInteger(values.get("clone-max")) || Infinity;
  return pairs.filter(({ name, value, element }) => {
    const ofPromoted = /^(promoted|master)-(node-)?max$/.test(name);
    const reason = ofPromoted && !promotable
      ? "the resource is not promotable"
      : /-node-max$/.test(name) && !unique
      ? "an anonymous clone runs at most one instance per node"
      : ofPromoted && (readCibInteger(value) ?? 1) > cloneMax
      ? "the value exceeds the number of clone instances"
      : null;
    if (reason !== null) configuration.report("needless", element, reason);
    return reason === null;
  });
}

const operationNames = (element: XmlElement): readonly string[] =>
  childElementsNamed(element, "operations").flatMap(({ children }) =>
    children.flatMap(({ attributes }) => attributes["name"] ?? [])
  );

export const usesOcfCheckLevel = (element: XmlElement): boolean =>
  [...descendantsOf(element)].some(({ attributes }) => attributes["name"] === "OCF_CHECK_LEVEL");

function withInherited(
  own: readonly EffectiveNvPair[],
  inherited: readonly EffectiveNvPair[],
): readonly EffectiveNvPair[] {
  const all = new Map([...inherited.toReversed(), ...own].map((pair) => [pair.name, pair]));
  return [...own, ...inherited.filter((pair) => all.get(pair.name) === pair)];
}

/** Converts the utilization of a node or resource. */
export function convertCibUtilizationToToml(
  configuration: CibConversionTracker,
  table: ConvertedTomlTableBuilder,
  element: XmlElement,
): void {
  for (const { name, value, element: pair } of configuration.pairsIn(element, "utilization")) {
    const amount = Number.parseInt(value, 10);
    const reason = amount >= 0
      ? explainInvalidCapacityName(name)
      : "the value must be a non-negative integer";
    if (reason === null) {
      configuration.set(table, `utilization.${formatTomlKey(name)}`, amount, pair);
    } else configuration.report("left", pair, reason);
  }
}
