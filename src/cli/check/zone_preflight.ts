/** Names the preflight that `hb setup` wrote for BIND up to release 0.9.0, which loads no zone. */
import { shellCommand } from "../../base/mod.ts";
import { type ConfigParseResult, type ConfigProblem, formatTomlValue } from "../../config/mod.ts";
import { LOAD_ZONES, SKIPS_ZONES } from "../../model/mod.ts";
import type { CliIo } from "../io.ts";

export async function adviseOnZones(
  { config, locate }: ConfigParseResult,
  file: string,
  { runTool }: Pick<CliIo, "runTool">,
): Promise<readonly ConfigProblem[]> {
  const found = (config?.resources ?? []).flatMap(({ id, preflight }, index): ConfigProblem[] => {
    const [program, ...words] = preflight ?? [];
    if (program !== "named-checkconf" || words.some((word) => /^-\w*z/.test(word))) return [];
    const test = formatTomlValue([program, LOAD_ZONES, ...words]);
    const message =
      `Zones not tested: the preflight of ${id} passes with a zone that BIND cannot ` +
      "load at its next start. Run: " +
      shellCommand(["hb", "set", `resource.${id}.preflight`, test]);
    const position = locate(["resource", index, "preflight"]);
    return [{ severity: "warning", file, ...position, message, isAdvice: true }];
  });
  return found.length > 0 && (await runTool(["sh", "-c", SKIPS_ZONES])).status !== 0 ? found : [];
}
