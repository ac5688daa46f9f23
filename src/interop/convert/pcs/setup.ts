/** Converts `pcs cluster setup` by translating it to the equivalent corosync settings. */
import { compareNames } from "../../../model/mod.ts";
import type { CorosyncConf } from "../pacemaker/corosync.ts";
import { convertCorosyncSettings } from "../pacemaker/corosync_settings.ts";
import { convertCorosyncLinks, convertCorosyncNodes } from "../pacemaker/links.ts";
import { CibIdToNameMap } from "../pacemaker/names.ts";
import type { SourceStatement } from "../statement.ts";
import type { ConfigConversionContext } from "../task.ts";
import {
  parseNameValueWords,
  type PcsClause,
  type PcsCommandLine,
  splitPcsClauses,
  throwPcsError,
  validatePcsArguments,
  wordsOfPcsClause,
} from "./command_line.ts";

export const PCS_CLUSTER_SETUP_USAGE =
  "CLUSTER NODE… [addr=ADDRESS…] [--name] [--start] [--enable] [--wait] [--force]";

export interface PcsNode {
  readonly name: string;
  /** One address or host name for each link. */
  readonly addresses: readonly string[];
}

/** Reads `NODE [addr=ADDRESS]… NODE …`. */
export function parsePcsNodeArguments(words: readonly string[]): readonly PcsNode[] {
  const [stray, ...nodes] = splitPcsClauses(words, (word) => !word.includes("="));
  if (stray?.words.length || nodes.length === 0) throwPcsError("expected a node name");
  return nodes.map(({ keyword, words }) => ({
    name: keyword,
    addresses: words.map((word) => parseNameValueWords([word], ["addr"]).get("addr") ?? ""),
  }));
}

interface Setup {
  readonly name: string;
  /**
   * The nodes, sorted by name. Pacemaker breaks placement ties by node name and hb by the order in
   * cluster.toml, so sorting keeps the same placement.
   */
  readonly nodes: readonly PcsNode[];
  /** The transport, totem and quorum options. */
  readonly clauses: readonly PcsClause[];
}

/** @param line the command line after "cluster setup". */
export function parsePcsClusterSetup(line: PcsCommandLine): Setup {
  const words = [line.options.get("--name") ?? [], line.words].flat();
  validatePcsArguments({
    ...line,
    words,
    name: "cluster setup",
    entry: { usage: PCS_CLUSTER_SETUP_USAGE },
  });
  const clauses = splitPcsClauses(words, (word) => /^(?:transport|totem|quorum)$/.test(word));
  const [name = "", ...members] = wordsOfPcsClause(clauses, "");
  const nodes = parsePcsNodeArguments(members).toSorted((one, other) =>
    compareNames(one.name, other.name)
  );
  return { name, nodes, clauses: clauses.slice(1) };
}

/**
 * Converts a `pcs cluster setup` command.
 * @param line the arguments and options that follow "cluster setup".
 */
export function convertClusterSetup(
  task: ConfigConversionContext,
  line: PcsCommandLine,
  statement: SourceStatement,
): void {
  const { name, nodes, clauses } = parsePcsClusterSetup(line);
  const section = (
    name: string,
    values: Iterable<readonly [string, string]>,
    inner: readonly CorosyncConf["root"][] = [],
  ): CorosyncConf["root"] => ({
    name,
    values: new Map([...values].map(([key, value]) => [key, { value, statement }])),
    inner,
  });
  const nodelist = nodes.map(({ name, addresses }) =>
    section("node", [
      ["name", name],
      ...addresses.map((address, ring) => [`ring${ring}_addr`, address] as const),
    ])
  );
  const quorum = parseNameValueWords(wordsOfPcsClause(clauses, "quorum"));
  const root = section("", [], [section("nodelist", [], nodelist), section("quorum", quorum)]);
  const corosync = { root };
  task.draft.table("[cluster]")
    .set("name", new CibIdToNameMap().make(name), statement)
    .set("auto_failback", true, "as in Pacemaker, only scores such as stickiness control failback");
  const converted = convertCorosyncNodes(task, corosync);
  convertCorosyncLinks(task, corosync, converted, undefined);
  convertCorosyncSettings(task, corosync, converted);
  if (task.draft.tables("[[link]]")[0]?.get("kind") === "bcast") {
    task.account.left(statement, "the nodes have no IP address in addr=; edit the [[link]]");
  }
  if (
    clauses.some(({ words }) => words.some((word) => !word.startsWith("wait_for_all=")))
  ) {
    task.account.left(
      statement,
      "hb does not use corosync's options; see [cluster] and [[link]] in hb help config",
    );
  }
}

/**
 * Guesses the node names for a pcs script that has no `pcs cluster setup`, from the nodes that its
 * other commands mention. If it finds fewer than two, it adds placeholders such as `node1`.
 */
export function guessNodeNamesFromPcsCommands(lines: readonly PcsCommandLine[]): readonly string[] {
  const names = new Set(lines.flatMap(({ words }) => {
    if (words[1] === "auth") return words.slice(2).filter((word) => !word.includes("="));
    if (/^(?:prefers|avoids)$/.test(words[3] ?? "")) {
      return words.slice(4).map((word) => word.replace(/=.*/s, ""));
    }
    return words.flatMap((word) =>
      /^pcmk_host_(?:list|map)=(.*)/s.exec(word)?.[1]?.replaceAll(/[:=][^;\s]*/g, "").match(
        /[^\s,;]+/g,
      ) ?? []
    );
  }));
  for (let number = 1; names.size < 2; number++) names.add(`node${number}`);
  return [...names];
}
