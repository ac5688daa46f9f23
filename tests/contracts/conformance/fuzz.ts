/**
 * Differential fuzzing: compares hb with crm_simulate on random CIBs, and shrinks the CIBs on which
 * they differ.
 */
import { type CibSimulator, runCrmSimulate, simulateInProcess } from "./cib_simulators.ts";
import { randomCib } from "./random_cib.ts";
import { allSectionsMatch, compareSections, diffSections, parseSections } from "./sections.ts";
import { shrinkCib } from "./shrink.ts";
import { formatXmlTree, walkXmlTree, type XmlTree } from "./tree.ts";

export interface PlanMismatch {
  readonly seed: number;
  readonly cib: XmlTree;
  /** The output lines that only one of the two simulators printed. */
  readonly lines: readonly string[];
}

export interface FuzzReport {
  readonly compared: number;
  /** The number of CIBs for which crm_simulate produced no plan. */
  readonly skipped: number;
  readonly mismatches: readonly PlanMismatch[];
}

export async function fuzzAgainstPacemaker(
  seeds: readonly number[],
  shrinks: boolean,
  print: (line: string) => void,
): Promise<FuzzReport> {
  const directory = await Deno.makeTempDir({ prefix: "hb-fuzz-" });
  const file = `${directory}/cib.xml`;
  const mismatches: PlanMismatch[] = [];
  let skipped = 0;
  try {
    for (const seed of seeds) {
      const found = await difference(randomCib(seed), file, runCrmSimulate);
      if (found === null) skipped += 1;
      if (found === null || found.length === 0) continue;
      const cib = shrinks ? await smallest(seed, file) : randomCib(seed);
      const lines = await difference(cib, file, runCrmSimulate) ?? found;
      mismatches.push({ seed, cib, lines });
      print(`seed ${seed}: ${cibFeaturesOf(cib).join(" ")}\n${lines.join("\n")}`);
    }
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
  return { compared: seeds.length - skipped, skipped, mismatches };
}

const smallest = (seed: number, file: string): Promise<XmlTree> =>
  shrinkCib(
    randomCib(seed),
    async (cib) => ((await difference(cib, file, runCrmSimulate)) ?? []).length > 0,
  );

/**
 * Simulates a CIB with hb and with the simulator `other`, and returns the output lines that differ.
 * Returns null if `other` produced no plan.
 */
async function difference(
  cib: XmlTree,
  file: string,
  other: CibSimulator,
): Promise<readonly string[] | null> {
  await Deno.writeTextFile(file, formatXmlTree(cib));
  const theirs = await other(file, null);
  if (theirs.kind === "none") return null;
  const ours = await simulateInProcess(file, null);
  if (ours.kind === "none") return [ours.why];
  const sections = [parseSections(ours.text), parseSections(theirs.text)] as const;
  return allSectionsMatch(compareSections(...sections)) ? [] : diffSections(...sections);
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
