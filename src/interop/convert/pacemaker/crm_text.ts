/** Builds a CIB from the output of `crm configure show` or from typed crm commands. */
import type { XmlElement } from "../../cib/mod.ts";
import { getOwnProperty } from "../../../base/mod.ts";
import type { ConfigConversionContext, ConverterInputFile } from "../task.ts";
import { CRM_CHILD_PLACEHOLDER_TAG, parseCrmCommand } from "./crm_commands.ts";
import { redactParamValue } from "./configuration.ts";
import {
  type CrmCommand,
  crmCommandOffsetIn,
  CrmSyntaxError,
  splitCrmCommands,
} from "./crm_tokens.ts";

/**
 * Matches the start of a crm command, such as `primitive`. No line in the other input formats
 * starts this way, so a match identifies a crm script.
 */
const CRM_COMMAND =
  /^(?:primitive|rsc_defaults|op_defaults|property|rsc_template|location|colocation|fencing_topology|clone|ms)\s+\S/;

/** True if the file contains crm commands. */
export const containsCrmShellCommands = ({ text }: ConverterInputFile): boolean =>
  text.split("\n").some((line) => CRM_COMMAND.test(line.slice(crmCommandOffsetIn(line))));

export function parseCrmShellCommandsToCib(
  { account }: ConfigConversionContext,
  { name: file, text }: ConverterInputFile,
): XmlElement {
  const elements = splitCrmCommands(text).flatMap((command) => {
    const [read, problem] = attempt(command);
    if (read !== null) return read;
    const [first] = command.words;
    const statement = {
      file,
      ...first?.at ?? { line: 1, column: 1 },
      text: command.words.slice(0, 3).map((word) => word.text).join(" "),
    };
    account.enter(statement);
    if (SESSION.has(first?.text ?? "")) {
      account.needless(statement, "this command does not change the configuration");
    } else account.refused(statement, problem);
    return [];
  });
  return cibOf(elements);
}

/** The maximum length of a line of crm input that is quoted in a comment or message. */
const MAX_QUOTE_LENGTH = 120;
/** Of a longer text, only the first word is quoted, because redacting it for each word is slow. */
const MAX_REDACTED_LENGTH = 4096;

/**
 * Returns a function that gives the crm source text of a CIB element. The text is `name=value` for
 * an `nvpair`. For any other element, it runs from the element's position to the end of the line.
 */
export function createCrmSourceExcerpter(
  { text }: ConverterInputFile,
): (element: XmlElement) => string {
  const lines = text.split(/\r?\n/);
  return ({ name, attributes, at }) => {
    const { name: key = "", value } = attributes;
    if (name === "nvpair" && value !== undefined) return `${key}=${redactParamValue(key, value)}`;
    const line = lines[(at?.line ?? 1) - 1] ?? "";
    const source = line.slice((at?.column ?? 1) - 1);
    if (source.length > MAX_REDACTED_LENGTH) return `${/^[\w.-]*/.exec(source)?.[0]}…`;
    const rest = redactParamValue("", source.replace(/\s*\\$/, ""));
    return rest.length > MAX_QUOTE_LENGTH ? `${rest.slice(0, MAX_QUOTE_LENGTH)}…` : rest;
  };
}

/** Interactive commands that do not change the configuration. */
const SESSION = new Set(["commit", "verify", "show", "quit", "exit", "bye", "end", "up", "crm"]);

function attempt(command: CrmCommand): readonly [readonly XmlElement[] | null, string] {
  try {
    const read = parseCrmCommand(command);
    return [read, `unknown crm configure command: ${command.words[0]?.text}`];
  } catch (fault) {
    if (fault instanceof CrmSyntaxError) return [null, fault.message];
    throw fault;
  }
}

/**
 * Maps an element's name to its CIB section. For elements that are not listed here, `sectionOf`
 * derives the section from the name.
 */
const SECTIONS: Readonly<Record<string, string>> = {
  node: "nodes",
  cluster_property_set: "crm_config",
  "fencing-level": "fencing-topology",
  tag: "tags",
  alert: "alerts",
  user: "acls",
  role: "acls",
};

function sectionOf({ name }: XmlElement): string {
  if (name.startsWith("acl_")) return "acls";
  return getOwnProperty(SECTIONS, name) ?? (name.startsWith("rsc_") ? "constraints" : "resources");
}

function cibOf(elements: readonly XmlElement[]): XmlElement {
  const isSection = ({ name }: XmlElement) => ["rsc_defaults", "op_defaults"].includes(name);
  const others = elements.filter((one) => !isSection(one));
  const sections = [...Map.groupBy(others, sectionOf)].map(([name, children]) => ({
    name,
    attributes: {},
    children: name === "resources" ? assembled(children) : children,
  }));
  const children = [...elements.filter(isSection), ...sections];
  return {
    name: "cib",
    // crm accepts setting names from all CIB schema versions. Declare an old version, so that hb
    // later translates the old names to the current ones.
    attributes: { "validate-with": "pacemaker-1.2" },
    children: [{ name: "configuration", attributes: {}, children }],
  };
}

/**
 * Nests members in their groups, clones and bundles, and attaches `monitor` commands to their
 * resources.
 */
function assembled(elements: readonly XmlElement[]): readonly XmlElement[] {
  const byId = new Map(elements.map((element) => [element.attributes["id"], element]));
  const parents = new Map<XmlElement, XmlElement>();
  for (const parent of elements) {
    for (const { name, attributes } of parent.children) {
      const meant = name === CRM_CHILD_PLACEHOLDER_TAG ? byId.get(attributes["id"]) : undefined;
      if (meant !== undefined && canHold(parent, meant) && !parents.has(meant)) {
        parents.set(meant, parent);
      }
    }
  }
  const monitors = elements.filter(({ name }) => name === "monitor");
  const whole = (element: XmlElement): XmlElement => ({
    ...element,
    children: [
      ...element.children.map((child) => {
        const meant = child.name === CRM_CHILD_PLACEHOLDER_TAG
          ? byId.get(child.attributes["id"])
          : undefined;
        return meant !== undefined && parents.get(meant) === element ? whole(meant) : child;
      }),
      ...monitors.filter(({ attributes: { rsc } }) => rsc === element.attributes["id"])
        .map((monitor) => ({ ...monitor, name: "operations", attributes: {} })),
    ],
  });
  return elements.filter((one) =>
    !parents.has(one) && !(one.name === "monitor" && byId.has(one.attributes["rsc"]))
  ).map(whole);
}

function canHold({ name }: XmlElement, member: XmlElement): boolean {
  const isLone = member.name === "primitive";
  return name === "group" || name === "bundle" ? isLone : isLone || member.name === "group";
}
