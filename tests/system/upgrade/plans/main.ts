/**
 * `deno task sim plans [--random N] [--filter REGEXP] [--verbose] [EXECUTABLE]`
 *
 * Compares the plans of this checkout with those of a release. Without an executable, it builds the
 * last release from the git history.
 */
import { parseArgs } from "@std/cli";
import { resolve } from "node:path";
import { exitWithError } from "../../../../tools/command.ts";
import { buildLastRelease } from "../release.ts";
import { CORPORA } from "./corpora.ts";
import {
  differenceFindings,
  downgradeFindings,
  executionFindings,
  type Finding,
  upgradeFindings,
} from "./findings.ts";
import type { Plan } from "./plan.ts";
import { currentPlanner, plannerOf } from "./planners.ts";

const args = parseArgs(Deno.args, {
  string: ["random", "filter"],
  boolean: ["verbose"],
  unknown: (word) => !word.startsWith("-") || exitWithError(`Unknown option: ${word}`),
});
const count = Number(args.random ?? 100);
if (!Number.isInteger(count) || count < 0) exitWithError(`Invalid number: ${args.random}`);
const filter = new RegExp(`^(${args.filter ?? ".*"})( |$)`);
const [given] = args._;
const released = plannerOf(given ? resolve(`${given}`) : await buildLastRelease());

const planLines = (plan: Plan): string =>
  [...plan.values()].map(({ id, next }) => `\n    ${id} after [${[...next].join(", ")}]`).join("");

/** The first finding under each heading, for each case. */
const found: (Finding & { readonly name: string })[] = [];
let total = 0;
for (const [corpus, sourcesOf] of Object.entries(CORPORA)) {
  const before = total;
  for (const [source, casesOf] of sourcesOf(count)) {
    if (!filter.test(`${corpus} ${source}`)) continue;
    for await (const [stage, state] of casesOf(released)) {
      const name = `${corpus} ${source} ${stage}`.trim();
      const plans = { state, old: await released(state), now: await currentPlanner(state) };
      const findings = stage === "downgraded"
        ? downgradeFindings(plans)
        : [...upgradeFindings(plans), ...differenceFindings(plans), ...executionFindings(state)];
      for (const [first] of Map.groupBy(findings, ({ heading }) => heading).values()) {
        found.push({ ...first as Finding, name });
      }
      if (args.verbose && findings.some(({ verdict }) => verdict !== "explained")) {
        console.log(`${name}\n  released:${planLines(plans.old)}\n  now:${planLines(plans.now)}`);
      }
      total += 1;
    }
  }
  console.log(`${corpus}: ${total - before} cases`);
}
if (total === 0) exitWithError(`No case matches ${args.filter}`);

for (const verdict of ["explained", "listed", "failed"]) {
  const own = found.filter((one) => one.verdict === verdict);
  for (const [heading, cases] of Map.groupBy(own, ({ heading }) => heading)) {
    console.log(`\n${verdict}, ${cases.length} of ${total} cases: ${heading}`);
    const shown = verdict === "explained" ? cases.slice(0, 1) : cases;
    for (const { name, detail } of shown) console.log(`  ${name}: ${detail}`);
  }
}
Deno.exit(found.some(({ verdict }) => verdict === "failed") ? 1 : 0);
