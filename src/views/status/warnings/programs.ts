/** Supervised programs ([[run]]): a status line for each, and a warning about crash loops. */
import { type Condition, conditionOf } from "../../../model/mod.ts";
import type { StatusDocument } from "../document.ts";
import { countWithNoun, formatElapsedTime } from "../format.ts";
import type { StatusRenderInput, StatusSection } from "../text/section.ts";

export const renderSupervisedProgramsSection = (
  { document, paint }: Pick<StatusRenderInput, "document" | "paint">,
): StatusSection => ({
  title: "Supervised Programs ([[run]]) on This Node",
  lines: (document.programs ?? []).map(({ name, user, state, for: age, why }) => {
    const words = {
      runs: `${paint("running", "green")} for ${formatElapsedTime(age)}`,
      waits: why === null ? "starting" : `${paint("exited", "red")}: ${why}`,
      over: `exited and will not be restarted: ${why}`,
    };
    return `  * ${name} (user ${user}): ${words[state]}`;
  }),
});

/** The number of consecutive early exits that counts as a crash loop. */
const CRASH_LOOP_EXITS = 3;

export const warnOfCrashingPrograms = (
  { programs = [], madeBy }: StatusDocument,
): readonly Condition[] =>
  programs.filter(({ state, ends }) => state !== "over" && ends >= CRASH_LOOP_EXITS)
    .map(({ name, ends, why }) =>
      conditionOf(
        "program_crashing",
        `Program keeps exiting: ${name} ([[run]]) exited ${
          countWithNoun(ends, "time")
        } in a row: ${why}`,
        { node: madeBy },
      )
    );
