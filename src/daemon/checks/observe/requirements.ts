/** Finds the requirements that this host lacks. A child process tests them, as a mount may hang. */
import { ok, refuse, type Result } from "../../../base/mod.ts";
import { missingRequirements, type Requirement } from "../../../config/mod.ts";
import type { ResourceConfig } from "../../../model/mod.ts";
import type { RunUtility } from "../../../host/system/utility.ts";

const MAX_OUTPUT = 1024 * 1024;

// Prints "+" for each name that exists, and otherwise "-" and the path to which its links lead.
const TEST = `for name; do
  case $name in
    */*) [ -e "$name" ] ;;
    *) (IFS=:; for folder in $PATH; do [ ! -e "$folder/$name" ] || exit 0; done; exit 1) ;;
  esac && echo + || printf '%s\\n' "-$(realpath -m -- "$name" 2>/dev/null | head -n 1)"
done`;

export async function findMissingRequirements(
  requirements: readonly Requirement[],
  resources: readonly ResourceConfig[],
  run: RunUtility,
): Promise<Result<readonly Requirement[], string>> {
  const wanted = requirements.filter(({ hasOwnCondition }) => !hasOwnCondition);
  const names = [...new Set(wanted.flatMap(({ names }) => names))];
  if (names.length === 0) return ok([]);
  const { status, output } = await run(["sh", "-c", TEST, "sh", ...names], MAX_OUTPUT);
  const lines = output.split("\n");
  if (status !== 0 || lines.length !== names.length) return refuse(lines.at(-1) ?? "");
  const answers = new Map(names.map((name, at) => [name, lines[at]]));
  return ok(missingRequirements(wanted, resources, {
    fileExists: (path) => answers.get(path) === "+",
    commandPath: (name) => answers.get(name) === "+" ? name : null,
    followLinks: (path) => answers.get(path)?.slice(1) || path,
  }));
}
