/**
 * Finds the calls of Pacemaker's tools in the source of a resource agent (shell, Perl or Python).
 * It follows variables that hold a command or an XPath, and gives other variables a sample value.
 */

const TOOL = "crm_(?:attribute|diff|error|failcount|master|mon|node|resource|rule|shadow|" +
  "simulate|standby|ticket|verify)|attrd_updater|cibadmin|crmadmin|pacemakerd|stonith_admin";

/**
 * Matches a tool name followed by an option or a variable, which excludes mere mentions in prose.
 */
const CALL = new RegExp(`(?<![\\w$])(${TOOL})"?\\s+(?=-|\\$)`, "g");
const HOLDS_TOOL = new RegExp(`^(?:[^\\s(\`]*/)?(?:${TOOL})\\b`);
const ASSIGNMENT = /^\s*(?:local |my \$)?(\w+)\s*(\+?)=\s*"?(.*?)"?;?$/;
const VARIABLE = /\$\{(\w+)[^}]*\}|\$(\w+|[@*])/g;
const WORD = /\s*(?!\d>)((?:"[^"]*"|'[^']*'|[^\s"'`|&;<>()}])+)/gy;
const UNKNOWN = "UNKNOWN";

/**
 * Returns the command line of each Pacemaker tool call in an agent's source. Variables are replaced
 * with sample values that fit the test cluster in `call_tool.ts`.
 */
export function extractToolCalls(source: string): readonly (readonly string[])[] {
  const lines = logicalLines(source);
  const variables = new Map<string, string>();
  // Collect the variables that hold commands first, because a function may use one that is assigned
  // further down.
  for (const line of lines) assign(line, variables);
  return lines.flatMap((line) => {
    if (assign(line, variables)) return [];
    const expanded = line.replace(/"(\$[A-Z_]+)"(?= -)/g, "$1").replace(
      VARIABLE,
      (all, one, other) => variables.get(one ?? other) ?? all,
    );
    return [...expanded.matchAll(CALL)]
      .map((
        match,
      ) => [match[1] ?? "", ...argumentsOf(expanded.slice(match.index + match[0].length))])
      .filter((words) => words.some((word) => word.startsWith("-")));
  });
}

/**
 * Splits an agent's source into lines, joins continued lines, and removes comments and the XML
 * meta-data. Tool calls from Python or through ocf-shellfuncs wrappers are rewritten as plain shell
 * commands.
 */
const logicalLines = (source: string): readonly string[] =>
  source
    .replace(/<resource-agent[^]*?<\/resource-agent>/g, "")
    .replace(/^\s*#.*$/gm, "")
    .replace(/\\+\n/g, " ")
    .replaceAll('\\"', '"')
    .replace(
      /_exec\(([^)]*)\)/g,
      (_, list: string) =>
        list.split(/,\s*/).map((word) => word.startsWith('"') ? word.slice(1, -1) || '""' : "$x")
          .join(" "),
    )
    .replaceAll("ocf_promotion_score ", "crm_attribute -p ")
    .replaceAll("crm_mon_no_validation ", "crm_mon ")
    .split("\n");

/**
 * If the line assigns a tool command or an XPath to a variable, records it in `variables` and
 * returns true.
 */
function assign(line: string, variables: Map<string, string>): boolean {
  const [, name = "", append, value = ""] = ASSIGNMENT.exec(line) ?? [];
  if (name !== "xpath" && !HOLDS_TOOL.test(value)) return false;
  variables.set(name, (append ? variables.get(name) : "") + value);
  return true;
}

function argumentsOf(text: string): readonly string[] {
  const plain = text.replace(/\$\([^)]*\)/g, UNKNOWN).replace(VARIABLE, UNKNOWN);
  const words = [...plain.matchAll(WORD)]
    .map(([, word = ""]) => word.replace(/"([^"]*)"|'([^']*)'/g, "$1$2"));
  return words.map((word, index) =>
    word.replaceAll(UNKNOWN, sampleFor(/^(--[\w-]+)=/.exec(word)?.[1] ?? words[index - 1] ?? ""))
  );
}

function sampleFor(option: string): string {
  if (["-N", "--node", "--reboot"].includes(option)) return "n1";
  return ["-r", "--resource"].includes(option) ? "pg" : "1";
}
