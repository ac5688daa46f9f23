/**
 * Converts keepalived's tracked scripts, processes, files and interfaces. Each check becomes a
 * clone of `ocf:hb:check` with location rules.
 *
 * A check without a weight bans the node when it fails. A check with a weight changes the node's
 * score. If a node has no result for a check yet, the rules assume the worse result.
 */
import { type KeepalivedCheckDefinition, readKeepalivedCheckDefinition } from "./definition.ts";
import type { KeepalivedDirective } from "./entry.ts";
import { findGlobalDef, type KeepalivedHost } from "./host.ts";
import type { KeepalivedConversionReporter } from "./reporter.ts";
import { type VrrpNodePreferences, vrrpPriorityToScore } from "./placement.ts";
import {
  addNamedLocationConstraint,
  buildUnameRuleExpression,
  type KeepalivedCheckLocationRule,
  reportWeightsTooSmallToFailOver,
  writeVrrpPriorityClampRules,
} from "./priorities.ts";
import type { VrrpTrackedCheck, VrrpTrackPriorityWeight } from "./tracked.ts";

/**
 * One place where keepalived.conf tracks a check, with the check's definition and its effective
 * weight there.
 */
interface Use {
  readonly tracked: VrrpTrackedCheck;
  readonly definition: KeepalivedCheckDefinition;
  readonly weight: VrrpTrackPriorityWeight;
  readonly params: KeepalivedCheckDefinition["params"];
}

type Uses = readonly [Use, ...Use[]];

export class KeepalivedCheckConverter {
  /**
   * The names of the `ocf:hb:check` resources generated so far. The map key combines a keepalived
   * check's definition with the hosts that use the check.
   */
  readonly #names = new Map<string, string>();

  constructor(readonly reporter: KeepalivedConversionReporter) {}

  /**
   * Converts the health checks that one VRRP instance or sync group tracks. Writes an
   * `ocf:hb:check` resource for each check, and returns the matching location rules.
   * @param tracked the checks to convert.
   * @param hosts the hosts that define the instance or sync group.
   */
  effectsOf(
    tracked: readonly VrrpTrackedCheck[],
    hosts: ReadonlySet<KeepalivedHost>,
  ): readonly KeepalivedCheckLocationRule[] {
    const onlyOn = (uses: Uses): readonly KeepalivedHost[] | null => {
      const own = [...hosts].filter((host) => uses.some(({ tracked }) => tracked.host === host));
      return own.length < hosts.size ? own : null;
    };
    const uses = tracked.flatMap((one) => this.#useOf(one) ?? []);
    return grouped(uses, identityOf).flatMap((sameCheck) => {
      const check = this.#resourceFor(sameCheck, onlyOn(sameCheck));
      return grouped(sameCheck, ({ weight }) => weight).flatMap((same) =>
        conditionsOf(check, same[0]).map((condition): KeepalivedCheckLocationRule => ({
          ...condition,
          hosts: onlyOn(same),
          tracked: same.map(({ tracked }) => tracked),
          weighedBy: same.flatMap(({ tracked, definition }) =>
            tracked.weight === null ? definition.lines.weight : []
          ),
        }))
      );
    });
  }

  writeEffects(
    resource: string,
    effects: readonly KeepalivedCheckLocationRule[],
    place: VrrpNodePreferences,
  ): void {
    const { reporter } = this;
    for (const { check, rule, score, hosts, tracked, weighedBy } of effects) {
      const lines = [...tracked.map(({ entry }) => entry), ...weighedBy];
      const verb = score === null ? "requires" : "tracks";
      const table = addNamedLocationConstraint(reporter.draft, `${resource}-${verb}-${check}`)
        .set("resource", resource, reporter.cite(lines))
        .set(
          "rule",
          hosts === null ? rule : `${buildUnameRuleExpression(hosts)} and (${rule})`,
          "",
        );
      if (score === "attribute") table.set("score_attribute", check, "");
      else table.set("score", score ?? "-INFINITY", score === null ? "" : "ten times the weight");
    }
    writeVrrpPriorityClampRules(resource, effects, place, reporter);
    reportWeightsTooSmallToFailOver(effects, place, reporter);
  }

  #useOf(tracked: VrrpTrackedCheck): Use | null {
    const definition = readKeepalivedCheckDefinition(tracked, this.reporter);
    if (definition === null) return null;
    const { kind, weightsDisabledBy, entry } = tracked;
    let weight = tracked.weight ?? definition.weight;
    if (weightsDisabledBy !== undefined && weight.value !== 0 && kind !== "track_process") {
      if (
        kind === "track_script" ||
        // Weight 1 is the default for `track_file`, so keepalived treats it as unweighted.
        (kind === "track_file" && weight.value !== 1) ||
        (kind === "track_interface" && weightsDisabledBy === "priority 255")
      ) {
        this.reporter.refused(
          entry,
          `keepalived ignores a weighted check of an instance with ${weightsDisabledBy}; to ` +
            "fail over when the check fails, set weight 0 and convert again",
        );
        return null;
      }
      weight = { ...weight, value: 0 };
    }
    const params = { ...definition.params };
    if (kind === "track_file" && weight.value !== 0) {
      params["weight"] = weight.isReversed ? -weight.value : weight.value;
    } else if (weight.isReversed) params["warn"] = "false";
    const security = findGlobalDef(tracked.host, "enable_script_security");
    if (kind === "track_script" && security !== undefined) {
      this.reporter.cite([security]);
      // keepalived stops tracking an insecure script, so the instance keeps running.
      params["if_insecure"] = weight.isReversed ? "fail" : "pass";
    }
    return { tracked, definition, weight, params };
  }

  #resourceFor(uses: Uses, hosts: readonly KeepalivedHost[] | null): string {
    const { draft } = this.reporter;
    const [{ tracked, params, definition: { interval } }] = uses;
    const key = JSON.stringify([identityOf(uses[0]), hosts && buildUnameRuleExpression(hosts)]);
    const known = this.#names.get(key);
    if (known !== undefined) return known;
    const name = draft.freeName(tracked.name + (tracked.kind === "track_interface" ? "-up" : ""));
    const origin = (part: keyof KeepalivedCheckDefinition["lines"]) => {
      const entries: readonly KeepalivedDirective[] = uses.flatMap(({ definition }) =>
        definition.lines[part]
      );
      return entries.length > 0 ? this.reporter.cite(entries) : "";
    };
    const value = "weight" in params ? "10 * value * weight" : "1 (passed) or 0 (failed)";
    const table = draft.table("[[resource]]");
    if (tracked.kind === "track_script") table.note(EXIT_STATUS);
    table
      .set("name", name, origin("block"))
      .set("agent", "ocf:hb:check", `sets the node attribute ${name} to ${value}`)
      .set("params", params, origin("params"))
      .set("monitor", `${interval}s`, origin("interval"));
    // If the check command may run for more than 15 s, raise the agent's timeout. The default of 20
    // s could kill the command too early.
    const commandTimeout = Number(params["timeout"] ?? interval);
    for (const action of commandTimeout > 15 ? ["start", "monitor"] : []) {
      table.inner("operation").set("name", action, "")
        .set(
          "timeout",
          `${Math.min(commandTimeout + 5, 86_400)}s`,
          "longer than the time allowed for the command",
        );
    }
    this.#writeClone(name, hosts);
    this.#names.set(key, name);
    return name;
  }

  #writeClone(check: string, hosts: readonly KeepalivedHost[] | null): void {
    const { draft } = this.reporter;
    const name = draft.freeName(`${check}-${hosts === null ? "everywhere" : "clone"}`);
    const clone = draft.table("[[clone]]").set("name", name, "").set("of", check, "");
    if (hosts === null) return;
    clone.set("max", hosts.length, "");
    draft.table("[[location]]").set("resource", name, "")
      .set("rule", buildUnameRuleExpression(hosts, "ne"), "the other hosts do not use this check")
      .set("score", "-INFINITY", "");
  }
}

const EXIT_STATUS = "(*) The check must report failure through its exit status. If your script " +
  "stops keepalived, change it to exit 1, remove its weight and convert again.";

const identityOf = (
  { tracked, params, definition }: Use,
): unknown => [tracked.kind, tracked.name, params, definition.interval];

const grouped = (uses: readonly Use[], keyOf: (use: Use) => unknown): readonly Uses[] =>
  [...Map.groupBy(uses, (use) => JSON.stringify(keyOf(use))).values()]
    .flatMap(([first, ...rest]): readonly Uses[] => first ? [[first, ...rest]] : []);

/**
 * Converts one tracked keepalived check to location rules and scores. The rules detect a failure
 * with the operator `ne`, which also matches a node that has no check result yet.
 */
function conditionsOf(
  check: string,
  { weight: { value, isReversed }, params }: Use,
): readonly Pick<KeepalivedCheckLocationRule, "check" | "rule" | "otherwise" | "score">[] {
  if ("weight" in params) {
    return [
      { check, rule: `defined ${check}`, score: "attribute" },
      {
        check,
        rule: `not_defined ${check} or ${check} lt ${vrrpPriorityToScore(-253)}`,
        score: null,
      },
    ];
  }
  const wanted = isReversed ? 0 : 1;
  const [good, bad] = [`${check} eq ${wanted}`, `${check} ne ${wanted}`];
  const score = vrrpPriorityToScore(isReversed ? -value : value);
  if (value === 0) return [{ check, rule: bad, score: null }];
  return [{
    check,
    score,
    ...score > 0 ? { rule: good, otherwise: bad } : { rule: bad, otherwise: good },
  }];
}
