/** Warns of the files of other users that a server reads as root. */
import type { ConfigParseResult, ConfigProblem } from "../../config/mod.ts";
import { listUserIncludesLazily, testsAsRootLazily } from "../../daemon/mod.ts";
import { isSyntaxTest } from "../../model/mod.ts";
import { formatAbbreviatedList } from "../../views/status/mod.ts";
import type { CliIo } from "../io.ts";

/** The finding is advice, because a CMS often requires this layout. */
export async function adviseOnUserIncludes(
  { config, locate }: ConfigParseResult,
  file: string,
  { runTool }: Pick<CliIo, "runTool">,
): Promise<readonly ConfigProblem[]> {
  const findings: ConfigProblem[] = [];
  for (const [index, resource] of config?.resources.entries() ?? []) {
    const { id, agent, preflight = [] } = resource;
    if (!isSyntaxTest(preflight)) continue;
    const includes = await listUserIncludesLazily(resource, runTool);
    if (includes.length === 0 || !await testsAsRootLazily(agent)) continue;
    const message = `Non-root users can modify the configuration of ${id}: ` +
      `${formatAbbreviatedList(includes)}. They can act as root, because the preflight reads it. ` +
      "If they need not edit it, let only root write to it and to its directories";
    const position = locate(["resource", index, "preflight"]);
    findings.push({ severity: "warning", file, ...position, message, isAdvice: true });
  }
  return findings;
}
