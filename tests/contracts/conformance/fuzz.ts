/**
 * Differential fuzzing: compares the decisions of hb and crm_simulate on random CIBs.
 *
 * hb has its own scheduler, so the two may break ties differently, and one different choice changes
 * others. Such a difference is only counted. A violation is a difference that no choice explains.
 */
import { runCrmSimulate, simulateInProcess } from "./cib_simulators.ts";
import { randomCib } from "./random_cib.ts";
import { type Decisions, decisionsIn, diffDecisions } from "./decisions.ts";
import { shrinkCib } from "./shrink.ts";
import { formatXmlTree, walkXmlTree, type XmlTree } from "./tree.ts";

interface Comparison {
  /** The decisions that only one of the two simulators made. */
  readonly lines: readonly string[];
  readonly violations: readonly string[];
}

export interface PlanMismatch extends Comparison {
  readonly seed: number;
  readonly cib: XmlTree;
}

export interface FuzzReport {
  readonly compared: number;
  /** The number of CIBs for which crm_simulate produced no plan. */
  readonly skipped: number;
  readonly mismatches: readonly PlanMismatch[];
}

/** With `shrinks`, each CIB with a violation is reduced to a small one that still has one. */
export async function fuzzAgainstPacemaker(
  seeds: readonly number[],
  shrinks: boolean,
): Promise<FuzzReport> {
  const directory = await Deno.makeTempDir({ prefix: "hb-fuzz-" });
  const file = `${directory}/cib.xml`;
  const violates = async (cib: XmlTree) => Boolean((await compare(cib, file))?.violations.length);
  const mismatches: PlanMismatch[] = [];
  let skipped = 0;
  try {
    for (const seed of seeds) {
      const whole = randomCib(seed);
      const found = await compare(whole, file);
      if (found === null) skipped += 1;
      if (found === null || found.lines.length + found.violations.length === 0) continue;
      const cib = shrinks && found.violations.length > 0 ? await shrinkCib(whole, violates) : whole;
      mismatches.push({ seed, cib, ...cib === whole ? found : await compare(cib, file) ?? found });
    }
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
  return { compared: seeds.length - skipped, skipped, mismatches };
}

export const describeMismatch = ({ seed, cib, lines, violations }: PlanMismatch): string =>
  [
    `seed ${seed}: ${cibFeaturesOf(cib).join(" ")}`,
    ...violations.map((violation) => `VIOLATION: ${violation}`),
    ...lines,
  ].join("\n");

/** Returns null if crm_simulate produced no plan. */
async function compare(cib: XmlTree, file: string): Promise<Comparison | null> {
  await Deno.writeTextFile(file, formatXmlTree(cib));
  const theirs = await runCrmSimulate(file, null);
  if (theirs.kind === "none") return null;
  const ours = await simulateInProcess(file, null);
  if (ours.kind === "none") return { lines: [], violations: [`hb has no plan: ${ours.why}`] };
  const both = [decisionsIn(ours.text), decisionsIn(theirs.text)] as const;
  return { lines: diffDecisions(...both), violations: violationsOf(...both) };
}

export function violationsOf(ours: Decisions, theirs: Decisions): readonly string[] {
  const fenced = ({ fencing }: Decisions) => fencing.filter((one) => !one.startsWith("on "));
  const anyRole = (line: string) => line.replace(" promoted ", " started ");
  const seen = new Set(ours.current.map(anyRole));
  const nodesOf = (id: string): readonly string[] =>
    ours.placement.filter((line) => line.startsWith(`${id} `));
  return [
    // hb may count more as active, such as a failed resource that it has not stopped.
    ...theirs.current.filter((line) => !seen.has(anyRole(line))).map((line) =>
      `hb overlooks ${line}`
    ),
    ...`${fenced(ours)}` === `${fenced(theirs)}` ? [] : ["hb fences other nodes"],
    ...ours.actions.flatMap((action) => {
      const [task, id = "", node] = action.split(" ");
      if (fenced(ours).some((one) => one.endsWith(` ${node}`))) return `${action}: node is fenced`;
      const arrives = task === "start" || task === "migrate_from";
      return arrives && nodesOf(id).length > 1 ? `${action}: it also runs on another node` : [];
    }),
  ];
}

/**
 * Lists the configuration features that a CIB uses, to find out which features cause most
 * mismatches.
 */
export function cibFeaturesOf(cib: XmlTree): readonly string[] {
  const features = new Set<string>();
  for (const { name, attributes } of walkXmlTree(cib)) {
    if (/^rsc_(location|colocation|order|ticket)|^group$|^clone$|^resource_set$/.test(name)) {
      features.add(name);
    }
    if (name === "nvpair") {
      features.add(attributes["name"]?.replace(/^(master|fail-count|last-failure)-.*/, "$1") ?? "");
    }
    if (attributes["on-fail"] !== undefined) features.add(`on-fail=${attributes["on-fail"]}`);
    if (attributes["kind"] !== undefined) features.add(`kind=${attributes["kind"]}`);
    if (attributes["have-quorum"] === "0") features.add("no-quorum");
    if (name === "lrm_rsc_op" && attributes["rc-code"] !== "0") {
      features.add(`${attributes["operation"]}=${attributes["rc-code"]}`);
    }
  }
  return [...features].sort();
}

/** Counts the mismatching CIBs that use each feature, the most frequent feature first. */
export function featureFrequencies(
  mismatches: readonly PlanMismatch[],
): readonly (readonly [string, number])[] {
  const counts = new Map<string, number>();
  for (const { cib } of mismatches) {
    for (const feature of cibFeaturesOf(cib)) counts.set(feature, (counts.get(feature) ?? 0) + 1);
  }
  return [...counts].sort(([, one], [, other]) => other - one);
}
