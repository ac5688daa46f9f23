/**
 * Runs the rules of `hb convert` on a fragment of a CIB, and rejects any setting that they cannot
 * convert.
 */
import { childOf, type Element, upgrade } from "../../cib/mod.ts";
import type { TomlTable } from "../../../config/mod.ts";
import { Draft } from "../draft.ts";
import { Configuration, safeText } from "../pacemaker/configuration.ts";
import { Account, type Remark } from "../statement.ts";
import type { Assignments } from "./cib_change.ts";
import { type EditedFile, valuesOf } from "./edited_file.ts";
import { Refusal } from "./refusal.ts";
import { checkValues } from "./strict_values.ts";

export const xml = (
  name: string,
  attributes: Element["attributes"],
  children: readonly Element[] = [],
): Element => ({ name, attributes, children });

/** Builds a set of `nvpair` elements from the values that are not null. */
export const attributeSet = (kind: string, values: Assignments): Element =>
  xml(
    kind,
    {},
    [...values].flatMap(([name, value]) => value === null ? [] : xml("nvpair", { name, value })),
  );

/** Returns the names to remove, which are those with a null value. */
export const removedIn = (values: Assignments): readonly string[] =>
  [...values].flatMap(([name, value]) => value === null ? [name] : []);

/**
 * Returns the tables that `rules` writes. Settings that hb adjusts or does not need become notes,
 * unless `refuseNotes` is set. `rules` receives the converter's copy of `element`.
 */
export function translate(
  file: EditedFile,
  section: string,
  element: Element,
  rules: (configuration: Configuration, element: Element) => void,
  refuseNotes = false,
): TomlTable {
  checkValues(element);
  const account = new Account();
  const draft = new Draft(account);
  // Declaring an old schema version makes `upgradeCib` translate legacy names, as `hb convert` does
  // for crm scripts.
  const cib = numbered(xml("cib", { "validate-with": "pacemaker-1.2" }, [
    xml("configuration", {}, [xml(section, {}, [element])]),
  ]));
  const configuration = new Configuration(
    { draft, account },
    childOf(upgrade(cib), "configuration") ?? cib,
    [{ file: "command", cib, textOf: label }],
  );
  for (const copy of configuration.section(section)?.children ?? []) rules(configuration, copy);
  configuration.listNeedless();
  const problems = [
    ...account.remarks.filter(({ fate }) => refuseNotes || fate === "left" || fate === "refused")
      .map(describe),
    ...account.forgotten.map(({ text }) => `hb does not support ${text}`),
  ];
  if (problems.length > 0) throw new Refusal([...new Set(problems)].join("; "));
  for (const remark of account.remarks) {
    file.note(`${remark.fate === "needless" ? "Ignoring " : ""}${describe(remark)}`);
  }
  return valuesOf(draft.lines.join("\n"));
}

const describe = ({ statement, text }: Remark): string => `${statement.text}: ${text}`;

function label({ name, attributes }: Element, attribute?: string): string {
  const { name: key = "", value = "", id = key } = attributes;
  if (name === "nvpair") return `${key}=${safeText(key, value)}`;
  const owner = `${name} ${name === "op" ? key : id}`.trimEnd();
  return attribute === undefined || attribute === "id" || attribute === "name"
    ? owner
    : `${attribute}=${attributes[attribute]} in ${owner}`;
}

/**
 * Gives each element a unique line number, because the converter identifies elements by position.
 * Drops the ids of `nvpair` elements, which the converter does not track.
 */
function numbered(root: Element): Element {
  let line = 0;
  const copy = ({ name, attributes, children }: Element): Element => ({
    name,
    attributes: Object.fromEntries(
      Object.entries(attributes).filter(([key]) => name !== "nvpair" || key !== "id"),
    ),
    at: { line: ++line, column: 1 },
    children: children.map(copy),
  });
  return copy(root);
}
