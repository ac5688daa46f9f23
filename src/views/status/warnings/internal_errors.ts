/** The warning for a bug that a guard has caught. */
import type { CaughtBug } from "../../../base/mod.ts";
import { type Condition, conditionOf, type NodeName } from "../../../model/mod.ts";

export const describeInternalError = ({ part, error }: CaughtBug): string =>
  `Internal error in ${part}: ${error}. Resources keep running, but warnings may be missing. ` +
  "Please report this bug with the archive of: hb report";

export const warnOfInternalErrors = (
  bugs: readonly CaughtBug[],
  node: NodeName,
): readonly Condition[] =>
  bugs.map((bug) => conditionOf("internal_error", describeInternalError(bug), { node }));
