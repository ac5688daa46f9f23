/**
 * Implements crm_diff, and reads its patches for `cibadmin --patch`.
 *
 * Pacemaker detects an outdated patch by the CIB's version number, but hb has no such number. So a
 * patch that deletes a constraint includes a copy of that constraint. hb applies the patch only if
 * the current constraint still matches the copy.
 */
import { childElementsNamed, type XmlElement } from "../../../base/xml/mod.ts";
import {
  defineOptionParsingTool,
  lastValueOfToolOption,
  type ToolOptionAliases,
} from "../options.ts";
import {
  failWithUnsupportedFeature,
  type ImitatedToolInvocation,
  printErrorAndReturnExitStatus,
  ToolExitStatus,
} from "../tool.ts";
import { buildXmlElement, printXml } from "../xml.ts";
import {
  constraintsSectionOf,
  elementIdOf,
  replaceCibConstraints,
  withParsedXml,
} from "./cib_file.ts";

const SPELLINGS: ToolOptionAliases = {
  "old=": "o original",
  "new=": "n new",
  verbose: "V verbose",
};
const SECTION = "/cib/configuration/constraints";
const DIFFERENT = 1;

export const crmDiffTool = defineOptionParsingTool(SPELLINGS, (options, call) => {
  const [from, to] = [lastValueOfToolOption(options, "old"), lastValueOfToolOption(options, "new")];
  if (from === undefined || to === undefined) {
    return printErrorAndReturnExitStatus(
      call,
      ToolExitStatus.usage,
      "Specify --original FILE and --new FILE",
    );
  }
  return withParsedXml(
    { file: from },
    call,
    (before) => withParsedXml({ file: to }, call, (after) => printPatch(before, after, call)),
  );
});

const textOf = (xml: XmlElement): string => printXml(xml).join();

function constraintsOnlyIn(cib: XmlElement, other: XmlElement): readonly XmlElement[] {
  const common = new Set(constraintsSectionOf(other)?.children.map(textOf));
  return constraintsSectionOf(cib)?.children.filter((one) => !common.has(textOf(one))) ?? [];
}

function printPatch(before: XmlElement, after: XmlElement, call: ImitatedToolInvocation): number {
  if (textOf(replaceCibConstraints(before, [])) !== textOf(replaceCibConstraints(after, []))) {
    return failWithUnsupportedFeature(
      call,
      "differences outside <constraints>",
      "hb check --against",
    );
  }
  const changes = [
    ...constraintsOnlyIn(before, after).map((one) => {
      const path = `${SECTION}/${one.name}[@id='${elementIdOf(one)}']`;
      return buildXmlElement("change", { operation: "delete", path }, [one]);
    }),
    ...constraintsOnlyIn(after, before).map((one) =>
      buildXmlElement("change", { operation: "create", path: SECTION }, [one])
    ),
  ];
  if (changes.length === 0) return ToolExitStatus.ok;
  call.print(printXml(buildXmlElement("diff", { format: 2 }, changes)));
  return DIFFERENT;
}

export interface ConstraintXmlBeforeAndAfter {
  /** The constraint before the patch. Null if the patch creates the constraint. */
  readonly before: XmlElement | null;
  readonly after: XmlElement;
}

/**
 * Extracts the old and new constraint from a crm_diff patch. Returns null unless the patch creates
 * or replaces exactly one constraint.
 */
export function readConstraintPatch(diff: XmlElement): ConstraintXmlBeforeAndAfter | null {
  const changes = childElementsNamed(diff, "change");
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
