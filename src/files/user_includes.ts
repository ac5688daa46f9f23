/** Finds the *user includes*: those through which a user other than root can add directives. */
import { join } from "node:path";
import { listDirectoryNames, matchesGlob, walkLocally } from "../host/mod.ts";
import { isTrusted } from "./paths/mod.ts";

const WILDCARD = /[*?[]/;

/** @param includes as in `NamedFiles`, on this host. */
export async function findUserIncludes(
  includes: readonly string[],
): Promise<readonly string[]> {
  const found: string[] = [];
  for (const pattern of includes) found.push(...await exposedParts("/", pattern.split("/")));
  return [...new Set(found)];
}

/**
 * Narrows a pattern to the matches that a user can change or add. A directory stands for its
 * content, as in httpd.
 */
async function exposedParts(
  base: string,
  names: readonly string[],
): Promise<readonly string[]> {
  const at = names.findIndex((name) => WILDCARD.test(name));
  const path = join(base, ...at < 0 ? names : names.slice(0, at));
  // The result is a pattern, in which only a wildcard matches a name's special character.
  if (!isTrusted(walkLocally(path))) return [join(base.replace(/[*[\\]/g, "?"), ...names)];
  const [wildcard = "*", ...rest] = at < 0 ? [] : names.slice(at);
  const parts: string[] = [];
  const listed = await listDirectoryNames(path);
  for (const name of listed.ok ? listed.value : []) {
    if (!matchesGlob(wildcard, name, true)) continue;
    parts.push(...await exposedParts(join(path, name), rest));
  }
  return parts.sort();
}
