/** Reads properties of several systemd units in one call. */
import { parseSystemdUnitProperties } from "../../engine/executor/mod.ts";
import { ok, refuse, type Result } from "../../base/mod.ts";
import { runForParsing, type RunUtility } from "../../host/system/utility.ts";

export type UnitProperties = ReadonlyMap<string, string>;

export type ShowUnits = (
  units: readonly string[],
  properties: readonly string[],
) => Promise<Result<ReadonlyMap<string, UnitProperties>, string>>;

/** `systemctl show` prints one paragraph for each unit, in the order of its arguments. */
export const showUnitsWith = (run: RunUtility): ShowUnits => async (units, properties) => {
  if (units.length === 0) return ok(new Map());
  const { status, output } = await runForParsing(
    run,
    ["systemctl", "show", `--property=${properties.join(",")}`, "--", ...units],
  );
  const paragraphs = output.split("\n\n").map(parseSystemdUnitProperties);
  if (status !== 0 || paragraphs.length !== units.length) {
    return refuse(`systemctl show failed: ${output.split("\n").at(-1)}`);
  }
  return ok(new Map(paragraphs.map((properties, index) => [units[index] ?? "", properties])));
};
