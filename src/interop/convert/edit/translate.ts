/**
 * Runs the rules of `hb convert` on a fragment of a CIB, and rejects any setting that they cannot
 * convert.
 */
import { firstChildElementNamed, upgradeLegacyCibSchema, type XmlElement } from "../../cib/mod.ts";
import type { TomlTable } from "../../../config/mod.ts";
import { ConvertedConfigBuilder } from "../draft.ts";
import { CibConversionTracker, redactParamValue } from "../pacemaker/configuration.ts";
import { type StatementConversionDiagnostic, StatementConversionTracker } from "../statement.ts";
import type { NameValuePairUpdates } from "./cib_change.ts";
import { type ClusterTomlEditBuffer, parseTomlRootTable } from "./edited_file.ts";
import { CibChangeError } from "./cib_change_error.ts";
import { rejectInvalidCibValues } from "./strict_values.ts";

export const xmlElement = (
  name: string,
  attributes: XmlElement["attributes"],
  children: readonly XmlElement[] = [],
): XmlElement => ({ name, attributes, children });

/** Builds a set of `nvpair` elements from the values that are not null. */
export const buildNvPairSetElement = (kind: string, values: NameValuePairUpdates): XmlElement =>
  xmlElement(
    kind,
    {},
    [...values].flatMap(([name, value]) =>
      value === null ? [] : xmlElement("nvpair", { name, value })
    ),
  );

/** Returns the names to remove, which are those with a null value. */
export const nvPairNamesToRemove = (values: NameValuePairUpdates): readonly string[] =>
  [...values].flatMap(([name, value]) => value === null ? [name] : []);

/**
 * Converts one CIB element to TOML tables.
 * @param rules the conversion function, which receives a copy of the element.
 * @param refuseNotes if true, a setting that hb would adjust or ignore is an error. By default it
 * only produces a note for the administrator.
 */
export function convertCibFragment(
  file: ClusterTomlEditBuffer,
  section: string,
  element: XmlElement,
  rules: (configuration: CibConversionTracker, element: XmlElement) => void,
  refuseNotes = false,
): TomlTable {
  rejectInvalidCibValues(element);
  const account = new StatementConversionTracker();
  const draft = new ConvertedConfigBuilder(account);
  // Declare an old schema version, so that `upgradeLegacyCibSchema` translates obsolete setting
  // names. `hb convert` does the same for crm scripts.
  const cib = numbered(xmlElement("cib", { "validate-with": "pacemaker-1.2" }, [
    xmlElement("configuration", {}, [xmlElement(section, {}, [element])]),
  ]));
  const configuration = new CibConversionTracker(
    { draft, account },
    firstChildElementNamed(upgradeLegacyCibSchema(cib), "configuration") ?? cib,
    [{ file: "command", cib, textOf: label }],
  );
  for (const copy of configuration.section(section)?.children ?? []) rules(configuration, copy);
  configuration.listNeedless();
  const problems = [
    ...account.remarks.filter(({ outcome }) =>
      refuseNotes || outcome === "left" || outcome === "refused"
    )
      .map(describe),
    ...account.unhandled.map(({ text }) => `hb does not support ${text}`),
  ];
  if (problems.length > 0) throw new CibChangeError([...new Set(problems)].join("; "));
  for (const remark of account.remarks) {
    file.note(`${remark.outcome === "needless" ? "Ignoring " : ""}${describe(remark)}`);
  }
  return parseTomlRootTable(draft.lines.join("\n"));
}

const describe = ({ statement, text }: StatementConversionDiagnostic): string =>
  `${statement.text}: ${text}`;

function label({ name, attributes }: XmlElement, attribute?: string): string {
  const { name: key = "", value = "", id = key } = attributes;
  if (name === "nvpair") return `${key}=${redactParamValue(key, value)}`;
  const owner = `${name} ${name === "op" ? key : id}`.trimEnd();
  return attribute === undefined || attribute === "id" || attribute === "name"
    ? owner
    : `${attribute}=${attributes[attribute]} in ${owner}`;
}

/**
 * Returns a copy of the XML tree in which every element has a unique line number. The converter
 * needs that because it identifies elements by their position. The copy omits the IDs of `nvpair`
 * elements, which the converter does not track.
 */
function numbered(root: XmlElement): XmlElement {
  let line = 0;
  const copy = ({ name, attributes, children }: XmlElement): XmlElement => ({
    name,
    attributes: Object.fromEntries(
      Object.entries(attributes).filter(([key]) => name !== "nvpair" || key !== "id"),
    ),
    at: { line: ++line, column: 1 },
    children: children.map(copy),
  });
  return copy(root);
}
