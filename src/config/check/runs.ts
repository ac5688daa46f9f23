/** Checks that each [[run]] program has an absolute path and a unique name. */
import { supervisedProgramName } from "../build/integrations.ts";
import { explainInvalidConfigObjectName } from "../schema/cluster_values.ts";
import { type ConfigValidationRule, definedEntriesWithIndex } from "./checking.ts";

export const checkSupervisedPrograms: ConfigValidationRule = (checking) => {
  const lines = new Map<string, number>();
  for (const { index, value: run } of definedEntriesWithIndex(checking.draft.run)) {
    const path = ["run", index];
    const [program] = run.command ?? [undefined];
    if (run.command?.length === 0 || program?.startsWith("/") === false) {
      checking.error(
        [...path, "command"],
        "Cannot use command: it must begin with an absolute path; write command = " +
          '["/PATH", "ARGUMENT"]',
      );
      continue;
    }
    if (program === undefined || run.name === undefined) continue;
    const name = supervisedProgramName(run);
    const at = run.name === null ? [...path, "command"] : [...path, "name"];
    const why = explainInvalidConfigObjectName(name);
    if (why !== null) {
      checking.error(at, `Cannot name this [[run]] "${name}": ${why}; add name = "…"`);
      continue;
    }
    checking.refuseDuplicate(
      lines,
      name,
      at,
      (line) =>
        `Cannot name this [[run]] ${name}: the [[run]] on line ${line} already has that ` +
        "name; set a different name",
    );
  }
};
