/**
 * Simulates every combination of one permanent fault and one further event. Prints the combinations
 * that violate one of hb's failover guarantees.
 */
import {
  describePairCase,
  GUARANTEE_COLUMNS,
  type GuaranteeColumn,
  type PairCase,
  pairCasesOf,
  samplePairCases,
} from "../generate/pair_cases.ts";
import { runFaultPair } from "./fault_pair.ts";

/**
 * Simulates pairs of faults and returns the exit status. `named` selects the cases:
 * - a cluster type from `GUARANTEE_COLUMNS` runs the cases of that type;
 * - `all` runs those of every type;
 * - `TYPE:N` prints the trace of case N.
 */
export function runAllFaultPairs(named: string, sampled: number | null): number {
  const [column, number] = named.split(":");
  if (number !== undefined) {
    return printCaseTrace(pairCasesOf(column as GuaranteeColumn)[Number(number)]);
  }
  let bad = 0, runs = 0, missed = 0;
  const tally: string[] = [];
  for (const each of GUARANTEE_COLUMNS.filter((one) => named === "all" || one === named)) {
    const cases = sampled === null ? pairCasesOf(each) : samplePairCases(each, sampled);
    const outcomes = cases.map(outcomeOf);
    const count = (of: Outcome) => outcomes.filter((outcome) => outcome === of).length;
    tally.push(
      `${each.padEnd(16)}${count("kept")} met the guarantees, ${count("broken")} did not, ` +
        `${count("not placed")} could not be set up`,
    );
    runs += cases.length;
    bad += count("broken");
    missed += count("not placed");
  }
  console.log([...tally, `${runs - bad - missed} passed, ${bad} failed`].join("\n"));
  return bad === 0 ? 0 : 1;
}

type Outcome = "kept" | "broken" | "not placed";

function outcomeOf(one: PairCase): Outcome {
  const { placed, violation } = runFaultPair(one);
  if (!placed) return "not placed";
  if (violation === null) return "kept";
  const number = pairCasesOf(one.column).findIndex((each) =>
    describePairCase(each) === describePairCase(one)
  );
  console.log(
    `${describePairCase(one)}: ${violation}\n  deno task sim pairs ${one.column}:${number}`,
  );
  return "broken";
}

function printCaseTrace(one: PairCase | undefined): number {
  if (one === undefined) return 1;
  const { log, violation } = runFaultPair(one, true);
  console.log([...log, describePairCase(one), violation ?? "guarantees met"].join("\n"));
  return violation === null ? 0 : 1;
}
