/** `hb apply` and `hb set`: one cluster.toml for all nodes, which take it together or not at all. */
import { editToml, formatProblem, parseConfig, tomlValue } from "../config/mod.ts";
import type { ClusterConfig, NodeName } from "../model/mod.ts";
import { listOf, type StatusDocument } from "../status/mod.ts";
import { orderAndWait, type Progress, WAITING } from "./await_effect.ts";
import { checkAgainst, RUNNING } from "./check_against.ts";
import type { Command, Given, Option } from "./command.ts";
import { askConfig, askStatus, fail } from "./daemon.ts";
import { ExitCode } from "./exit_code.ts";
import type { World } from "./world.ts";

/** Of `hb apply --check`: something would change. */
const WOULD_CHANGE = 2;

const OPTIONS: readonly Option[] = [
  { name: "dry-run", help: "Show the changes and resulting actions without applying them" },
  {
    name: "check",
    help: `Like --dry-run, but exit with status ${WOULD_CHANGE} if anything would change`,
  },
  ...WAITING.filter(({ name }) => name !== "no-wait"),
];

const HOW =
  "Every online node validates the file first. If any node rejects it, nothing changes.\n" +
  "Otherwise, each node saves its cluster.toml as cluster.toml.old, installs the new file\n" +
  "and loads it. Unchanged resources are not affected. An offline node receives the file\n" +
  "when it rejoins. This command requires root because the file specifies commands to run.";

export const apply: Command = {
  name: "apply",
  operands: "FILE",
  summary: "Apply a cluster.toml to all nodes, or to none if one rejects it",
  details: `${HOW}\n\n` +
    "If the file is already active, hb reports that and changes nothing.",
  examples: [
    { args: "new.toml --dry-run", purpose: "Preview the changes" },
    { args: "new.toml", purpose: "Apply the file to all nodes" },
  ],
  options: OPTIONS,
  run: async (given, world) => {
    const file = given.operands[0] ?? "";
    const text = await world.readFile(file);
    if (!text.ok) {
      world.complain(`Cannot read ${file}: ${text.problem}`);
      return ExitCode.badConfig;
    }
    const before = await askConfig(given, world);
    if (!before.ok) return fail(before.problem, world);
    return await give(text.value, file, before.value, given, world);
  },
};

export const set: Command = {
  name: "set",
  operands: "PATH [VALUE]",
  summary: "Change one value in cluster.toml on all nodes",
  details: "PATH is TABLE.KEY, such as defaults.stickiness, or TABLE.NAME.KEY, such as\n" +
    "resource.nginx.monitor or resource.vip.params.address. hb preserves the file's comments\n" +
    "and order, and distributes the edited file in the same way as hb apply.\n\n" +
    HOW,
  examples: [
    { args: "resource.nginx.monitor 5s", purpose: "Monitor nginx every 5 seconds" },
    { args: "defaults.stickiness --unset", purpose: "Restore the default stickiness" },
  ],
  options: [{ name: "unset", help: "Remove the key so that its default applies" }, ...OPTIONS],
  run: async (given, world) => {
    const [path = "", typed] = given.operands;
    if ((typed === undefined) !== given.flags.has("unset")) {
      world.complain(`Cannot set ${path}: specify either a value or --unset`);
      return ExitCode.usage;
    }
    const before = await askConfig(given, world);
    if (!before.ok) return fail(before.problem, world);
    const edited = formsOf(typed).map((value) => editToml(before.value, path, value));
    const good = edited.find((one) => one.ok && parseConfig(one.value, path).config !== null);
    const first = good ?? edited[0];
    if (first?.ok) return await give(first.value, "cluster.toml", before.value, given, world);
    world.complain(`Cannot set ${path}: ${first?.problem}`);
    return ExitCode.couldNot;
  },
};

/** As TOML reads it, and as a text: `10` may be a number, and `10s` can only be a text. */
const formsOf = (typed: string | undefined): readonly (string | null)[] =>
  typed === undefined ? [null] : [typed, tomlValue(typed)];

/** @param before the text in force. */
async function give(
  text: string,
  file: string,
  before: string,
  given: Given,
  world: World,
): Promise<number> {
  const { config, problems } = parseConfig(text, file);
  const known = parseConfig(before, file).problems.map(({ message }) => message);
  const news = problems.filter(({ message }) => !known.includes(message));
  news.forEach((problem) => world.complain(formatProblem(problem)));
  if (config === null) {
    world.complain(`Cannot apply ${file}: fix the errors above; nothing was changed`);
    return ExitCode.badConfig;
  }
  const status = await askStatus(given, world);
  if (!status.ok) return fail(status.problem, world);
  const { nodes } = status.value.snapshot;
  if (before === text && nodes.every(({ sameConfig }) => sameConfig !== false)) {
    world.print("No changes: this configuration is already active on all online nodes");
    return ExitCode.done;
  }
  const compared = await checkAgainst(config, RUNNING, given, world);
  if (given.flags.has("check")) return WOULD_CHANGE;
  if (compared !== ExitCode.done || given.flags.has("dry-run")) return compared;
  return await replace(text, file, config, given, world);
}

async function replace(
  text: string,
  file: string,
  config: ClusterConfig,
  given: Given,
  world: World,
): Promise<number> {
  const looked = await orderAndWait(
    {
      what: `apply ${file}`,
      path: "/control/give-file",
      body: { text },
      asked: "",
      judge: (document) => judge(document, "can"),
    },
    given,
    world,
  );
  if (looked !== ExitCode.done) {
    world.complain("Nothing was changed");
    return looked;
  }
  return await orderAndWait(
    {
      what: `apply ${file}`,
      path: "/control/apply-file",
      body: { text },
      asked: "",
      judge: (document) => judge(document, "has", config),
    },
    given,
    world,
  );
}

/** How far the nodes that are there have come with the file. */
function judge(
  { snapshot: { given, nodes, config: { next } } }: StatusDocument,
  wanted: "can" | "has",
  config: ClusterConfig | null = null,
): Progress {
  const isHere = (name: NodeName) =>
    nodes.some((node) => node.name === name && ["heard", "self"].includes(node.because));
  const here = nodes.map(({ name }) => name).filter(isHere);
  const saying = (...words: readonly string[]) =>
    given?.verdicts.filter(({ node, word }) => isHere(node) && words.includes(word)) ?? [];
  const refusals = saying("cannot").map(({ node, why }) =>
    `${node} rejected the configuration: ${why}`
  );
  const said = saying("cannot", wanted, "has").map(({ node }) => node);
  const late = here.filter((name) => !said.includes(name));
  if (late.length > 0) {
    const silent = `${listOf(late)} ${late.length === 1 ? "has" : "have"} not responded`;
    return { kind: "waiting", what: [...refusals, silent].join("; ") };
  }
  if (refusals.length > 0) return { kind: "failed", text: refusals.join("; ") };
  if (wanted === "can") return { kind: "done", text: `${listOf(here)} accepted the configuration` };
  if (next !== null) {
    const why = next.awaited.map((one) => one.node === null ? one.why : `${one.node}: ${one.why}`);
    return {
      kind: "waiting",
      what: why.join("; ") || "the nodes have not yet agreed on the configuration",
    };
  }
  const away = (config?.nodes ?? []).map(({ name }) => name).filter((name) => !isHere(name));
  return {
    kind: "done",
    text: `The configuration is active on ${listOf(here)}`,
    more: away.map((name) => `${name} is offline and will receive it after rejoining`),
  };
}
