/** Splits the output of crm_simulate or `hb simulate` into sections, and compares two outputs. */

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

/** For each section, true if it is equal in both outputs. */
export interface SectionMatches {
  readonly current: boolean;
  /**
   * True if both outputs have the same Transition Summary and execute the same actions, in any
   * order.
   */
  readonly plan: boolean;
  readonly revised: boolean;
}

export const compareSections = (
  ours: SimulationSections,
  theirs: SimulationSections,
): SectionMatches => ({
  current: same(ours.current, theirs.current),
  plan: same(ours.summary, theirs.summary) &&
    same([...ours.executed].sort(), [...theirs.executed].sort()),
  revised: same(ours.revised, theirs.revised),
});

export const allSectionsMatch = ({ current, plan, revised }: SectionMatches): boolean =>
  current && plan && revised;

const same = (one: readonly string[], other: readonly string[]): boolean =>
  one.length === other.length && one.every((line, at) => line === other[at]);

/**
 * Lists the differing lines by section. `-` marks a line only in the expected output, and `+` a
 * line only in hb's.
 */
export function diffSections(
  ours: SimulationSections,
  theirs: SimulationSections,
): readonly string[] {
  const lines: string[] = [];
  for (const section of ["current", "summary", "executed", "revised"] as const) {
    const gone = without(theirs[section], ours[section]);
    const fresh = without(ours[section], theirs[section]);
    if (gone.length + fresh.length > 0) {
      lines.push(
        `${section}:`,
        ...gone.map((line) => `  -${line}`),
        ...fresh.map((line) => `  +${line}`),
      );
    } else if (section !== "executed" && !same(ours[section], theirs[section])) {
      lines.push(`${section}: in another order`, ...ours[section].map((line) => `  +${line}`));
    }
  }
  return lines;
}

/**
 * Returns the `lines` that remain after removing one occurrence for each line of `other` (a
 * multiset difference).
 */
function without(lines: readonly string[], other: readonly string[]): readonly string[] {
  const left = [...other];
  return lines.filter((line) => {
    const at = left.indexOf(line);
    if (at === -1) return true;
    left.splice(at, 1);
    return false;
  });
}
