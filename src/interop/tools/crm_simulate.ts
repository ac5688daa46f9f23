/** crm_simulate and crm_verify, implemented by `hb simulate` and `hb check`. */
import { has, type Options, readOptions, type Spellings, valueOf, withOptions } from "./options.ts";
import { type Call, Exit, fail, lacks, type Outcome } from "./tool.ts";

const SOURCE: Spellings = {
  live: "L live-check",
  "file=": "x xml-file",
  pipe: "p xml-pipe",
  verbose: "V verbose",
  quiet: "Q quiet",
};

const SIMULATE: Spellings = {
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

export function crmSimulate(call: Call): Outcome {
  const read = readOptions(call.args, SIMULATE);
  if (!read.ok) {
    const why = `${read.problem}; see hb help simulate for the supported options`;
    return fail(call, Exit.usage, why);
  }
  const source = sourceOf(read.value);
  if (source === null) return withoutSource(call);
  const supposed: string[] = [];
  for (const [meaning, value] of read.value.given) {
    if (meaning === "node-up" || meaning === "node-down" || meaning === "at") {
      supposed.push(`--${meaning}`, value ?? "");
    } else if (meaning === "inject") {
      const [, resource, node] = FAILURE.exec(value ?? "") ?? [];
      if (resource === undefined) {
        const why = `Cannot parse ${value}: expected RESOURCE_TASK_INTERVAL@NODE=STATUS`;
        return fail(call, Exit.usage, why);
      }
      supposed.push("--fail", `${resource}@${node}`);
    }
  }
  const scores = has(read.value, "scores") ? ["--scores"] : [];
  return { hb: [["simulate", ...source, ...supposed, ...scores]] };
}

const VERIFY: Spellings = { ...SOURCE, "text=": "X xml-text", "save=": "S save-xml" };

export const crmVerify = withOptions(VERIFY, (options, call): Outcome => {
  if (has(options, "text") || has(options, "save")) {
    return lacks(call, "this crm_verify option", "crm_verify --xml-file FILE");
  }
  const source = sourceOf(options);
  if (source === null) return withoutSource(call);
  const [first = ""] = source;
  if (first === "--cib") return { hb: [["simulate", ...source, "--verify"]] };
  return { hb: [["check", ...isOwn(first) ? [first] : []]] };
});

/**
 * Returns the operands for `hb simulate`, or null if no option specifies a configuration source.
 */
function sourceOf(options: Options): readonly string[] | null {
  const file = valueOf(options, "file");
  if (file !== undefined) return isOwn(file) ? [file] : ["--cib", file];
  if (has(options, "pipe")) return ["--cib", "-"];
  return has(options, "live") ? ["running"] : null;
}

const isOwn = (file: string): boolean => file.endsWith(".toml");

const withoutSource = (call: Call): number =>
  fail(
    call,
    Exit.error,
    "No configuration source specified: use -L for the running cluster, or -x FILE",
  );
