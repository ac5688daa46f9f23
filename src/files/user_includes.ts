/** Finds the *user includes*: those through which a user other than root can add directives. */
import { join } from "node:path";
import {
  listDirectoryNames,
  matchesGlob,
  readPathComponentPermissions,
  type RunUtility,
} from "../host/mod.ts";
import { explainUntrustedPath, trustShellCode } from "./paths/mod.ts";

const ROOT = { uid: 0, gid: 0 };
const WILDCARD = /[*?[]/;
const SHARED_WRITE = 0o022;
const STICKY = 0o1000;

/** @param includes as in `NamedFiles`, on this host. */
export async function findUserIncludes(
  run: RunUtility,
  includes: readonly string[],
): Promise<readonly string[]> {
  const found: string[] = [];
  for (const pattern of includes) found.push(...await exposedParts(run, "/", pattern.split("/")));
  return [...new Set(found)];
}

/**
 * Narrows a pattern to the matches that a user can change or add. A directory stands for its
 * content, as in httpd.
 */
async function exposedParts(
  run: RunUtility,
  base: string,
  names: readonly string[],
): Promise<readonly string[]> {
  const at = names.findIndex((name) => WILDCARD.test(name));
  const path = join(base, ...at < 0 ? names : names.slice(0, at));
  // The result is a pattern, in which only a wildcard matches a name's special character.
  if (!await isTrusted(run, path)) return [join(base.replace(/[*[\\]/g, "?"), ...names)];
  const [wildcard = "*", ...rest] = at < 0 ? [] : names.slice(at);
  const parts: string[] = [];
  const listed = await listDirectoryNames(path);
  for (const name of listed.ok ? listed.value : []) {
    if (!matchesGlob(wildcard, name, true)) continue;
    parts.push(...await exposedParts(run, join(path, name), rest));
  }
  return parts.sort();
}

/** The shell's test is slow, so it decides only for a missing path, a sticky one or an ACL. */
async function isTrusted(run: RunUtility, path: string): Promise<boolean> {
  const way = readPathComponentPermissions(path);
  if (explainUntrustedPath(way, ROOT) !== null) return false;
  const isPlain = way.length > 0 &&
    way.every(({ mode }, at) => !(mode & SHARED_WRITE) || (mode & STICKY && at < way.length - 1));
  return isPlain || (await run(["sh", "-c", trustShellCode(path)], 1024)).status === 0;
}
