/** Converts `priority`, `state` and `nopreempt` to node preferences and failback. */
import type { ConvertedTomlTableBuilder } from "../draft.ts";
import type { KeepalivedDirective } from "./entry.ts";
import { formatMissingValuePlaceholder, type KeepalivedHost } from "./host.ts";
import type { VrrpInstance } from "./instance.ts";
import type { KeepalivedConversionReporter } from "./reporter.ts";
import { readKeepalivedNumberInRange } from "./tracked.ts";
import type { VrrpInstanceOrSyncGroup } from "./unit.ts";

/** keepalived's default priority. */
const DEFAULT_PRIORITY = 100;

/**
 * The factor that converts a VRRP priority to a location score. Without it, priorities that differ
 * by 1 would not make the scheduler move a resource.
 */
const SCALE = 10;

export const vrrpPriorityToScore = (priority: number): number => priority * SCALE;

export interface VrrpNodePreferences {
  /**
   * The hosts by descending VRRP priority. Hosts whose keepalived.conf is not among the input are
   * omitted.
   */
  readonly ranks: readonly Rank[];
  /**
   * The `nopreempt` line that prevents failback, or null if the virtual IPs return to their
   * preferred node.
   */
  readonly nopreemptLine: KeepalivedDirective | null;
}

interface Rank {
  readonly instance: VrrpInstance;
  readonly priority: number;
}

export function readVrrpNodePreferences(
  unit: VrrpInstanceOrSyncGroup,
  reporter: KeepalivedConversionReporter,
): VrrpNodePreferences {
  const instances = unit.routers.flat();
  const hosts = new Set(instances.map(({ host }) => host));
  const ranks = [...hosts].flatMap((host): readonly Rank[] => {
    const own = instances.filter((instance) => instance.host === host);
    const priorities = own.map((each) =>
      readKeepalivedNumberInRange(each.directives, "priority", [1, 255], reporter)
    );
    const priority = priorities.find((each) => each !== null) ?? DEFAULT_PRIORITY;
    return own.slice(0, 1).map((instance) => ({ instance, priority }));
  }).toSorted((one, other) => other.priority - one.priority);
  const best = ranks[0]?.instance;
  const staying = best?.directives.get("nopreempt");
  for (const { directives } of instances) {
    const nopreempt = directives.get("nopreempt");
    if (nopreempt === undefined) continue;
    if (initialVrrpStateOf(directives) === "MASTER") {
      reporter.refused(
        nopreempt,
        "keepalived ignores nopreempt with state MASTER, so the virtual IP returns to the " +
          "preferred host; to prevent that, set auto_failback = false",
      );
    } else if (nopreempt !== staying) {
      reporter.needless(
        nopreempt,
        "the first instance on the preferred host determines auto_failback",
      );
    }
  }
  reportUnusedPriorities(unit, ranks, reporter);
  const stays = staying !== undefined && best !== undefined &&
    initialVrrpStateOf(best.directives) !== "MASTER";
  return { ranks, nopreemptLine: stays ? staying : null };
}

const STATES = /^(MASTER|BACKUP)$/;

export const initialVrrpStateOf = (directives: VrrpInstance["directives"]): string =>
  directives.get("state")?.args[0] ?? "BACKUP";

/**
 * Writes the node preferences of a group or resource.
 *
 * @param isWeighted true if a keepalived health check has a `weight`. The VRRP priorities then
 * become location scores instead of a `prefer` list.
 */
export function writeNodePreferences(
  { ranks }: VrrpNodePreferences,
  unit: ConvertedTomlTableBuilder,
  hosts: readonly KeepalivedHost[],
  isWeighted: boolean,
  reporter: KeepalivedConversionReporter,
): void {
  const absent = hosts.filter((host) => host.entries === null);
  if (!isWeighted && absent.length > 0) return writeByState(ranks, unit, absent, reporter);
  // A `prefer` list cannot express a tie between some of the hosts, so use location scores in that
  // case.
  const distinct = new Set(ranks.map(({ priority }) => priority)).size;
  if (isWeighted || (distinct > 1 && distinct < ranks.length)) {
    writeScores(ranks, unit, absent, reporter);
  } else writeOrder(ranks, unit, reporter);
  for (const { instance: { directives } } of ranks) {
    const state = directives.get("state");
    if (state) reporter.needless(state, "the node preference determines the initial active node");
  }
}

/**
 * Adds two kinds of entries to the conversion report:
 * - invalid `state` values;
 * - unused `state` and `priority` lines. In a sync group, only those of the first VRRP instance are
 *   converted.
 */
function reportUnusedPriorities(
  { routers }: VrrpInstanceOrSyncGroup,
  ranks: readonly Rank[],
  reporter: KeepalivedConversionReporter,
): void {
  for (const instance of routers.flat()) {
    const state = instance.directives.get("state");
    const priority = instance.directives.get("priority");
    if (state !== undefined && !STATES.test(state.args[0] ?? "")) {
      reporter.refused(state, "state must be MASTER or BACKUP; keepalived used BACKUP");
    }
    if (ranks.some((rank) => rank.instance === instance)) continue;
    for (const entry of [state, priority]) {
      if (entry) {
        reporter.needless(entry, "the first instance of the group determines this setting");
      }
    }
  }
}

function writeScores(
  ranks: readonly Rank[],
  unit: ConvertedTomlTableBuilder,
  absent: readonly KeepalivedHost[],
  reporter: KeepalivedConversionReporter,
): void {
  const resource = unit.get("name") ?? "";
  const scores = ranks.map(({ instance: { host, directives }, priority }) => ({
    host,
    score: vrrpPriorityToScore(priority),
    origin: directives.get("priority")?.statement ??
      `keepalived's default priority: ${DEFAULT_PRIORITY}`,
  }));
  const gaps = absent.map((host) => ({
    host,
    score: formatMissingValuePlaceholder("ten times its priority"),
    origin: "(*) a number without quotes",
  }));
  for (const [index, { host, score, origin }] of [...scores, ...gaps].entries()) {
    const table = reporter.draft.table("[[location]]");
    if (index === 0) table.note(ARITHMETIC);
    table.set("resource", resource, "").set("node", host.name, "").set("score", score, origin);
  }
}

const ARITHMETIC =
  "As in VRRP, the node with the highest total runs the virtual IP. Scores are ten times " +
  "keepalived's values, so that a priority difference of 1 outweighs stickiness.";

function writeOrder(
  ranks: readonly Rank[],
  unit: ConvertedTomlTableBuilder,
  reporter: KeepalivedConversionReporter,
): void {
  const priorities = ranks.flatMap(({ instance }) => instance.directives.get("priority") ?? []);
  const isEven = ranks.length > 1 && ranks.every(({ priority }) => priority === ranks[0]?.priority);
  if (isEven) {
    for (const entry of priorities) {
      reporter.needless(entry, "the priority is the same on all hosts");
    }
    return;
  }
  // Omit the host with the lowest priority from `prefer`, because an unlisted host ranks last
  // anyway.
  const best = ranks.slice(0, Math.max(1, ranks.length - 1)).map(({ instance }) =>
    instance.host.name
  );
  unit.set(
    "prefer",
    best,
    priorities.length > 0 ? reporter.cite(priorities) : "no other host defines this instance",
  );
}

/**
 * Derives the preferred node from `state MASTER` or `state BACKUP`. This is the fallback if the
 * peer's keepalived.conf is missing. With `nopreempt`, both hosts are BACKUP, so the preferred node
 * cannot be determined.
 */
function writeByState(
  ranks: readonly Rank[],
  unit: ConvertedTomlTableBuilder,
  absent: readonly KeepalivedHost[],
  reporter: KeepalivedConversionReporter,
): void {
  const [first] = ranks;
  if (first === undefined) return;
  const { host, directives } = first.instance;
  const lines = ["state", "priority"].flatMap((word) => directives.get(word) ?? []);
  const best = initialVrrpStateOf(directives) === "MASTER" ? host : absent[0];
  const isKnown = STATES.test(directives.get("state")?.args[0] ?? "") &&
    (best === host || (absent.length === 1 && !directives.has("nopreempt")));
  if (isKnown && best !== undefined) {
    unit.set("prefer", [best.name], reporter.cite(lines));
    return;
  }
  for (const entry of lines) {
    reporter.left(
      entry,
      "cannot determine the preferred node without the files of " +
        'the other hosts; set prefer = ["…"]',
    );
  }
}

/**
 * Writes `auto_failback`, which applies to the whole cluster. It is turned off only if all VRRP
 * instances have `nopreempt`. Otherwise, the resources of the `nopreempt` instances get infinite
 * stickiness.
 *
 * @param tables the [[resource]] or [[group]] table for each element of `places`.
 */
export function writeAutoFailbackOption(
  places: readonly VrrpNodePreferences[],
  tables: readonly (ConvertedTomlTableBuilder | null)[],
  reporter: KeepalivedConversionReporter,
): void {
  const cluster = reporter.draft.table("[cluster]");
  const staying = places.flatMap(({ nopreemptLine }) => nopreemptLine ?? []);
  if (staying.length === places.length) {
    cluster.set("auto_failback", false, reporter.cite(staying));
    return;
  }
  cluster.set(
    "auto_failback",
    true,
    "VRRP fails back to the preferred host unless nopreempt is set",
  );
  for (const [index, { nopreemptLine }] of places.entries()) {
    if (nopreemptLine !== null) {
      tables[index]?.set("stickiness", "INFINITY", reporter.cite([nopreemptLine]));
    }
  }
}
