/** Converts nodes, with their attributes and utilization, to [[node]] tables. */
import { childElementsNamed, type XmlElement } from "../../cib/mod.ts";
import { explainInvalidAttributeName, formatTomlKey } from "../../../config/mod.ts";
import { getOwnProperty } from "../../../base/mod.ts";
import { compareNames, parsesAsBooleanTrue } from "../../../model/mod.ts";
import type { ConvertedTomlTableBuilder } from "../draft.ts";
import type { CibConversionTracker } from "./configuration.ts";
import { convertCibUtilizationToToml } from "./resources.ts";

export interface PacemakerNode {
  readonly id: string;
  readonly name: string;
  readonly element: XmlElement;
  readonly attributes: ReadonlyMap<string, string>;
}

/** Writes the nodes sorted by name, because Pacemaker breaks ties in that order. */
export function convertPacemakerNodes(
  configuration: CibConversionTracker,
): readonly PacemakerNode[] {
  const elements = childElementsNamed(configuration.section("nodes"), "node");
  const nodes = elements.flatMap((element): readonly PacemakerNode[] => {
    const { id = "", uname = id, type } = element.attributes;
    if (type === "remote" || type === "ping") {
      configuration.report("left", element, LEFT[type]);
      return [];
    }
    if (elements.findIndex((one) => isNamed(one, uname)) < elements.indexOf(element)) {
      configuration.report("refused", element, `node ${uname} is already defined`);
      return [];
    }
    const pairs = configuration.pairsIn(element, "instance_attributes");
    const attributes = new Map(pairs.map(({ name, value }) => [name, value]));
    return [{ id, name: uname, element, attributes }];
  });
  const sorted = nodes.toSorted((one, other) => compareNames(one.name, other.name));
  for (const node of sorted) convertNode(configuration, node);
  return sorted;
}

const isNamed = ({ attributes: { id, uname = id } }: XmlElement, name: string): boolean =>
  uname?.toLowerCase() === name.toLowerCase();

const LEFT = {
  remote: "hb does not support remote nodes; install hb on that host and add a [[node]]",
  ping: "add a [[ping]] with this node's address",
} as const;

function convertNode(
  configuration: CibConversionTracker,
  { name, element, attributes }: PacemakerNode,
): void {
  const table = tableOf(configuration, name);
  const nameAttribute = element.attributes["uname"] === undefined ? "id" : "uname";
  configuration.set(table, "name", name, element, nameAttribute);
  if (element.attributes["score"] !== undefined) {
    const text = "hb does not support node scores; add a [[location]] for each resource";
    configuration.reportStatements("left", configuration.of(element, "score"), text);
  }
  if (element.attributes["type"] !== undefined) configuration.carried(element, "type");
  // Recognize a witness in a CIB that hb exported. hb writes it as a standby node with the
  // description "witness".
  const isWitness = element.attributes["description"] === "witness" &&
    parsesAsBooleanTrue(attributes.get("standby"));
  if (isWitness) configuration.set(table, "witness", true, element, "description");
  for (const pair of configuration.pairsIn(element, "instance_attributes")) {
    const state = getOwnProperty(STATES, pair.name);
    const reason = explainInvalidAttributeName(pair.name);
    if (state !== undefined) {
      const isImplied = isWitness && pair.name === "standby";
      if (parsesAsBooleanTrue(pair.value) && !isImplied) {
        configuration.report("left", pair.element, state(name));
      } else configuration.carried(pair.element);
    } else if (reason === null) {
      configuration.set(table, `attributes.${formatTomlKey(pair.name)}`, pair.value, pair.element);
    } else configuration.report("left", pair.element, reason);
  }
  convertCibUtilizationToToml(configuration, table, element);
}

/**
 * Pacemaker's `standby` and `maintenance` node attributes are runtime settings in hb, and are not
 * written to cluster.toml. For each, this table tells the administrator which command to run
 * instead.
 */
const STATES: Readonly<Record<string, (name: string) => string>> = {
  standby: (name: string) => `after starting hb, run: hb standby ${name}`,
  maintenance: (name: string) => `after starting hb, run: hb maintenance on ${name}`,
};

/**
 * Returns the node's [[node]] table in the generated cluster.toml. The table is created unless the
 * conversion of ha.cf has already added it.
 */
function tableOf(
  { task: { draft } }: CibConversionTracker,
  name: string,
): ConvertedTomlTableBuilder {
  const there = draft.tables("[[node]]").find((table) => table.get("name") === name);
  return there ?? draft.table("[[node]]");
}
