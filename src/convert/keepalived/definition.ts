/** `vrrp_script`, `vrrp_track_process`, `track_file`: what is looked at, as a command that says yes or no. */
import type { Entry } from "./entry.ts";
import { blocksOf, type Host } from "./host.ts";
import type { Judge } from "./judge.ts";
import { numberOf, readWeight, type Tracked, type Weight } from "./tracked.ts";

export interface Definition {
  /** For `sh -c`; its exit status is the answer. */
  readonly command: string;
  /** Further parameters of `ocf:hb:check`. */
  readonly params: Readonly<Record<string, string | number>>;
  /** Seconds between two looks. */
  readonly interval: number;
  readonly weight: Weight;
  /** The lines that say so; an interface has none. */
  readonly lines: {
    readonly block: readonly Entry[];
    readonly command: readonly Entry[];
    readonly interval: readonly Entry[];
    readonly weight: readonly Entry[];
  };
}

interface Kind {
  readonly blocks: readonly string[];
  readonly words: readonly string[];
  readonly usualWeight: number;
  /** Null: it is no yes or no. */
  readonly commandOf: (said: ReadonlyMap<string, Entry>) => string | null;
}

/** Sources: keepalived.conf(5), "VRRP script(s)", "VRRP track processes", "Track files". */
const KINDS: Readonly<Record<Exclude<Tracked["kind"], "track_interface">, Kind>> = {
  track_script: {
    blocks: ["vrrp_script"],
    words: ["script", "interval", "timeout", "weight", "rise", "fall", "user", "init_fail"],
    usualWeight: 0,
    commandOf: (said) => said.get("script")?.args.join(" ") || null,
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
    usualWeight: 1,
    commandOf: processCommand,
  },
  track_file: {
    blocks: ["track_file", "vrrp_track_file"],
    words: ["file", "weight", "init_file"],
    usualWeight: 1,
    commandOf: (said) => {
      const file = said.get("file")?.args[0];
      return file === undefined ? null : `test "$(head -n 1 ${shellWord(file)})" -eq 0`;
    },
  },
};

/** Null: there is none that could be carried over, which has been told. */
export function definitionOf(
  { kind, name, entry }: Tracked,
  hosts: readonly Host[],
  judge: Judge,
): Definition | null {
  if (kind === "track_interface") return interfaceUp(name);
  const { blocks, words, usualWeight, commandOf } = KINDS[kind];
  const [first, ...others] = hosts.flatMap((host) =>
    blocks.flatMap((block) => blocksOf(host, block)).filter(({ args }) => args[0] === name)
      .slice(0, 1)
  );
  if (first === undefined) {
    judge.refused(entry, `${blocks[0]} ${name} is not defined; keepalived ignored this reference`);
    return null;
  }
  for (const other of others) compare(first, other, judge);
  const said = new Map((first.block ?? []).map((line) => [line.keyword, line]));
  for (const line of first.block ?? []) {
    if (!words.includes(line.keyword)) judge.byTable(line, new Map(), words);
  }
  const command = commandOf(said);
  if (command === null) {
    judge.refused(first, `this block does not specify what to check; keepalived ignored ${name}`);
    return null;
  }
  const number = (word: string, most: number) => numberOf(said, word, [1, most], judge);
  const user = said.get("user")?.args[0];
  const weight = said.get("weight");
  return {
    command,
    params: {
      ...defined("fall", number("fall", 1000)),
      ...defined("rise", number("rise", 1000)),
      ...defined("timeout", number("timeout", 86_400)),
      ...defined("user", user ?? null),
    },
    interval: number("interval", 86_400) ?? 1,
    weight: (weight && readWeight(weight, weight.args, judge)) ??
      { value: usualWeight, isReversed: false },
    lines: {
      block: [first],
      command: [...said].flatMap(([word, line]) => /^(interval|weight)$/.test(word) ? [] : [line]),
      interval: [said.get("interval") ?? []].flat(),
      weight: [weight ?? []].flat(),
    },
  };
}

const defined = <Value extends string | number>(name: string, value: Value | null) =>
  value === null ? {} : { [name]: value };

/** All nodes make the same check. */
function compare(first: Entry, other: Entry, judge: Judge): void {
  judge.cite([other]);
  for (const line of other.block ?? []) {
    const isSame = first.block?.some(({ statement }) => statement.text === line.statement.text);
    if (isSame) judge.cite([line]);
    else {judge.left(
        line,
        `hb runs the same check on all nodes; using the definition in ${first.statement.file}`,
      );}
  }
}

const interfaceUp = (name: string): Definition => ({
  command: `grep -qx 1 /sys/class/net/${shellWord(name)}/carrier`,
  params: {},
  interval: 1,
  weight: { value: 0, isReversed: false },
  lines: { block: [], command: [], interval: [], weight: [] },
});

/** The kernel keeps 15 characters of a process's name. */
const COMM = 15;

function processCommand(said: ReadonlyMap<string, Entry>): string | null {
  const words = said.get("process")?.args ?? [];
  const [program = ""] = words;
  if (program === "") return null;
  const isWhole = words.length > 1 || said.has("full_command");
  const name = program.split("/").at(-1) ?? "";
  const pattern = shellWord(literally(isWhole ? words.join(" ") : name.slice(0, COMM)));
  const option = isWhole ? "-fx" : "-x";
  const [least, most] = ["quorum", "quorum_max"].map((word) => said.get(word)?.args[0]);
  if (least === undefined && most === undefined) return `pgrep ${option} ${pattern}`;
  const count = `"$(pgrep -c${option.slice(1)} ${pattern})"`;
  return [
    ...least === undefined ? [] : [`test ${count} -ge ${shellWord(least)}`],
    ...most === undefined ? [] : [`test ${count} -le ${shellWord(most)}`],
  ].join(" && ");
}

/** As a regular expression that means nothing but itself. */
const literally = (text: string): string => text.replaceAll(/[.*+?^${}()|[\]\\]/g, "\\$&");

const shellWord = (text: string): string =>
  /^[\w./:@%+=-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
