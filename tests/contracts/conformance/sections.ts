/** Splits the output of crm_simulate or `hb simulate` into sections. */

export interface SimulationSections {
  /** The lines before "Transition Summary". */
  readonly current: readonly string[];
  readonly summary: readonly string[];
  readonly executed: readonly string[];
  readonly revised: readonly string[];
}

/**
 * Splits a simulation's output into sections. White space is normalized, because some regression
 * cases were saved without trailing spaces.
 */
export function parseSections(text: string): SimulationSections {
  const sections = {
    current: [] as string[],
    summary: [] as string[],
    executed: [] as string[],
    revised: [] as string[],
  };
  let at: keyof SimulationSections = "current";
  for (const raw of text.split("\n")) {
    const line = raw.trimEnd();
    if (line === "Transition Summary:") at = "summary";
    else if (line === "Executing Cluster Transition:") at = "executed";
    else if (line === "Revised Cluster Status:") at = "revised";
    else if (line !== "" && !DATED.test(line)) sections[at].push(line.replaceAll(/\s+/g, " "));
  }
  return sections;
}

/** Matches the lines in which crm_simulate prints the date. They are not compared. */
const DATED = /^(Using the original execution date of|Setting effective cluster time): /;
