/** The sections of crm_mon's output, and the options that select them. */
import { getOwnProperty, ok, refuse, type Result } from "../../../base/mod.ts";
import { hasToolOption, lastValueOfToolOption, type Options } from "../options.ts";

const SUMMARY = ["stack", "dc", "times", "counts", "maint-mode"] as const;
const FENCING = ["fencing-failed", "fencing-pending", "fencing-succeeded"] as const;
const BASIC = [...SUMMARY, "nodes", "resources", "failures"] as const;
const ALL = [
  ...BASIC,
  ...FENCING,
  ...["options", "attributes", "failcounts", "operations", "bans", "tickets"] as const,
];

export type MonSection = typeof ALL[number];

export const DEFAULT_MON_SECTIONS: readonly MonSection[] = [
  ...BASIC,
  "fencing-failed",
  "fencing-pending",
];

const GROUPS: Readonly<Record<string, readonly MonSection[]>> = {
  all: ALL,
  summary: [...SUMMARY, "options"],
  fencing: FENCING,
  ...Object.fromEntries(ALL.map((name) => [name, [name]])),
};

/**
 * Returns the sections to print. Applies the flags, then --include and --exclude from left to
 * right. XML output includes all sections by default.
 */
export function selectMonSections(
  options: Options,
  isXml: boolean,
): Result<ReadonlySet<MonSection>, string> {
  const defaults = isXml ? ALL : DEFAULT_MON_SECTIONS;
  let shown = new Set([...defaults, ...ALL.filter((name) => hasToolOption(options, name))]);
  const change = (names: readonly MonSection[], include: boolean): void =>
    names.forEach((name) => include ? shown.add(name) : shown.delete(name));
  if (hasToolOption(options, "timing")) shown.add("operations");
  if (hasToolOption(options, "no headers")) change([...SUMMARY, "options"], false);
  if (hasToolOption(options, "fence history")) {
    // The levels of --fence-history, from crm_mon(8): 0 is off, 1 shows failed and pending actions,
    // 2 and 3 show all.
    const level = Number(lastValueOfToolOption(options, "fence history") ?? 2);
    change(FENCING, level > 0);
    change(["fencing-succeeded"], level > 1);
  }
  for (const [meaning, value] of options.given) {
    if (meaning !== "include" && meaning !== "exclude") continue;
    for (const name of (value ?? "").split(",")) {
      const group = getOwnProperty(GROUPS, name);
      if (name === "default") shown = new Set(defaults);
      else if (name === "none") shown = new Set(meaning === "include" ? [] : ALL);
      else if (group !== undefined) change(group, meaning === "include");
      else {
        const known = ["default", "none", ...Object.keys(GROUPS)].toSorted().join(", ");
        return refuse(`--${meaning}: unknown section ${name}; the sections are ${known}`);
      }
    }
  }
  return ok(shown);
}
