/**
 * Finds the ways in which a user other than root can *influence* a server's syntax test: through an
 * include, through code that the server loads, or through a directory in which it creates files.
 */
import { basename, dirname } from "node:path";
import { shellCommand } from "../base/mod.ts";
import type { UserInfluence } from "../model/mod.ts";
import type { FileList } from "./file_list.ts";
import { batchesOf } from "./file_listing.ts";
import { FileTrust } from "./file_trust.ts";
import type { FailingShell } from "./names/include_reader.ts";
import { prefixesOf } from "./paths/mod.ts";

/** Each include needs two mounts. */
const MAX_INCLUDES = 200;
/** The most outputs, and the most files that name a key. They need mounts too. */
const MAX_MOUNTED = 200;
const MAX_DEPTH = 16;
const WILDCARD = /[*?[]/;
const NGINX_DIRECTORIES = ["/var/lib/nginx/tmp", "/var/cache/nginx", "/var/log/nginx"];

const EXPAND = `IFS=''; for pattern; do for path in $pattern; do
[ ! -e "$path" ] && [ ! -L "$path" ] || printf '%s\\0%s\\0' "$pattern" "$path"; done; done`;
const LIST_MISSING = `for path; do [ -e "$path" ] || printf '%s\\0' "$path"; done`;

export interface FoundInfluence {
  readonly influence: UserInfluence;
  /** The paths whose owner, mode or existence could change the result. */
  readonly examined: readonly string[];
}

/** @param roots stand for the configuration of a server whose language hb does not know. */
export async function findUserInfluence(
  host: FailingShell,
  { files, uses }: Pick<FileList, "files" | "uses">,
  [program = ""]: readonly string[],
  roots: readonly string[],
): Promise<FoundInfluence> {
  const search = new Search(host);
  const byRoot = (role: string): readonly string[] =>
    uses.flatMap((one) => one.isTrusted && one.role === role ? one.pattern : []);
  const includes = await search.narrow([...byRoot("include"), ...byRoot("list")]);
  const code = [...byRoot("code"), ...files.length === 0 ? roots : []];
  const isNginx = basename(program) === "nginx";
  const directories = [...byRoot("output").map(dirname), ...isNginx ? NGINX_DIRECTORIES : []];
  const [variable] = code.filter((name) => name.includes("$"));
  // A user must not learn whether any other path exists.
  const needed = isNginx
    ? uses.flatMap(({ role, pattern, isTrusted }) => {
      if (role === "output") {
        return isTrusted || /^\/var\/log\//.test(pattern) ? dirname(pattern) : [];
      }
      return !isTrusted && /\.(pem|crt|cer|key)$/.test(pattern) && role !== "include"
        ? pattern
        : [];
    })
    : [];
  const outputs = [...new Set(byRoot("output"))]
    .filter((path) => !/^\/(var\/log|proc|dev)\//.test(path)).slice(0, MAX_MOUNTED);
  const keyConfigs = isNginx && includes.length > 0
    ? uses.flatMap(({ role, isTrusted, namedBy }) => role === "key" && isTrusted && namedBy || [])
    : [];
  const influence: UserInfluence = {
    includes: includes.length > MAX_INCLUDES ? [] : await search.withBoundaries(includes),
    outputs: (await search.withBoundaries(outputs.map(dirname)))
      .map(({ boundary }, at) => ({ path: outputs[at] ?? "", boundary })),
    keyConfigs: [...new Set(keyConfigs)].slice(0, MAX_MOUNTED),
    code: variable ?? (await search.narrow(code))[0] ?? includes[MAX_INCLUDES] ?? null,
    directory: (await search.untrustedAmong(directories))[0] ?? null,
    missing: (await search.fields(LIST_MISSING, needed))[0] ?? null,
  };
  return { influence, examined: [...new Set([...search.examined, ...needed].flatMap(prefixesOf))] };
}

/** Splits a pattern before its first name with a wildcard, and after that name. */
function split(pattern: string): Record<"fixed" | "head" | "tail", string> {
  const prefixes = prefixesOf(pattern);
  const at = prefixes.findIndex((prefix) => WILDCARD.test(prefix));
  const head = prefixes[at];
  // A directory stands for its content, as in httpd.
  return head === undefined
    ? { fixed: pattern, head: `${pattern}/*`, tail: "" }
    : { fixed: prefixes[at - 1] ?? "/", head, tail: pattern.slice(head.length) };
}

class Search {
  readonly examined = new Set<string>();
  readonly #trust: FileTrust;

  constructor(private readonly host: FailingShell) {
    this.#trust = new FileTrust(host);
  }

  async untrustedAmong(paths: readonly string[]): Promise<readonly string[]> {
    await this.#trust.readAhead(paths);
    const untrusted: string[] = [];
    for (const path of new Set(paths)) {
      this.examined.add(path);
      if (!await this.#trust.test(path)) untrusted.push(path);
    }
    return untrusted;
  }

  /** Narrows patterns to the matches that a user can change or add. */
  async narrow(patterns: readonly string[]): Promise<readonly string[]> {
    const found = new Set<string>();
    let pending = patterns.map((pattern) => ({ pattern, ...split(pattern) }));
    for (let depth = 0; pending.length > 0; depth += 1) {
      const untrusted = new Set(await this.untrustedAmong(pending.map(({ fixed }) => fixed)));
      const { open = [], closed = [] } = Object.groupBy(
        pending,
        ({ fixed }) => untrusted.has(fixed) || depth > MAX_DEPTH ? "open" : "closed",
      );
      for (const { pattern } of open) found.add(pattern);
      const byHead = Map.groupBy(closed, ({ head }) => head);
      const pairs = await this.fields(EXPAND, [...byHead.keys()]);
      pending = pairs.flatMap((path, at) =>
        at % 2 === 0 ? [] : (byHead.get(pairs[at - 1] ?? "") ?? []).map(({ tail }) => {
          // In a pattern, only a wildcard matches a name's special character.
          const pattern = path.replace(/[*[\\\p{Cc}]/gu, "?") + tail;
          const rest = split(`/_${tail}`);
          const within = (part: string): string => path + part.slice(2);
          const head = pattern.slice(0, path.length) + rest.head.slice(2);
          return { pattern, fixed: within(rest.fixed), head, tail: rest.tail };
        })
      );
    }
    return [...found];
  }

  async withBoundaries(patterns: readonly string[]): Promise<UserInfluence["includes"]> {
    const ways = patterns.map((pattern) => prefixesOf(split(pattern).fixed));
    const untrusted = new Set(await this.untrustedAmong(ways.flat()));
    return patterns.map((pattern, at) => {
      const way = ways[at] ?? [];
      const last = way.findLastIndex((prefix) => !untrusted.has(prefix));
      return { pattern, boundary: way[last + 1] ?? way[last] ?? "/" };
    });
  }

  /** Returns the fields that a script prints for its operands. */
  async fields(script: string, operands: readonly string[]): Promise<readonly string[]> {
    let output = "";
    for (const batch of batchesOf([...new Set(operands)])) {
      output += await this.host.run(shellCommand(["sh", "-c", script, "sh", ...batch]));
    }
    return output.split("\0").slice(0, -1);
  }
}
