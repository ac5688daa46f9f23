/** crm_simulate and crm_verify, implemented by `hb simulate` and `hb check`. */
import {
  defineOptionParsingTool,
  hasToolOption,
  lastValueOfToolOption,
  type Options,
  parseToolOptions,
  type ToolOptionAliases,
} from "./options.ts";
import {
  failWithUnsupportedFeature,
  type ImitatedToolInvocation,
  type ImitatedToolOutcome,
  printErrorAndReturnExitStatus,
  ToolExitStatus,
} from "./tool.ts";

const SOURCE: ToolOptionAliases = {
  live: "L live-check",
  "file=": "x xml-file",
  pipe: "p xml-pipe",
  verbose: "V verbose",
  quiet: "Q quiet",
};

const SIMULATE: ToolOptionAliases = {
  ...SOURCE,
  run: "R run S simulate",
  scores: "s show-scores",
  more: "A show-attrs c show-failcounts U show-utilization",
  "node-up=": "u node-up",
  "node-down=": "d node-down f node-fail",
  "inject=": "i op-inject",
  "at=": "t set-datetime",
};

/** The syntax of an injected failure (`--op-inject`): `web_monitor_10000@n1=7`. */
const FAILURE = /^(.+)_[a-z_]+_\d+@(.+)=\d+$/;

export function runCrmSimulateCommand(call: ImitatedToolInvocation): ImitatedToolOutcome {
  const read = parseToolOptions(call.args, SIMULATE);
  if (!read.ok) {
    const why = `${read.problem}; see hb help simulate for the supported options`;
    return printErrorAndReturnExitStatus(call, ToolExitStatus.usage, why);
  }
  const source = sourceOf(read.value);
  if (source === null) return withoutSource(call);
  const scenarioArgs: string[] = [];
  for (const [meaning, value] of read.value.given) {
    if (meaning === "node-up" || meaning === "node-down" || meaning === "at") {
      scenarioArgs.push(`--${meaning}`, value ?? "");
    } else if (meaning === "inject") {
      const [, resource, node] = FAILURE.exec(value ?? "") ?? [];
      if (resource === undefined) {
        const why = `Cannot parse ${value}: expected RESOURCE_TASK_INTERVAL@NODE=STATUS`;
        return printErrorAndReturnExitStatus(call, ToolExitStatus.usage, why);
      }
      scenarioArgs.push("--fail", `${resource}@${node}`);
    }
  }
  const scores = hasToolOption(read.value, "scores") ? ["--scores"] : [];
  return { hb: [["simulate", ...source, ...scenarioArgs, ...scores]] };
}

const VERIFY: ToolOptionAliases = { ...SOURCE, "text=": "X xml-text", "save=": "S save-xml" };

export const runCrmVerifyCommand = defineOptionParsingTool(
  VERIFY,
  (options, call): ImitatedToolOutcome => {
    if (hasToolOption(options, "text") || hasToolOption(options, "save")) {
      return failWithUnsupportedFeature(
        call,
        "this crm_verify option",
        "crm_verify --xml-file FILE",
      );
    }
    const source = sourceOf(options);
    if (source === null) return withoutSource(call);
    const [first = ""] = source;
    if (first === "--cib") return { hb: [["simulate", ...source, "--verify"]] };
    return { hb: [["check", ...isTomlFile(first) ? [first] : []]] };
  },
);

/**
 * Returns the `hb simulate` arguments that select the configuration (a file, standard input or the
 * running cluster), or null if no option selects one.
 */
function sourceOf(options: Options): readonly string[] | null {
  const file = lastValueOfToolOption(options, "file");
  if (file !== undefined) return isTomlFile(file) ? [file] : ["--cib", file];
  if (hasToolOption(options, "pipe")) return ["--cib", "-"];
  return hasToolOption(options, "live") ? ["running"] : null;
}

const isTomlFile = (file: string): boolean => file.endsWith(".toml");

const withoutSource = (call: ImitatedToolInvocation): number =>
  printErrorAndReturnExitStatus(
    call,
    ToolExitStatus.error,
    "No configuration source specified: use -L for the running cluster, or -x FILE",
  );
