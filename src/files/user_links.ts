/**
 * The *link rule*: a link that does not belong to root brings only its owner's files. Otherwise that
 * user could have the status name, and `hb deploy` overwrite, the files of any directory.
 *
 * In a comparison, a file that is no secret stays listed, so that its difference still warns: one that all users can
 * read, or one that the selection also reaches without such a link.
 */
import { basename, dirname, join } from "node:path";
import { ok, type Result } from "../base/mod.ts";
import type { RunUtility } from "../host/mod.ts";
import type { Entry } from "./file_listing.ts";
import { type OwnedComponent, PathResolver, permissionsBy } from "./path_resolver.ts";
import type { Walk } from "./paths/mod.ts";

export interface Followed {
  readonly entries: readonly Entry[];
  /** A listed path whose link has left a regular file out, or null. */
  readonly refusedLink: string | null;
}

/** @param linkedBy the owner of the previous link on the way, or root if there is none. */
export const brings = <User>(linkedBy: User, owner: User, root: User): boolean =>
  linkedBy === root || linkedBy === owner;

const ROOT = 0;
/** The links on the way belong to different users. */
const NO_USER = -1;
const OTHERS_READ = 0o004;
const OTHERS_SEARCH = 0o001;

interface Reached {
  readonly entry: Entry;
  readonly parent: Reached | undefined;
  readonly real: string | null;
  /** The user whose files the links on the way bring. root's links bring all files. */
  readonly linkedBy: number;
  /** All users can pass the directories above `real`. */
  readonly isOpen: boolean;
}

/** @param entries list each directory before its content. */
export async function applyLinkRule(
  entries: readonly Entry[],
  run: RunUtility,
): Promise<Result<Followed, string>> {
  const starts = entries.filter(({ isLink, depth }) => isLink || depth === 0);
  const resolved = await new PathResolver(permissionsBy(run)).resolve(
    starts.map(({ path }) => path),
  );
  if (!resolved.ok) return resolved;
  const directories = new Map<string, Reached>();
  const all = entries.map((entry) => {
    const parent = entry.depth === 0 ? undefined : directories.get(keyOf(dirname(entry.path)));
    const one = reach(entry, parent, resolved.value.get(entry.path));
    if (entry.type === "d") directories.set(keyOf(entry.path), one);
    return one;
  });
  const selected = new Set(all.filter(isOwned).map(({ real }) => real));
  const isFollowed = (one: Reached): boolean => {
    if (isOwned(one)) return true;
    const isPublic = one.isOpen && (one.entry.mode & OTHERS_READ) !== 0;
    const isNamePublic = one.parent === undefined || isFollowed(one.parent);
    return isNamePublic && one.real !== null && (isPublic || selected.has(one.real));
  };
  let refused = all.find((one) => one.entry.type === "f" && !isFollowed(one));
  while (refused?.parent !== undefined && refused.parent.linkedBy !== ROOT) {
    refused = refused.parent;
  }
  return ok({
    entries: all.filter(isFollowed).map(({ entry }) => entry),
    refusedLink: refused?.entry.path ?? null,
  });
}

const keyOf = (directory: string): string => join(directory, ".");

const isOwned = ({ linkedBy, entry }: Reached): boolean => brings(linkedBy, entry.uid, ROOT);

function reach(
  entry: Entry,
  parent: Reached | undefined,
  found: Walk<OwnedComponent> | undefined,
): Reached {
  if (found === undefined) {
    return {
      ...{ entry, parent, linkedBy: parent?.linkedBy ?? NO_USER },
      real: parent?.real ? join(parent.real, basename(entry.path)) : null,
      isOpen: parent !== undefined && parent.isOpen && (parent.entry.mode & OTHERS_SEARCH) !== 0,
    };
  }
  const { way, links, end } = found;
  const [real, owners] = [end?.path ?? null, links.map(([{ uid }]) => uid)];
  // The user may have replaced a link since the listing.
  const isReplaced = entry.isLink && owners.length === 0 || (parent?.linkedBy ?? ROOT) !== ROOT &&
      !owners.includes(parent?.linkedBy ?? ROOT);
  const linkedBy = owners.reduce(
    (user, uid) => brings(user, uid, ROOT) ? uid : NO_USER,
    ROOT,
  );
  const above = way.filter(({ path }) => real?.startsWith(`${path}/`));
  return {
    ...{ entry, parent, real },
    linkedBy: isReplaced ? NO_USER : linkedBy,
    isOpen: above.every(({ mode }) => (mode & OTHERS_SEARCH) !== 0),
  };
}
