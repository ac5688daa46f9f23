/** Converts the lines of haresources to [[group]] and [[resource]] tables. */
import { VIP_PARAMS } from "../../../config/mod.ts";
import type { ConvertedConfigBuilder, ConvertedTomlTableBuilder } from "../draft.ts";
import { checkResourceCount } from "../resource_limit.ts";
import type { SourceStatement, StatementConversionTracker } from "../statement.ts";
import type { ConverterHostFacts } from "../task.ts";
import { nodeNamesEqualIgnoringCase } from "./ha_cf.ts";
import type { HaresourcesLine } from "./haresources.ts";
import { type IpaddrArgument, parseIpaddrArgument } from "./ipaddr_argument.ts";
import { type HaresourcesScript, parseHaresourcesScriptSpec } from "./scripts.ts";

interface Resource {
  readonly table: ConvertedTomlTableBuilder;
  readonly name: string;
  readonly address: IpaddrArgument | null;
  /** The resource script, or null for a virtual IP. */
  readonly script: HaresourcesScript | null;
}

/**
 * The inputs for converting haresources, and the objects that collect the generated cluster.toml
 * and the remarks.
 */
export interface HaresourcesContext {
  readonly nodes: readonly string[];
  /** Facts about the local host, or null if it is not a cluster node. */
  readonly host: ConverterHostFacts | null;
  readonly draft: ConvertedConfigBuilder;
  readonly account: StatementConversionTracker;
}

/**
 * Writes the [[resource]] and [[group]] tables for haresources. Returns the virtual IPs among the
 * resources.
 */
export function convertHaresources(
  lines: readonly HaresourcesLine[],
  place: HaresourcesContext,
): readonly IpaddrArgument[] {
  checkResourceCount(lines.flatMap(({ resources }) => resources).length);
  const seen: Seen = new Map();
  const all = lines.flatMap((line) => {
    const made = line.resources.flatMap((each) => convertResource(each, seen, place) ?? []);
    group(line, made, place);
    return made;
  });
  all.find(({ script }) => script?.isOnHost)?.table.note(ON_HOST);
  return all.flatMap(({ address }) => address ?? []);
}

/** Maps each address or resource script to its first occurrence in haresources. */
type Seen = Map<string, SourceStatement>;

/**
 * Records that `statement` uses an address or resource script. Returns the earlier haresources
 * statement that already used it, if any.
 */
function noteIn(seen: Seen, what: string, statement: SourceStatement): SourceStatement | undefined {
  const before = seen.get(what);
  seen.set(what, before ?? statement);
  return before;
}

const ON_HOST =
  "A heartbeat: agent is a script in /etc/ha.d/resource.d or /etc/init.d. hb checks its " +
  "status every 10 seconds. If the service is a systemd unit, use systemd:NAME instead.";

/**
 * Writes the [[group]] and the preferred node for one line of haresources. The group is named after
 * its main service. A line with a single resource gets no group.
 */
function group(
  { node, statement }: HaresourcesLine,
  members: readonly Resource[],
  { nodes, draft, account }: HaresourcesContext,
): void {
  const [first, ...others] = members;
  if (first === undefined) {
    return account.needless(statement, "this line has no resource that hb can run");
  }
  const main = members.find(({ script }) => script?.isService) ?? members.at(-1) ?? first;
  const table = others.length === 0 ? first.table : draft.table("[[group]]");
  if (others.length > 0) table.set("name", draft.freeName(`${main.name}-group`), statement);
  const preferred = nodes.find((each) => nodeNamesEqualIgnoringCase(each, node));
  if (preferred === undefined) {
    const known = nodes.length === 0 ? "" : `; the nodes are ${nodes.join(", ")}`;
    account.refused(
      statement,
      `ha.cf has no node ${node}${known}. The new file therefore has no ` +
        'preferred node for these resources; add prefer = ["…"]',
    );
  } else table.set("prefer", [preferred], statement);
  if (others.length > 0) table.set("members", members.map(({ name }) => name), statement);
}

function convertResource(
  statement: SourceStatement,
  seen: Seen,
  place: HaresourcesContext,
): Resource | null {
  const { draft, account } = place;
  const [script = "", argument] = statement.text.split("::").filter((part) => part !== "");
  const isBare = /^\d.*\..*\..*\./.test(script);
  const isAddress = isBare || (/^IPaddr2?$/i.test(script) && argument !== undefined);
  if (!isAddress) return convertScript(statement, seen, place);
  const address = parseIpaddrArgument(isBare ? script : argument ?? "");
  if (!address.ok) {
    account.refused(statement, address.problem);
    return null;
  }
  const before = noteIn(seen, address.value.address, statement);
  if (before !== undefined) {
    account.refused(
      statement,
      `line ${before.line} already uses this address; a virtual IP can belong to only one group`,
    );
    return null;
  }
  const { address: ip, prefix, interface: interfaceName, label, mistake, change } = address.value;
  if (!isBare && !script.startsWith("IPaddr")) {
    account.refused(statement, `unknown script ${script}; Heartbeat's script is named IPaddr`);
  }
  if (mistake !== null) account.refused(statement, mistake);
  if (change !== null) account.changed(statement, change);
  const labelProblem = label && VIP_PARAMS.label.explain(label, { interface: interfaceName ?? "" });
  if (labelProblem) account.changed(statement, `the alias is omitted: ${labelProblem}`);
  const name = draft.freeName("vip");
  const params = {
    address: prefix === null ? ip : `${ip}/${prefix}`,
    ...interfaceName === null ? {} : { interface: interfaceName },
    ...label === null || labelProblem ? {} : { label },
  };
  const table = draft.table("[[resource]]")
    .set("name", name, statement).set("agent", "hb:vip", statement)
    .set("params", params, statement);
  return { table, name, address: address.value, script: null };
}

function convertScript(
  statement: SourceStatement,
  seen: Seen,
  place: HaresourcesContext,
): Resource | null {
  const { draft, account } = place;
  const script = parseHaresourcesScriptSpec(statement.text, place.host);
  if (!script.ok) {
    account.left(statement, `hb cannot run this resource: ${script.problem}`);
    return null;
  }
  const { agent, params } = script.value;
  const before = noteIn(seen, statement.text, statement);
  if (before !== undefined) {
    account.left(
      statement,
      `line ${before.line} uses the same service, so if both groups run on one node, ` +
        "stopping either stops it for both; use a [[clone]] to run it on all nodes",
    );
  }
  const [type = ""] = statement.text.split("::");
  const name = draft.freeName(type.toLowerCase());
  const table = draft.table("[[resource]]").set("name", name, statement)
    .set("agent", agent, statement);
  if (Object.keys(params).length > 0) table.set("params", params, statement);
  return { table, name, address: null, script: script.value };
}
