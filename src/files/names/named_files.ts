/** Derives the files that a server's configuration names: includes, certificates and keys. */
import { basename, dirname, resolve } from "node:path";
import { MAX_FILES } from "../file_listing.ts";
import { optionsAmong, type Site } from "../../model/mod.ts";
import type { Bases, Dialect, Reference, Role } from "./dialect.ts";
import { DIALECTS, parseCertificateList } from "./directives.ts";
import { FileTrust } from "../file_trust.ts";
import { type FailingShell, IncludeReader, TOO_MANY_NAMES } from "./include_reader.ts";

export interface NamedFile {
  /** It may not exist. */
  readonly path: string;
  readonly role: Role;
  /** The first file that names it. Absent for a main file. */
  readonly namedBy?: string;
  /** False if another user could have named it. hb then neither copies it nor parses it as root. */
  readonly isTrusted: boolean;
  /** For a private key, the path of its certificate. */
  readonly certificate?: string;
}

export interface NamedFiles {
  readonly files: readonly NamedFile[];
  /** The names of the files that hb has read, as the configuration has them, with wildcards. */
  readonly includes: readonly string[];
  /** Every name in the configuration. It is trusted if only root could have written it. */
  readonly uses: readonly (Reference & Pick<NamedFile, "isTrusted" | "namedBy">)[];
  readonly sites: readonly (Site & { readonly namedBy: string })[];
}

export const isKnownServer = ([program = ""]: readonly string[]): boolean =>
  DIALECTS.has(basename(program));

/**
 * @param command starts the server, or tests its configuration.
 * @param roots the directories that may hold the main file, if the command names none.
 */
export async function findNamedFiles(
  host: FailingShell,
  command: readonly string[],
  roots: readonly string[],
): Promise<NamedFiles> {
  const dialect = DIALECTS.get(basename(command[0] ?? ""));
  // The names in a configuration for a chroot are not the host's.
  const isConfined = dialect?.takesOperand && command.includes("-t");
  if (dialect === undefined || isConfined) return { files: [], includes: [], uses: [], sites: [] };
  const [root] = valuesOf(dialect.rootOption, command);
  const bases = new Map(root === undefined ? [] : [["root", root]]);
  const found = new Map<string, NamedFile>();
  const includes = new Set<string>();
  const uses: NamedFiles["uses"][number][] = [];
  const sites: NamedFiles["sites"][number][] = [];
  // Users' files come last, or they could hide root's files by naming them first.
  const postponed: (() => Promise<void>)[] = [];
  const trust = new FileTrust(host);
  const [asRoot, asNobody] = [new IncludeReader(host, true), new IncludeReader(host, false)];
  const follow = async ({ role, pattern }: Reference, isTrusted: boolean, namedBy?: string) => {
    if (includes.has(pattern)) return;
    includes.add(pattern);
    uses.push({ role, pattern, isTrusted });
    const matches = await (isTrusted ? asRoot : asNobody).read(pattern);
    const parse = (path: string, text: string, within: Bases): readonly Reference[] => {
      if (!within.has("root")) within.set("root", dialect.rootOf(path));
      return (role === "list" ? parseCertificateList : dialect.parse)(text, within);
    };
    // Each site may have an include of its own. This is a guess, because an include can set bases.
    const [guessed, byRoot, byOthers]: [Bases, string[][], string[][]] = [new Map(bases), [], []];
    if (isTrusted) await trust.readAhead([...matches.keys()]);
    for (const [path, text] of matches) {
      const next = parse(path, text, guessed).filter(isFollowed).map((one) => one.pattern);
      if (next.length > 0) (isTrusted && await trust.test(path) ? byRoot : byOthers).push(next);
    }
    await trust.readAhead(await asRoot.readAhead(byRoot.flat()));
    await asNobody.readAhead(byOthers.flat());
    for (const [path, text] of matches) {
      if (found.has(path)) continue;
      if (found.size > MAX_FILES) host.fail(TOO_MANY_NAMES);
      found.set(path, { path, role, namedBy, isTrusted });
      for (const site of dialect.sitesIn?.(text, bases) ?? []) {
        sites.push({ ...site, namedBy: path });
      }
      if (isTrusted && await trust.test(path)) await note(parse(path, text, bases), true, path);
      else postponed.push(() => note(parse(path, text, bases), false, path));
    }
  };
  const note = async (
    references: readonly Reference[],
    isTrusted: boolean,
    namedBy: string,
  ): Promise<void> => {
    const certificates = certificatesOf(references);
    for (const one of references) {
      if (isFollowed(one)) {
        await follow(one, isTrusted, namedBy);
        continue;
      }
      uses.push({ ...one, isTrusted, namedBy });
      if (one.role === "code" || one.role === "output" || found.has(one.pattern)) continue;
      const file = { path: one.pattern, role: one.role, namedBy, isTrusted };
      found.set(one.pattern, { ...file, certificate: certificates.get(one) });
    }
  };
  const operands = dialect.takesOperand
    ? command.slice(1).filter((one) => /\.conf$/.test(one))
    : [];
  const given = [...new Set([...valuesOf(dialect.fileOption, command), ...operands])]
    .map((file) => resolve(root ?? valuesOf("-p", command)[0] ?? "/", file));
  for (const pattern of given.length > 0 ? given : defaultMains(dialect, command, roots)) {
    if (given.length > 0 || found.size === 0) await follow({ role: "include", pattern }, true);
  }
  for (const read of postponed) await read();
  return { files: [...found.values()], includes: [...includes], uses, sites };
}

const isFollowed = ({ role }: Reference): boolean => role === "include" || role === "list";

const valuesOf = (option: string | undefined, words: readonly string[]): readonly string[] =>
  optionsAmong(words, option === undefined ? [] : [option]).map(({ value }) => value);

/** A server that was built from source has its configuration beside its `sbin`. */
function defaultMains(
  { mains }: Dialect,
  [program = ""]: readonly string[],
  roots: readonly string[],
): readonly string[] {
  const own = program.startsWith("/") ? [resolve(dirname(program), "../conf")] : [];
  return [
    ...[...own, ...roots].flatMap((root) => mains.map((main) => resolve(root, basename(main)))),
    ...mains,
  ];
}

/** Returns the certificate of each key. Servers pair those of a file in their order. */
function certificatesOf(all: readonly Reference[]): ReadonlyMap<Reference, string | undefined> {
  const { key: keys = [], certificate: certificates = [] } = Object.groupBy(all, (one) => one.role);
  if (keys.length === certificates.length) {
    return new Map(keys.map((key, at) => [key, certificates[at]?.pattern]));
  }
  const pairs = new Map<Reference, string | undefined>();
  let latest: string | undefined;
  for (const one of all) {
    if (one.role === "certificate") latest = one.pattern;
    if (one.role === "key") pairs.set(one, latest);
  }
  return pairs;
}
