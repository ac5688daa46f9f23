/** cibadmin: configuration and status in the form of Pacemaker's CIB. */
import { withAllDefaults } from "../../config/mod.ts";
import type { XmlElement } from "../../base/xml/mod.ts";
import type { StatusDocument } from "../../views/status/mod.ts";
import { nodeStateElement, transientAttributeElements } from "./cib_writer/node_state.ts";
import { warnOfCibOmissions } from "./cib_writer/omissions.ts";
import { findResourceElement } from "./cib_writer/resources.ts";
import { buildCibFromConfig, cibSectionOf } from "./cib_writer/write_cib.ts";
import {
  hasToolOption,
  lastGivenOptionAmong,
  lastValueOfToolOption,
  type Options,
  parseToolOptions,
  type ToolOptionAliases,
} from "./options.ts";
import { retryUntilTimeout } from "./retry.ts";
import { isCalledByAgentOrDrbdHandler, redactConfigUnlessSecretsWanted } from "./shown_config.ts";
import {
  failWithNoSuchObject,
  failWithUnsupportedFeature,
  type ImitatedToolInvocation,
  type ImitatedToolOutcome,
  printErrorAndReturnExitStatus,
  ToolExitStatus,
  withActiveConfig,
  withClusterStatus,
} from "./tool.ts";
import { buildXmlElement, printXml } from "./xml.ts";

const SPELLINGS: ToolOptionAliases = {
  query: "Q query",
  create: "C create",
  modify: "M modify",
  replace: "R replace",
  delete: "D delete",
  patch: "P patch",
  "may create": "c allow-create",
  "text=": "X xml-text",
  "file=": "x xml-file",
  pipe: "p xml-pipe",
  "timeout=": "t timeout",
  "xpath=": "A xpath",
  "section=": "o scope obj_type",
  upgrade: "u upgrade",
  force: "f force",
  local: "l local",
  sync: "s sync-call",
  verbose: "V verbose",
  secrets: "show-secrets",
};

const COMMANDS = ["query", "create", "modify", "replace", "delete", "patch"] as const;
const UNSAFE = 107;

export async function runCibadmin(call: ImitatedToolInvocation): Promise<ImitatedToolOutcome> {
  const read = parseToolOptions(call.args, SPELLINGS);
  if (!read.ok) {
    const why =
      `hb supports only queries and bans; use cluster.toml for other changes (${read.problem})`;
    return printErrorAndReturnExitStatus(call, ToolExitStatus.unimplemented, why);
  }
  const options = read.value;
  if (hasToolOption(options, "upgrade")) return upgrade(call, hasToolOption(options, "force"));
  const command = lastGivenOptionAmong(options, COMMANDS);
  if (command === undefined) {
    return failWithUnsupportedFeature(call, "this cibadmin command", "cibadmin --query");
  }
  if (command !== "query") {
    return await (await import("./cib_changes/change_cib.ts")).changeCibLocationConstraint(
      command,
      options,
      call,
    );
  }
  if (hasToolOption(options, "local") || !hasToolOption(options, "timeout")) {
    return await query(options, call);
  }
  // With --timeout, retry until a DC exists. DRBD's handlers use such a query to wait for the DC
  // election.
  return await retryUntilTimeout(options, call, async () => {
    const status = await call.status();
    return status.ok && status.value.snapshot.coordinator === null
      ? "there is no DC; add --local to query this node"
      : await query(options, { ...call, status: () => Promise.resolve(status) });
  });
}

async function query(options: Options, call: ImitatedToolInvocation): Promise<ImitatedToolOutcome> {
  const section = lastValueOfToolOption(options, "section") ?? "all";
  const path = lastValueOfToolOption(options, "xpath") ?? null;
  const file = call.environment("CIB_file");
  if (file && path === null) {
    const { withParsedXml } = await import("./cib_changes/cib_file.ts");
    return await withParsedXml({ file }, call, (saved) => printSection(saved, section, call));
  }
  const attributeQuery = path === null ? null : readPath(path);
  if (attributeQuery !== null) {
    return await withClusterStatus(
      call,
      (document) => printMatches(find(attributeQuery, document), call),
    );
  }
  return await withActiveConfig(call, async (active, text) => {
    const config = await redactConfigUnlessSecretsWanted(
      call,
      active,
      hasToolOption(options, "secrets"),
    );
    const tag = /^\/\/([\w-]+)$/.exec(path ?? "")?.[1];
    if (path === null || tag !== undefined) {
      if (section !== "status") warnOfCibOmissions(config, call);
      return withClusterStatus(call, ({ snapshot }) => {
        const cib = buildCibFromConfig(
          withAllDefaults(config, text),
          snapshot,
          isCalledByAgentOrDrbdHandler(call),
        );
        return tag === undefined
          ? printSection(cib, section, call)
          : printMatches(elementsNamed(tag, cib), call);
      });
    }
    const named = /^\/\/(?:primitive|group|clone)\[@id=(["'])(.+)\1\]$/.exec(path)?.[2];
    if (named === undefined) {
      return printErrorAndReturnExitStatus(
        call,
        ToolExitStatus.unimplemented,
        `hb does not support the XPath query ${path}`,
      );
    }
    const found = findResourceElement(named, config);
    return printMatches(found === null ? [] : [found], call);
  });
}

/**
 * Implements `cibadmin --upgrade`. Without --force, it refuses as Pacemaker does, because scripts
 * expect that. With --force, it succeeds without changing anything.
 */
function upgrade(call: ImitatedToolInvocation, force: boolean): number {
  if (!force) {
    const why =
      "The supplied command is considered dangerous and requires --force. hb has no CIB, so " +
      "no upgrade is needed";
    return printErrorAndReturnExitStatus(call, UNSAFE, why);
  }
  call.print(
    "There is nothing to upgrade: hb has no CIB, and it reads cluster.toml files from all " +
      "earlier versions",
  );
  return ToolExitStatus.ok;
}

/** Prints a section. An unknown section name prints the whole CIB, as in Pacemaker. */
function printSection(whole: XmlElement, name: string, call: ImitatedToolInvocation): number {
  call.print(printXml(cibSectionOf(whole, name) ?? whole));
  return ToolExitStatus.ok;
}

const elementsNamed = (tag: string, element: XmlElement): readonly XmlElement[] => [
  ...element.name === tag ? [element] : [],
  ...element.children.flatMap((child) => elementsNamed(tag, child)),
];

/** An XPath query for transient attributes, as predicates on the node and on the attribute name. */
interface AttributeQuery {
  readonly matchesNode: (state: XmlElement) => boolean;
  readonly matchesName: (name: string) => boolean;
}

/** Parses the XPath queries that agents and crm_failcount use. Returns null for any other query. */
function readPath(path: string): AttributeQuery | null {
  const found =
    /^(?:\/cib\/status\/|\/\/)node_state(?:\[@(\w+)='([^']*)'\])?(?:\/[\w/]*)?\/nvpair\[(?:@name='([^']*)'|starts-with\(@name,\s*'([^']*)'\))\]$/
      .exec(path);
  if (found === null) return null;
  const [, key, value = "", name, start = ""] = found;
  return {
    matchesNode: ({ attributes }) => key === undefined || String(attributes[key]) === value,
    matchesName: (each) => name === undefined ? each.startsWith(start) : each === name,
  };
}

function find(
  { matchesNode, matchesName }: AttributeQuery,
  document: StatusDocument,
): readonly XmlElement[] {
  return document.snapshot.nodes
    .filter((node, index) => matchesNode(nodeStateElement(node, index)))
    .flatMap(transientAttributeElements).filter(({ attributes }) =>
      matchesName(String(attributes["name"]))
    );
}

function printMatches(found: readonly XmlElement[], call: ImitatedToolInvocation): number {
  if (found.length === 0) return failWithNoSuchObject(call);
  const [first] = found;
  const isOne = found.length === 1 && first !== undefined;
  call.print(printXml(isOne ? first : buildXmlElement("xpath-query", {}, found)));
  return ToolExitStatus.ok;
}
