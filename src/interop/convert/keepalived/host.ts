/**
 * Determines the hosts of a keepalived setup, which has either one file per host or one file with
 * `@host` lines.
 */
import { isObjectPrototypeProperty } from "../../../base/mod.ts";
import { toValidConfigObjectName } from "../draft.ts";
import type { StatementConversionTracker } from "../statement.ts";
import type { ConverterHostFacts as HostFacts, ConverterInputFile } from "../task.ts";
import { type KeepalivedDirective, KeepalivedParser } from "./entry.ts";
import { hostNamesInConditions } from "./source_lines.ts";

export interface KeepalivedHost {
  /** The node name for cluster.toml, or a placeholder if it is unknown. */
  readonly name: string;
  /** The comment for cluster.toml that explains how the node name was determined. */
  readonly nameFrom: string;
  /** The host's parsed configuration, or null if its file was not given. */
  readonly entries: readonly KeepalivedDirective[] | null;
  /** The same entries by keyword. */
  readonly blocks: ReadonlyMap<string, readonly KeepalivedDirective[]>;
}

const parsed = (
  entries: readonly KeepalivedDirective[],
): Pick<KeepalivedHost, "entries" | "blocks"> => ({
  entries,
  blocks: Map.groupBy(entries, ({ keyword }) => keyword),
});

const AS_UNAME = "must match uname -n";
const UNKNOWN =
  `(*) ${AS_UNAME} on that host; you can pass the files of all hosts to hb convert together`;

/**
 * Returns the hosts that the files describe, in file order.
 *
 * @param here facts about the local host, or null if they are unavailable.
 */
export function readKeepalivedHosts(
  files: readonly ConverterInputFile[],
  account: StatementConversionTracker,
  here: HostFacts | null,
): readonly KeepalivedHost[] {
  const names = namesByPath(files.map(({ name }) => name));
  return files.flatMap((file, index) => {
    const reader = new KeepalivedParser(file, account);
    const named = files.length > 1 ? [] : hostNamesInConditions(file.text);
    const isHere = here !== null && isFileOf(file, here);
    const name = isHere ? sanitizeNodeName(here.hostname) : names[index] ?? null;
    const own = named.length > 0
      ? named.map((id, position): KeepalivedHost => ({
        name: sanitizeNodeName(id) ?? formatMissingValuePlaceholder(`host ${position + 1}`),
        nameFrom: `(*) from the @${id} lines; ${AS_UNAME}, which can differ ` +
          "if keepalived was started with -i",
        ...parsed(reader.read(id)),
      }))
      : [{
        name: name ??
          formatMissingValuePlaceholder(files.length > 1 ? `host ${index + 1}` : "this host"),
        nameFrom: isHere
          ? "the local host name, because the input is this host's keepalived.conf"
          : name === null
          ? UNKNOWN
          : `(*) guessed from the file path; ${AS_UNAME}`,
        ...parsed(reader.read(name)),
      }];
    reader.finish();
    return own;
  });
}

/**
 * Returns true if the keepalived.conf belongs to the local host. If the file sets `unicast_src_ip`
 * or `mcast_src_ip`, that address must be local. If it sets neither, the file must be in
 * /etc/keepalived.
 */
function isFileOf({ name, text }: ConverterInputFile, { interfaces }: HostFacts): boolean {
  const source = /^[^\S\r\n]*(?:unicast|mcast)_src_ip\s+([\w.:]+)/m.exec(text)?.[1];
  const held = interfaces.flatMap(({ addresses }) => addresses.map((each) => each.split("/")[0]));
  return source === undefined ? name.startsWith("/etc/keepalived/") : held.includes(source);
}

/**
 * Creates a host with a placeholder name, for a VRRP peer whose keepalived.conf was not passed to
 * `hb convert`.
 */
export const placeholderVrrpPeerHost = (number: number, isOnly: boolean): KeepalivedHost => ({
  name: formatMissingValuePlaceholder(isOnly ? "other host" : `other host ${number}`),
  nameFrom: UNKNOWN,
  entries: null,
  blocks: new Map(),
});

/**
 * Guesses host names from the part in which the paths differ. `lb1/keepalived.conf`,
 * `keepalived-lb1.conf` and `keepalived.conf.lb1` all give lb1. A single path gives no name.
 */
function namesByPath(paths: readonly string[]): readonly (string | null)[] {
  if (paths.length < 2) return paths.map(() => null);
  const parts = paths.map((path) => path.split("/").reverse());
  const deepest = Math.max(...parts.map(({ length }) => length));
  for (let depth = 0; depth < deepest; depth += 1) {
    const names = parts.map((part) => nameWithin(part[depth] ?? ""));
    const different = new Set(names.map((name) => name?.toLowerCase()));
    if (!names.includes(null) && different.size === paths.length) return names;
  }
  return paths.map(() => null);
}

const nameWithin = (part: string): string | null =>
  sanitizeNodeName(
    part.replaceAll(/\.(conf|cfg|txt|orig|bak)(?=\.|$)/gi, "").replace(/keepalived/i, "")
      .replaceAll(/^[-_.\s]+|[-_.\s]+$/g, ""),
  );

/** Returns the top-level blocks with this keyword in the host's file. */
export const topLevelBlocksOf = (
  { blocks }: KeepalivedHost,
  keyword: string,
): readonly KeepalivedDirective[] => blocks.get(keyword) ?? [];

/** The last line with this keyword in the host's `global_defs`. */
export const findGlobalDef = (
  host: KeepalivedHost,
  keyword: string,
): KeepalivedDirective | undefined =>
  topLevelBlocksOf(host, "global_defs").flatMap(({ block }) => block ?? [])
    .findLast((entry) => entry.keyword === keyword);

/**
 * Formats a placeholder for a value that the input lacks. It is not a valid name or address, so `hb
 * check` rejects it.
 */
export const formatMissingValuePlaceholder = (what: string): string => `<${what}>`;

/**
 * Converts text to a valid node name, or returns null if nothing usable remains. The rules for
 * names are in `config/schema/cluster_values.ts`.
 */
export function sanitizeNodeName(text: string): string | null {
  const plain = toValidConfigObjectName(text, 64);
  return plain === "" || isObjectPrototypeProperty(plain) ? null : plain;
}
