/**
 * Implements crm_diff, and reads its patches for `cibadmin --patch`.
 *
 * Pacemaker detects an outdated patch by the CIB's version number, but hb has no such number. So a
 * patch that deletes a constraint includes a copy of that constraint. hb applies the patch only if
 * the current constraint still matches the copy.
 */
import { childrenOf, type Element } from "../../../base/xml/mod.ts";
import { type OptionSpellings, optionValue, toolWithOptions } from "../options.ts";
import { failTool, failUnsupported, type ToolCall, ToolExitStatus } from "../tool.ts";
import { element, printXml } from "../xml.ts";
import {
  constraintsSectionOf,
  elementIdOf,
  replaceCibConstraints,
  withParsedXml,
} from "./cib_file.ts";

const SPELLINGS: OptionSpellings = { "old=": "o original", "new=": "n new", verbose: "V verbose" };
const SECTION = "/cib/configuration/constraints";
const DIFFERENT = 1;

export const crmDiff = toolWithOptions(SPELLINGS, (options, call) => {
  const [from, to] = [optionValue(options, "old"), optionValue(options, "new")];
  if (from === undefined || to === undefined) {
    return failTool(call, ToolExitStatus.usage, "Specify --original FILE and --new FILE");
  }
  return withParsedXml(
    { file: from },
    call,
    (before) => withParsedXml({ file: to }, call, (after) => printPatch(before, after, call)),
  );
});

const textOf = (xml: Element): string => printXml(xml).join();

function constraintsOnlyIn(cib: Element, other: Element): readonly Element[] {
  const common = new Set(constraintsSectionOf(other)?.children.map(textOf));
  return constraintsSectionOf(cib)?.children.filter((one) => !common.has(textOf(one))) ?? [];
}

function printPatch(before: Element, after: Element, call: ToolCall): number {
  if (textOf(replaceCibConstraints(before, [])) !== textOf(replaceCibConstraints(after, []))) {
    return failUnsupported(call, "differences outside <constraints>", "hb check --against");
  }
  const changes = [
    ...constraintsOnlyIn(before, after).map((one) => {
      const path = `${SECTION}/${one.name}[@id='${elementIdOf(one)}']`;
      return element("change", { operation: "delete", path }, [one]);
    }),
    ...constraintsOnlyIn(after, before).map((one) =>
      element("change", { operation: "create", path: SECTION }, [one])
    ),
  ];
  if (changes.length === 0) return ToolExitStatus.ok;
  call.print(printXml(element("diff", { format: 2 }, changes)));
  return DIFFERENT;
}

export interface ConstraintPatch {
  /** The constraint before the patch. Null if the patch creates the constraint. */
  readonly before: Element | null;
  readonly after: Element;
}

/**
 * Extracts the old and new constraint from a crm_diff patch. Returns null unless the patch creates
 * or replaces exactly one constraint.
 */
export function readConstraintPatch(diff: Element): ConstraintPatch | null {
  const changes = childrenOf(diff, "change");
  const contents = changes.flatMap(({ attributes: { path }, children }) =>
    path?.startsWith(SECTION) && children.length === 1 ? children : []
  );
  const [after, before = null] = contents.toReversed();
  const operations = changes.map(({ attributes }) => attributes["operation"]).join();
  if (diff.name !== "diff" || after === undefined) return null;
  if (before === null) return operations === "create" ? { before, after } : null;
  return operations === "delete,create" && elementIdOf(before) === elementIdOf(after)
    ? { before, after }
    : null;
}
