/**
 * Finds the managed systemd units that are ordered after hb, as with `After=hb.service`. To also
 * order them before hb would form a cycle, which systemd breaks by dropping an arbitrary stop job.
 */
import { getOrInsertComputed, ok, refuse, type Result } from "../../base/mod.ts";
import {
  parseSystemdUnitProperties,
  RESOURCES_TARGET,
  unitListOf,
} from "../../engine/executor/mod.ts";
import { runHostUtility } from "../../host/process/run_tool.ts";
import { runForParsing } from "../../host/system/utility.ts";

/** hb starts after these units, so the search need not visit their many predecessors. */
const EARLY = ["sysinit.target", "basic.target", RESOURCES_TARGET];

export async function unitsAfterHb(
  units: readonly string[],
): Promise<Result<ReadonlySet<string>, string>> {
  const followers = new Map<string, string[]>([...EARLY, ...units].map((unit) => [unit, []]));
  for (let level = units; level.length > 0;) {
    const { status, output } = await runForParsing(
      (argv, keptBytes) => runHostUtility(argv, undefined, keptBytes),
      ["systemctl", "show", "--property=Id,After", "--", ...level],
    );
    const shown = output.split("\n\n").map(parseSystemdUnitProperties);
    if (status !== 0 || shown.length !== level.length) {
      return refuse(output.split("\n").at(-1) ?? "");
    }
    const next: string[] = [];
    level.forEach((unit, index) => {
      for (const earlier of unitListOf(shown[index], "After")) {
        if (!followers.has(earlier)) next.push(earlier);
        getOrInsertComputed(followers, earlier, () => []).push(unit);
      }
    });
    level = next;
  }
  const after = new Set([RESOURCES_TARGET]);
  for (const unit of after) followers.get(unit)?.forEach((later) => after.add(later));
  return ok(after.intersection(new Set(units)));
}
