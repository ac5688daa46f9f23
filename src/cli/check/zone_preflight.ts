/** Names the preflight that `hb setup` wrote for BIND up to release 0.9.0, which loads no zone. */
import { shellCommand } from "../../base/mod.ts";
import { type ConfigParseResult, type ConfigProblem, formatTomlValue } from "../../config/mod.ts";
import { LOAD_ZONES, UNKNOWN_INFLUENCE } from "../../model/mod.ts";
import type { CliIo } from "../io.ts";
import { toleratesBadZone } from "../ssh/bad_zones.ts";

export async function adviseOnZones(
  { config, locate }: ConfigParseResult,
  file: string,
  { runTool }: Pick<CliIo, "runTool">,
): Promise<readonly ConfigProblem[]> {
  const found: ConfigProblem[] = [];
  for (const [index, { id, agent, preflight }] of config?.resources.entries() ?? []) {
    const [program, ...words] = preflight ?? [];
    if (program !== "named-checkconf" || words.some((word) => /^-\w*z/.test(word))) continue;
    const test = [program, LOAD_ZONES, ...words];
    // Advice is not worth a scan of the files, so the test runs as named's user, or else as nobody.
    const script = toleratesBadZone(agent, test, UNKNOWN_INFLUENCE);
    if ((await runTool(["sh", "-c", script])).status === 0) continue;
    const command = shellCommand(["hb", "set", `resource.${id}.preflight`, formatTomlValue(test)]);
    const message = `Zones not tested: the preflight of ${id} passes with a zone that BIND ` +
      `cannot load at its next start. Run: ${command}`;
    const position = locate(["resource", index, "preflight"]);
    found.push({ severity: "warning", file, ...position, message, isAdvice: true });
  }
  return found;
}
