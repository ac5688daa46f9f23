/**
 * Every tool call in the installed resource agents is either supported or listed in the manual as
 * unsupported.
 */
import { assert, assertEquals } from "@std/assert";
import { statOrNull } from "../../../src/host/file/stat.ts";
import {
  didToolCallFailWithMessage,
  TOOL_NAMES_ON_AGENT_PATH,
} from "../../../src/interop/tools/mod.ts";
import { callTool } from "../../unit/interop/tools/call_tool.ts";
import { extractToolCalls } from "./extract_calls.ts";
import { readPage, sectionText } from "../../contracts/docs/markdown.ts";

const ROOT: string = Deno.env.get("OCF_ROOT") ?? "/usr/lib/ocf";

interface AgentCall {
  readonly agent: string;
  readonly words: readonly string[];
}

const callsIn = (directory: string): readonly AgentCall[] =>
  [...Deno.readDirSync(directory)].flatMap(({ name, isDirectory, isFile }) => {
    const path = `${directory}/${name}`;
    if (isDirectory) return callsIn(path);
    return isFile ? extractToolCalls(sourceOf(path)).map((words) => ({ agent: name, words })) : [];
  });

/**
 * Reads an agent's source. For the MySQL agents it prepends mysql-common.sh, which defines the
 * variables that hold their tool commands.
 */
function sourceOf(path: string): string {
  const source = Deno.readTextFileSync(path);
  return source.includes("/mysql-common.sh")
    ? Deno.readTextFileSync(`${ROOT}/lib/heartbeat/mysql-common.sh`) + source
    : source;
}

/**
 * Parses the manual's table "Unsupported calls", whose first column lists tool calls and whose
 * second lists agents.
 */
function documentedCalls(): readonly AgentCall[] {
  const table = sectionText(readPage("docs/reference/agent-tools.md"), "## Unsupported calls");
  const codeIn = (cell = ""): string[] => cell.split("`").filter((_, index) => index % 2 === 1);
  return table.split("\n").map((row) => row.split("|")).flatMap(([, calls, agents]) =>
    codeIn(calls).flatMap((one) =>
      codeIn(agents).map((agent) => ({ agent, words: one.split(" ") }))
    )
  );
}

const covers = (entry: AgentCall, { agent, words }: AgentCall): boolean =>
  entry.agent === agent &&
  entry.words.every((word) => words.some((each) => each.split("=")[0] === word));

async function isRefused({ words }: AgentCall): Promise<boolean> {
  if (!TOOL_NAMES_ON_AGENT_PATH.includes(words[0] ?? "")) return true;
  const typed = words.map((word) => word.replaceAll(" ", "_")).join(" ");
  const { status, complaints } = await callTool(typed, { env: { OCF_RESOURCE_INSTANCE: "pg" } });
  return status !== null && didToolCallFailWithMessage(status, complaints);
}

Deno.test("extractToolCalls finds calls through variables, in substitutions and in Python", () => {
  const source = `# crm_node -l
    score() { $ATTR -N $(crm_node -n) \\
      -v "a $1" 2>/dev/null; }
    ATTR="\${HA_SBIN_DIR}/crm_attribute -l reboot"
    echo "crm_mon failed"
    helper._exec("crm_ticket",
      "--ticket", name)`;
  assertEquals(extractToolCalls(source), [
    ["crm_attribute", "-l", "reboot", "-N", "n1", "-v", "a 1"],
    ["crm_node", "-n"],
    ["crm_ticket", "--ticket", "1"],
  ]);
});

Deno.test({
  name:
    "hb refuses an installed agent's call to a Pacemaker tool if and only if the manual lists the call as unsupported",
  ignore: statOrNull(`${ROOT}/resource.d/heartbeat`) === null,
  fn: async () => {
    const [calls, documented] = [callsIn(ROOT), documentedCalls()];
    assert(calls.length > 200, `found only ${calls.length} calls`);
    const mismatches = new Set<string>();
    for (const one of calls) {
      const isListed = documented.some((entry) => covers(entry, one));
      if (await isRefused(one) === isListed) continue;
      const problem = isListed ? "listed, but answered" : "refused, but not listed";
      mismatches.add(`${one.agent}: ${one.words.join(" ")}: ${problem}`);
    }
    assertEquals([...mismatches], []);
  },
});
