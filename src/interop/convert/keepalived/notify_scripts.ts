/** Converts `notify`, `notify_master` and the other notify directives to [[notify]] tables. */
import type { KeepalivedDirective } from "./entry.ts";
import { findGlobalDef, type KeepalivedHost } from "./host.ts";
import { NOTIFY_KEYWORDS, type VrrpInstance } from "./instance.ts";
import type { KeepalivedConversionReporter } from "./reporter.ts";
import type { VrrpInstanceOrSyncGroup } from "./unit.ts";

interface Script {
  readonly source: VrrpInstance;
  readonly entry: KeepalivedDirective;
  readonly isGroup: boolean;
  readonly command: readonly string[];
  /** The user and group that run the script. Either may be missing. */
  readonly owner: readonly string[];
  readonly security: KeepalivedDirective | undefined;
}

interface Target {
  readonly resource: string;
  /**
   * The notify lines that only start or stop a service. They are not converted, because the service
   * becomes a resource.
   */
  readonly replaced: ReadonlySet<KeepalivedDirective>;
  /** Returns an instance's base priority, which applies while no location rule matches. */
  readonly priorityOf: (instance: VrrpInstance) => number;
}

export function convertNotifyDirectives(
  unit: VrrpInstanceOrSyncGroup,
  { resource, replaced, priorityOf }: Target,
  hosts: readonly KeepalivedHost[],
  reporter: KeepalivedConversionReporter,
): void {
  const groups = unit.groups.map(({ shared }) => shared);
  const known = hosts.filter(({ entries }) => entries !== null).length;
  for (const sources of [...unit.routers, groups]) {
    const scripts = NOTIFY_KEYWORDS.flatMap((keyword) =>
      sources.flatMap((source) => {
        const [entry, ...repeated] = source.notifyLines.filter((each) => each.keyword === keyword);
        for (const each of repeated) {
          reporter.refused(each, `keepalived uses only the first ${keyword}`);
        }
        if (entry === undefined || replaced.has(entry)) return [];
        return readScript(source, entry, sources === groups, reporter) ?? [];
      })
    );
    const identical = Map.groupBy(
      scripts,
      ({ entry, command, owner, security }) =>
        JSON.stringify([entry.keyword, command, owner, !security]),
    );
    for (const same of identical.values()) {
      if (same[0] === undefined) continue;
      const { entry: { keyword }, command, owner: [user, group], isGroup } = same[0];
      const origin = reporter.cite(same.map(({ entry }) => entry));
      const table = reporter.draft.table("[[notify]]").set("resource", resource, origin)
        .set("command", command, origin);
      if (keyword === "notify") table.set("append_state", true, origin);
      else table.set("on", [keyword.replace("notify_", "").toUpperCase()], origin);
      if (keyword === "notify" && !isGroup) {
        const priorities = same.map(({ source }) => [source.host.name, priorityOf(source)]);
        table.set("priority", Object.fromEntries(priorities), origin);
      }
      if (same.length < known) {
        table.set(
          "nodes",
          same.map(({ source }) => source.host.name),
          origin,
        );
      }
      if (user !== undefined) table.set("user", user, origin);
      if (group !== undefined) table.set("group", group, origin);
      const security = same.flatMap((one) => one.security ?? []);
      if (security.length > 0) table.set("if_insecure", "skip", reporter.cite(security));
      table.set("timeout", "60s", "keepalived has no limit; raise this for a slow script");
    }
  }
}

const WORD = /(?:"[^"]*"|'[^']*'|\S)+/g;
const QUOTED = /"([^"]*)"|'([^']*)'/g;

function readScript(
  source: VrrpInstance,
  entry: KeepalivedDirective,
  isGroup: boolean,
  reporter: KeepalivedConversionReporter,
): Script | null {
  const [text = "", ...owner] = entry.args;
  const words = (text.match(WORD) ?? []).map((word) => word.replaceAll(QUOTED, "$1$2"));
  if (words.length === 0 || owner.length > 2) {
    reporter.refused(entry, `expected ${entry.keyword} "SCRIPT ARGUMENTS" [USER [GROUP]]`);
    return null;
  }
  if (/[|&;<>`$\\]/.test(text.replaceAll(QUOTED, ""))) {
    reporter.left(
      entry,
      "hb passes shell syntax and backslashes to the script unchanged; if the command needs " +
        'a shell, write command = ["/bin/sh", "-c", "…"] in its [[notify]]',
    );
  }
  const fallback = owner.length === 0 ? findGlobalDef(source.host, "script_user") : undefined;
  if (fallback !== undefined) reporter.cite([fallback]);
  const identity = entry.keyword === "notify" ? [isGroup ? "GROUP" : "INSTANCE", source.name] : [];
  return {
    source,
    entry,
    isGroup,
    command: [...words, ...identity],
    owner: fallback?.args ?? owner,
    security: findGlobalDef(source.host, "enable_script_security"),
  };
}
