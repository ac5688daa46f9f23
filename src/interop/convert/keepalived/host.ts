/** Whose files they are: keepalived has one for each host, or one with lines marked `@host`. */
import { isPrototypeKey } from "../../../base/mod.ts";
import { plainName } from "../draft.ts";
import type { Account } from "../statement.ts";
import type { Host as HostFacts, OldFile } from "../task.ts";
import { type Entry, EntryReader } from "./entry.ts";
import { hostsNamedIn } from "./source_lines.ts";

export interface Host {
  /** As cluster.toml calls it; a gap where no file says it. */
  readonly name: string;
  /** Where the name is from: a comment. */
  readonly nameFrom: string;
  /** Null: its file was not given. */
  readonly entries: readonly Entry[] | null;
}

const AS_UNAME = "must match uname -n";
const UNKNOWN =
  `(*) ${AS_UNAME} on that host; you can pass the files of all hosts to hb convert together`;

/**
 * The hosts that the files speak of, in the order of the files.
 *
 * @param here what is known of the host that this runs on; null: nothing.
 */
export function hostsOf(
  files: readonly OldFile[],
  account: Account,
  here: HostFacts | null,
): readonly Host[] {
  const names = namesByPath(files.map(({ name }) => name));
  return files.flatMap((file, index) => {
    const reader = new EntryReader(file, account);
    const named = files.length > 1 ? [] : hostsNamedIn(file.text);
    const isHere = here !== null && isFileOf(file, here);
    const name = isHere ? nameOrNull(here.hostname) : names[index] ?? null;
    const own = named.length > 0
      ? named.map((id, position): Host => ({
        name: nameOrNull(id) ?? gap(`host ${position + 1}`),
        nameFrom: `(*) from the @${id} lines; ${AS_UNAME}, which can differ ` +
          "if keepalived was started with -i",
        entries: reader.read(id),
      }))
      : [{
        name: name ?? gap(files.length > 1 ? `host ${index + 1}` : "this host"),
        nameFrom: isHere
          ? "the local host name, because the input is this host's keepalived.conf"
          : name === null
          ? UNKNOWN
          : `(*) guessed from the file path; ${AS_UNAME}`,
        entries: reader.read(name),
      }];
    reader.finish();
    return own;
  });
}

/** Whether the file lies where keepalived takes it from, or speaks from an address that is here. */
function isFileOf({ name, text }: OldFile, { interfaces }: HostFacts): boolean {
  const source = /^\s*(?:unicast|mcast)_src_ip\s+([\w.:]+)/m.exec(text)?.[1];
  const held = interfaces.flatMap(({ addresses }) => addresses.map((each) => each.split("/")[0]));
  return source === undefined ? name.startsWith("/etc/keepalived/") : held.includes(source);
}

/** One of which only others' files speak. */
export const unseenHost = (number: number, isOnly: boolean): Host => ({
  name: gap(isOnly ? "other host" : `other host ${number}`),
  nameFrom: UNKNOWN,
  entries: null,
});

/**
 * What tells several paths apart, without what all of them say: `lb1/keepalived.conf`,
 * `keepalived-lb1.conf`, `keepalived.conf.lb1` are lb1's. Of a single path nothing can be known.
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
  nameOrNull(
    part.replaceAll(/\.(conf|cfg|txt|orig|bak)(?=\.|$)/gi, "").replace(/keepalived/i, "")
      .replaceAll(/^[-_.\s]+|[-_.\s]+$/g, ""),
  );

/** The blocks of this kind in its file. */
export const blocksOf = ({ entries }: Host, keyword: string): readonly Entry[] =>
  (entries ?? []).filter((entry) => entry.keyword === keyword);

/** The last line with this keyword in the host's `global_defs`. */
export const globalOf = (host: Host, keyword: string): Entry | undefined =>
  blocksOf(host, "global_defs").flatMap(({ block }) => block ?? [])
    .findLast((entry) => entry.keyword === keyword);

/** What stands where the old files do not say it: no name, no address, so that `hb check` stops there. */
export const gap = (what: string): string => `<${what}>`;

/** Null: nothing is left of it. Source: names in cluster.toml (`config/schema/cluster_values.ts`). */
export function nameOrNull(text: string): string | null {
  const plain = plainName(text, 64);
  return plain === "" || isPrototypeKey(plain) ? null : plain;
}
