/** Models how the weights of keepalived's checks change the VRRP priority of each host. */
import type { ConvertedConfigBuilder, ConvertedTomlTableBuilder } from "../draft.ts";
import type { KeepalivedDirective } from "./entry.ts";
import { type KeepalivedHost, sanitizeNodeName } from "./host.ts";
import type { KeepalivedConversionReporter } from "./reporter.ts";
import { type VrrpNodePreferences, vrrpPriorityToScore } from "./placement.ts";
import type { VrrpTrackedCheck } from "./tracked.ts";

/**
 * The location rule and score that replace one keepalived check. They reproduce the check's effect
 * on where a VRRP instance or sync group runs.
 */
export interface KeepalivedCheckLocationRule {
  readonly check: string;
  readonly rule: string;
  /**
   * The rule that matches exactly the nodes that `rule` does not match. Present only if the check
   * adds a fixed numeric score.
   */
  readonly otherwise?: string;
  /**
   * The score that the check's location rule adds to a node. Null means that the rule bans the
   * node. "attribute" means that the score is the value of the node attribute that the check sets.
   */
  readonly score: number | "attribute" | null;
  /** The hosts that use the check, or null for all hosts. */
  readonly hosts: readonly KeepalivedHost[] | null;
  readonly tracked: readonly VrrpTrackedCheck[];
  /** The `weight` lines in keepalived.conf that define the check's weight. */
  readonly weighedBy: readonly KeepalivedDirective[];
}

/**
 * Returns a rule on the node name (`#uname`) that matches the given hosts. If `operator` is "ne",
 * the rule matches all other hosts instead.
 */
export function buildUnameRuleExpression(
  hosts: readonly KeepalivedHost[],
  operator: "eq" | "ne" = "eq",
): string {
  const tests = hosts.map(({ name }) =>
    `#uname ${operator} ${sanitizeNodeName(name) === name ? name : `"${name}"`}`
  );
  return tests.length === 1
    ? tests.join()
    : `(${tests.join(operator === "eq" ? " or " : " and ")})`;
}

/**
 * Adds a [[location]] with a unique name, which the log and `hb explain` show as the reason for a
 * move.
 */
export function addNamedLocationConstraint(
  draft: ConvertedConfigBuilder,
  wanted: string,
): ConvertedTomlTableBuilder {
  return draft.table("[[location]]").set("name", draft.freeLocationName(wanted), "");
}

const limited = (score: number): number =>
  Math.min(Math.max(score, vrrpPriorityToScore(1)), vrrpPriorityToScore(254));

interface Range {
  readonly host: KeepalivedHost;
  readonly base: number;
  readonly weights: readonly KeepalivedCheckLocationRule[];
  readonly lowest: number;
  readonly highest: number;
}

function rangesOf(
  effects: readonly KeepalivedCheckLocationRule[],
  { ranks }: VrrpNodePreferences,
): readonly Range[] {
  return ranks.map(({ instance: { host }, priority }) => {
    const base = vrrpPriorityToScore(priority);
    const weights = effects.filter(({ score, hosts }) =>
      score !== null && (hosts?.includes(host) ?? true)
    );
    const extreme = (pick: (...scores: number[]) => number): number =>
      weights.reduce(
        (sum, { score }) =>
          sum + (typeof score === "number" ? pick(score, 0) : vrrpPriorityToScore(pick(-253, 253))),
        base,
      );
    return { host, base, weights, lowest: extreme(Math.min), highest: extreme(Math.max) };
  });
}

/**
 * The maximum number of weighted checks for which every combination of results is enumerated. Each
 * check doubles the number of combinations.
 */
const MAX_COMBINED = 4;

/**
 * Writes location rules that imitate how keepalived limits a priority to the range 1 to 254.
 * Without them, the weights of checks could add up to a negative score, which bans the node in hb.
 *
 * It writes one correcting rule for each combination of check results that would exceed the range.
 * If it cannot list all combinations, it instead adds one constant that keeps all scores positive.
 */
export function writeVrrpPriorityClampRules(
  resource: string,
  effects: readonly KeepalivedCheckLocationRule[],
  place: VrrpNodePreferences,
  { draft }: KeepalivedConversionReporter,
): void {
  const ranges = rangesOf(effects, place).filter(({ weights }) => weights.length > 0);
  const write = (suffix: string, rule: string, score: number, comment: string): void => {
    addNamedLocationConstraint(draft, `${resource}-${suffix}`).set("resource", resource, "").set(
      "rule",
      rule,
      "",
    ).set("score", score, comment);
  };
  const canEnumerate = ranges.every(({ weights }) =>
    weights.length <= MAX_COMBINED && weights.every(({ score }) => score !== "attribute")
  );
  if (!canEnumerate) {
    const offset = vrrpPriorityToScore(1) - Math.min(...ranges.map(({ lowest }) => lowest));
    if (offset > 0) write("score-offset", "defined #uname", offset, OFFSET);
    return;
  }
  for (const { host, base, weights } of ranges) {
    const combinations = weights.reduce(
      (all, { rule, otherwise, score }) =>
        all.flatMap(({ when, total }) => [
          { when: `${when} and ${rule}`, total: total + Number(score) },
          { when: `${when} and ${otherwise}`, total },
        ]),
      [{ when: buildUnameRuleExpression([host]), total: base }],
    );
    for (const { when, total } of combinations) {
      if (total === base || total === limited(total)) continue;
      write("priority-limit", when, limited(total) - total, "priorities range from 1 to 254");
    }
  }
}

const OFFSET =
  "(*) keeps totals positive; unlike keepalived, hb also ranks priorities outside 1 to 254";

/**
 * Reports keepalived checks whose weights are too small to ever cause a failover. Such a check
 * usually relies on its script to stop keepalived instead. After the conversion, stopping
 * keepalived no longer causes a failover.
 */
export function reportWeightsTooSmallToFailOver(
  effects: readonly KeepalivedCheckLocationRule[],
  place: VrrpNodePreferences,
  reporter: KeepalivedConversionReporter,
): void {
  const ranges = rangesOf(effects, place);
  const canOvertake = ranges.some((one, index) =>
    ranges.slice(index + 1).some(({ highest }) => limited(highest) > limited(one.lowest))
  );
  if (ranges.length < 2 || place.nopreemptLine !== null || canOvertake) return;
  for (
    const { entry } of ranges.flatMap(({ weights }) => weights).flatMap(({ tracked }) => tracked)
  ) {
    reporter.left(
      entry,
      "this check can never cause a failover, because the weights do not exceed the difference " +
        "between the priorities; remove or increase the weight and convert again; if the script " +
        "stops keepalived, also change it to exit 1",
    );
  }
}
