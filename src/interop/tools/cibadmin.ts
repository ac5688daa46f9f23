/** cibadmin: configuration and status in the form of Pacemaker's CIB. */
import type { Element } from "../../base/xml/mod.ts";
import type { StatusDocument } from "../../views/status/mod.ts";
import { nodeState, transientPairs } from "./cib_writer/node_state.ts";
import { warnOfOmissions } from "./cib_writer/omissions.ts";
import { resourceElement } from "./cib_writer/resources.ts";
import { sectionOf, writeCib } from "./cib_writer/write_cib.ts";
import { has, lastOf, type Options, readOptions, type Spellings, valueOf } from "./options.ts";
import { retry } from "./retry.ts";
import { shownConfig } from "./shown_config.ts";
import {
  type Call,
  Exit,
  fail,
  lacks,
  noSuch,
  type Outcome,
  withConfig,
  withStatus,
} from "./tool.ts";
import { element, printXml } from "./xml.ts";

const SPELLINGS: Spellings = {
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

export async function cibadmin(call: Call): Promise<Outcome> {
  const read = readOptions(call.args, SPELLINGS);
  if (!read.ok) {
    const why =
      `hb supports only queries and bans; use cluster.toml for other changes (${read.problem})`;
    return fail(call, Exit.unimplemented, why);
  }
  const options = read.value;
  if (has(options, "upgrade")) return upgrade(call, has(options, "force"));
  const command = lastOf(options, COMMANDS);
  if (command === undefined) return lacks(call, "this cibadmin command", "cibadmin --query");
  if (command !== "query") {
    return await (await import("./cib_changes/change_cib.ts")).changeCib(command, options, call);
  }
  if (has(options, "local") || !has(options, "timeout")) return await query(options, call);
  // DRBD's handlers use a query with a timeout to wait for the election of a DC.
  return await retry(options, call, async () => {
    const status = await call.status();
    return status.ok && status.value.snapshot.coordinator === null
      ? "there is no DC; add --local to query this node"
      : await query(options, { ...call, status: () => Promise.resolve(status) });
  });
}

async function query(options: Options, call: Call): Promise<Outcome> {
  const section = valueOf(options, "section") ?? "all";
  const path = valueOf(options, "xpath") ?? null;
  const file = call.environment("CIB_file");
  if (file && path === null) {
    const { withXml } = await import("./cib_changes/cib_file.ts");
    return await withXml({ file }, call, (saved) => tellSection(saved, section, call));
  }
  const sought = path === null ? null : readPath(path);
  if (sought !== null) {
    return await withStatus(call, (document) => tellFound(find(sought, document), call));
  }
  return await withConfig(call, async (active) => {
    const config = await shownConfig(call, active, has(options, "secrets"));
    if (path === null) {
      if (section !== "status") warnOfOmissions(config, call);
      return withStatus(
        call,
        ({ snapshot }) => tellSection(writeCib(config, snapshot), section, call),
      );
    }
    const named = /^\/\/(?:primitive|group|clone)\[@id=(["'])(.+)\1\]$/.exec(path)?.[2];
    if (named === undefined) {
      return fail(call, Exit.unimplemented, `hb does not support the XPath query ${path}`);
    }
    const found = resourceElement(named, config);
    return tellFound(found === null ? [] : [found], call);
  });
}

/**
 * Without --force, refuses as Pacemaker does, because scripts expect that. With --force, succeeds
 * without changing anything.
 */
function upgrade(call: Call, force: boolean): number {
  if (!force) {
    const why =
      "The supplied command is considered dangerous and requires --force. hb has no CIB, so " +
      "no upgrade is needed";
    return fail(call, UNSAFE, why);
  }
  call.print(
    "There is nothing to upgrade: hb has no CIB, and it reads cluster.toml files from all " +
      "earlier versions",
  );
  return Exit.ok;
}

/** Prints a section. An unknown section name prints the whole CIB, as in Pacemaker. */
function tellSection(whole: Element, name: string, call: Call): number {
  call.print(printXml(sectionOf(whole, name) ?? whole));
  return Exit.ok;
}

/** An XPath query for transient attributes, as predicates on the node and on the attribute name. */
interface Sought {
  readonly selects: (state: Element) => boolean;
  readonly fits: (name: string) => boolean;
}

/** Parses the XPath queries that agents and crm_failcount use. Returns null for any other query. */
function readPath(path: string): Sought | null {
  const found =
    /^(?:\/cib\/status\/|\/\/)node_state(?:\[@(\w+)='([^']*)'\])?(?:\/[\w/]*)?\/nvpair\[(?:@name='([^']*)'|starts-with\(@name,\s*'([^']*)'\))\]$/
      .exec(path);
  if (found === null) return null;
  const [, key, value = "", name, start = ""] = found;
  return {
    selects: ({ attributes }) => key === undefined || String(attributes[key]) === value,
    fits: (each) => name === undefined ? each.startsWith(start) : each === name,
  };
}

function find({ selects, fits }: Sought, document: StatusDocument): readonly Element[] {
  return document.snapshot.nodes
    .filter((node, index) => selects(nodeState(node, index)))
    .flatMap(transientPairs).filter(({ attributes }) => fits(String(attributes["name"])));
}

function tellFound(found: readonly Element[], call: Call): number {
  if (found.length === 0) return noSuch(call);
  const [first] = found;
  const isOne = found.length === 1 && first !== undefined;
  call.print(printXml(isOne ? first : element("xpath-query", {}, found)));
  return Exit.ok;
}
