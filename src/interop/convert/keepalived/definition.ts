/**
 * Converts `vrrp_script`, `vrrp_track_process` and `track_file` to parameters of `ocf:hb:check`.
 */
import { quoteShellArgument } from "../../../base/mod.ts";
import type { KeepalivedDirective } from "./entry.ts";
import { findGlobalDef, topLevelBlocksOf } from "./host.ts";
import type { KeepalivedConversionReporter } from "./reporter.ts";
import { buildPgrepCheckCommand } from "./process_check.ts";
import {
  readKeepalivedNumberInRange,
  readVrrpTrackPriorityWeight,
  type VrrpTrackedCheck,
  type VrrpTrackPriorityWeight,
} from "./tracked.ts";

type Params = Readonly<Record<string, string | number>>;
type Directives = ReadonlyMap<string, KeepalivedDirective>;

export interface KeepalivedCheckDefinition {
  readonly params: Params;
  /** The check interval, in seconds. */
  readonly interval: number;
  readonly weight: VrrpTrackPriorityWeight;
  /** The lines of keepalived.conf that define the check. An interface check has none. */
  readonly lines: Readonly<
    Record<"block" | "params" | "interval" | "weight", readonly KeepalivedDirective[]>
  >;
}

interface Kind {
  readonly blocks: readonly string[];
  readonly words: readonly string[];
  readonly defaultWeight: number;
  /**
   * Converts the directives in a check's keepalived.conf block to resource parameters. Returns null
   * if the directives do not specify what to check.
   */
  readonly paramsOf: (
    directives: Directives,
    reporter: KeepalivedConversionReporter,
  ) => Params | null;
}

/**
 * The block names, keywords and defaults of each kind of check. Sources: keepalived.conf(5), "VRRP
 * script(s)", "VRRP track processes", "Track files".
 */
const KINDS: Readonly<Record<Exclude<VrrpTrackedCheck["kind"], "track_interface">, Kind>> = {
  track_script: {
    blocks: ["vrrp_script"],
    words: ["script", "interval", "timeout", "weight", "rise", "fall", "user", "init_fail"],
    defaultWeight: 0,
    paramsOf: scriptParams,
  },
  track_process: {
    blocks: ["vrrp_track_process"],
    words: [
      "process",
      "param_match",
      "weight",
      "quorum",
      "quorum_max",
      "delay",
      "fork_delay",
      "terminate_delay",
      "full_command",
    ],
    // The manual gives a default weight of 1, but keepalived uses 0.
    defaultWeight: 0,
    paramsOf: processParams,
  },
  track_file: {
    blocks: ["track_file", "vrrp_track_file"],
    words: ["file", "weight", "init_file"],
    defaultWeight: 1,
    paramsOf: fileParams,
  },
};

/**
 * Reads the definition of a tracked check from its host's file. Reports an error and returns null
 * if it is missing or unusable.
 */
export function readKeepalivedCheckDefinition(
  { host, kind, name, entry }: VrrpTrackedCheck,
  reporter: KeepalivedConversionReporter,
): KeepalivedCheckDefinition | null {
  if (kind === "track_interface") return interfaceUp(name);
  const { blocks, words, defaultWeight, paramsOf } = KINDS[kind];
  const block = blocks.flatMap((one) => topLevelBlocksOf(host, one)).find(({ args }) =>
    args[0] === name
  );
  if (block === undefined) {
    reporter.refused(
      entry,
      `${blocks[0]} ${name} is not defined; keepalived ignored this reference`,
    );
    return null;
  }
  const directives = new Map<string, KeepalivedDirective>();
  for (const line of block.block ?? []) {
    if (words.includes(line.keyword)) directives.set(line.keyword, line);
    else reporter.reportFromTable(line, new Map(), words);
  }
  const user = kind === "track_script"
    ? directives.get("user") ?? findGlobalDef(host, "script_user")
    : undefined;
  if (user !== undefined) directives.set("user", user);
  const params = paramsOf(directives, reporter);
  if (params === null) {
    reporter.refused(
      block,
      `this block does not specify what to check; keepalived ignored ${name}`,
    );
    return null;
  }
  const weight = directives.get("weight");
  return {
    params,
    interval: readKeepalivedNumberInRange(directives, "interval", [1, 86_400], reporter) ?? 1,
    weight: (weight && readVrrpTrackPriorityWeight(weight, weight.args, reporter)) ??
      { value: defaultWeight, isReversed: false },
    lines: {
      block: [block],
      params: [...directives].flatMap(([word, line]) =>
        /^(interval|weight)$/.test(word) ? [] : [line]
      ),
      interval: [directives.get("interval") ?? []].flat(),
      weight: [weight ?? []].flat(),
    },
  };
}

function scriptParams(
  directives: Directives,
  reporter: KeepalivedConversionReporter,
): Params | null {
  const script = directives.get("script");
  const command = script?.args.join(" ");
  if (!script || !command) return null;
  if (
    /\b(stop|killall|pkill)( -(?!0)\w+)* keepalived(\.service)?(?![\w-])|\bkeepalived stop\b/.test(
      command,
    )
  ) {
    reporter.left(script, "this check stops keepalived, which does not affect hb; make it exit 1");
  } else if (/[|&;]/.test(command.replaceAll(/\\.|"[^"]*"|'[^']*'|>&\d/g, ""))) {
    reporter.left(
      script,
      "hb runs this command in a shell, but keepalived 2 passes |, & and ; to the program as " +
        "arguments; quote them unless you want shell operators",
    );
  }
  const account = directives.get("user");
  const [user, group = user] = account?.args ?? [];
  if (account !== undefined && group !== user) {
    reporter.left(
      account,
      `hb runs checks with the groups of ${user}; verify that they include ${group}`,
    );
  }
  const integer = (word: string, max: number): Params => {
    const value = readKeepalivedNumberInRange(directives, word, [1, max], reporter);
    return value === null ? {} : { [word]: Math.ceil(value) };
  };
  return {
    command,
    ...integer("fall", 1000),
    ...integer("rise", 1000),
    ...integer("timeout", 86_400),
    ...user === undefined ? { default_user: "keepalived_script" } : { user },
    ...directives.has("init_fail") ? { init_fail: "true" } : {},
  };
}

/**
 * Converts `vrrp_track_process` to parameters of `ocf:hb:check`. keepalived specifies delays in
 * seconds, but hb counts checks, which run once per second. A delay of N seconds therefore becomes
 * a `fall` or `rise` count of N + 1.
 */
function processParams(
  directives: Directives,
  reporter: KeepalivedConversionReporter,
): Params | null {
  const command = buildPgrepCheckCommand(directives, reporter);
  const delay = (param: string, word: string): Params => {
    const seconds = readKeepalivedNumberInRange(directives, directives.has(word) ? word : "delay", [
      0,
      3600,
    ], reporter);
    return seconds ? { [param]: Math.ceil(seconds) + 1 } : {};
  };
  return command === null
    ? null
    : { command, ...delay("fall", "terminate_delay"), ...delay("rise", "fork_delay") };
}

function fileParams(directives: Directives, reporter: KeepalivedConversionReporter): Params | null {
  const file = directives.get("file")?.args[0];
  if (!file) return null;
  const init = directives.get("init_file");
  if (init === undefined) return { file };
  const value = init.args.find((word) => word !== "overwrite") ?? "0";
  const isInteger = /^[+-]?\d{1,10}$/.test(value);
  if (!isInteger) reporter.refused(init, `${value} is not an integer; using 0`);
  return {
    file,
    init_file: isInteger ? Number(value) : 0,
    ...init.args.includes("overwrite") ? { overwrite: "true" } : {},
  };
}

const interfaceUp = (name: string): KeepalivedCheckDefinition => ({
  params: { command: `grep -qx 1 /sys/class/net/${quoteShellArgument(name)}/carrier` },
  interval: 1,
  weight: { value: 0, isReversed: false },
  lines: { block: [], params: [], interval: [], weight: [] },
});
