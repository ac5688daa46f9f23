/**
 * crm_diff, and the patches that it passes to `cibadmin --patch`.
 *
 * Pacemaker detects an outdated patch by the CIB's version. hb has no such version, so a deletion
 * contains the old constraint, and the patch applies only if that constraint is unchanged.
 */
import { childrenOf, type Element } from "../../../base/xml/mod.ts";
import { type Spellings, valueOf, withOptions } from "../options.ts";
import { type Call, Exit, fail, lacks } from "../tool.ts";
import { element, printXml } from "../xml.ts";
import { constraintsOf, idOf, withConstraints, withXml } from "./cib_file.ts";

const SPELLINGS: Spellings = { "old=": "o original", "new=": "n new", verbose: "V verbose" };
const SECTION = "/cib/configuration/constraints";
const DIFFERENT = 1;

export const crmDiff = withOptions(SPELLINGS, (options, call) => {
  const [from, to] = [valueOf(options, "old"), valueOf(options, "new")];
  if (from === undefined || to === undefined) {
    return fail(call, Exit.usage, "Specify --original FILE and --new FILE");
  }
  return withXml(
    { file: from },
    call,
    (before) => withXml({ file: to }, call, (after) => printPatch(before, after, call)),
  );
});

const textOf = (xml: Element): string => printXml(xml).join();

function constraintsOnlyIn(cib: Element, other: Element): readonly Element[] {
  const common = new Set(constraintsOf(other)?.children.map(textOf));
  return constraintsOf(cib)?.children.filter((one) => !common.has(textOf(one))) ?? [];
}

function printPatch(before: Element, after: Element, call: Call): number {
  if (textOf(withConstraints(before, [])) !== textOf(withConstraints(after, []))) {
    return lacks(call, "differences outside <constraints>", "hb check --against");
  }
  const changes = [
    ...constraintsOnlyIn(before, after).map((one) => {
      const path = `${SECTION}/${one.name}[@id='${idOf(one)}']`;
      return element("change", { operation: "delete", path }, [one]);
    }),
    ...constraintsOnlyIn(after, before).map((one) =>
      element("change", { operation: "create", path: SECTION }, [one])
    ),
  ];
  if (changes.length === 0) return Exit.ok;
  call.print(printXml(element("diff", { format: 2 }, changes)));
  return DIFFERENT;
}

export interface Patch {
  /** Null if the patch creates the constraint. */
  readonly before: Element | null;
  readonly after: Element;
}

/** Returns null unless the patch creates or replaces exactly one constraint. */
export function readPatch(diff: Element): Patch | null {
  const changes = childrenOf(diff, "change");
  const contents = changes.flatMap(({ attributes: { path }, children }) =>
    path?.startsWith(SECTION) && children.length === 1 ? children : []
  );
  const [after, before = null] = contents.toReversed();
  const operations = changes.map(({ attributes }) => attributes["operation"]).join();
  if (diff.name !== "diff" || after === undefined) return null;
  if (before === null) return operations === "create" ? { before, after } : null;
  return operations === "delete,create" && idOf(before) === idOf(after) ? { before, after } : null;
}
