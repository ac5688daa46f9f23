/** Finds the *user includes*: those through which a user other than root can add directives. */
import { join } from "node:path";
import { explainUntrustedPath } from "../../../config/mod.ts";
import { hasSystemd } from "../../../host/facts/host.ts";
import { readPathComponentPermissions } from "../../../host/facts/path.ts";
import { matchesGlob } from "../../../host/file/glob.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import type { RunUtility } from "../../../host/system/utility.ts";
import type { AgentRef, Millis } from "../../../model/mod.ts";
import { accountQueryOf, isStartedBySystemd, trustShellCode } from "../probe/preflight_unit.ts";

const ROOT = { uid: 0, gid: 0 };
const WILDCARD = /[*?[]/;
const SHARED_WRITE = 0o022;
const STICKY = 0o1000;
const QUERY_TIMEOUT: Millis = 10_000;

/** @param includes as in `NamedFiles`, on this host. */
export async function findUserIncludes(
  run: RunUtility,
  includes: readonly string[],
): Promise<readonly string[]> {
  const found: string[] = [];
  for (const pattern of includes) found.push(...await exposedParts(run, "/", pattern.split("/")));
  return [...new Set(found)];
}

/** True unless the unit is known to have a user, as which its syntax test runs. */
export async function testsAsRoot(agent: AgentRef): Promise<boolean> {
  return !isStartedBySystemd(agent, hasSystemd()) ||
    (await runHostUtility(accountQueryOf(agent), QUERY_TIMEOUT)).status !== 0;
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
  for (const { name } of await Array.fromAsync(Deno.readDir(path)).catch(() => [])) {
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
