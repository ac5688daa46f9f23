/** Changes cluster.toml on all nodes. Every command that edits the configuration ends here. */
import { type ConfigEdit, formatProblem, parseConfig } from "../config/mod.ts";
import type { ClusterConfig, NodeName } from "../model/mod.ts";
import { listOf, type StatusDocument } from "../status/mod.ts";
import { orderAndWait, type Progress, WAITING } from "./await_effect.ts";
import { checkAgainst, RUNNING } from "./check_against.ts";
import type { Given, Option } from "./command.ts";
import { askConfig, askStatus, fail } from "./daemon.ts";
import { ExitCode } from "./exit_code.ts";
import type { World } from "./world.ts";

/** Of `hb apply --check`: something would change. */
const WOULD_CHANGE = 2;

export const CHANGE_OPTIONS: readonly Option[] = [
  { name: "dry-run", help: "Show the changes and resulting actions without applying them" },
  {
    name: "check",
    help: `Like --dry-run, but exit with status ${WOULD_CHANGE} if anything would change`,
  },
  ...WAITING.filter(({ name }) => name !== "no-wait"),
];

export interface Change {
  /** Completes "Cannot …", for example "set defaults.stickiness". It contains no secret. */
  readonly what: string;
  readonly edit: ConfigEdit;
  /** The file name for error messages. The default is cluster.toml. */
  readonly file?: string;
  /** Runs after the preview. False cancels the change. */
  readonly approve?: () => boolean;
}

/** Edits the active configuration, then validates, previews and applies the result. */
export async function changeConfig(
  { what, edit, file = "cluster.toml", approve = () => true }: Change,
  given: Given,
  world: World,
): Promise<number> {
  const before = await askConfig(given, world);
  if (!before.ok) return fail(before.problem, world);
  const edited = edit(before.value);
  if (edited.ok) return await give(edited.value, file, before.value, approve, given, world);
  world.complain(`Cannot ${what}: ${edited.problem}`);
  return ExitCode.couldNot;
}

/** @param before the text in force. */
async function give(
  text: string,
  file: string,
  before: string,
  approve: () => boolean,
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
  if (!approve()) return ExitCode.couldNot;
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
