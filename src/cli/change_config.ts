/** Changes cluster.toml on all nodes. Every command that edits the configuration ends here. */
import { type ConfigEdit, formatProblem, hashOfText, parseConfig } from "../config/mod.ts";
import type { Snapshot } from "../node/mod.ts";
import { listOf } from "../status/mod.ts";
import { newAgentWarnings } from "./agent_warnings.ts";
import { timeoutOf, WAITING } from "./await_effect.ts";
import { checkAgainst, RUNNING } from "./check_against.ts";
import type { Given, Option } from "./command.ts";
import { commitChange, type CommitResult } from "./commit_change.ts";
import { askConfig, askStatus, fail } from "./daemon.ts";
import { ExitCode } from "./exit_code.ts";
import { inSeconds } from "./format.ts";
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
  /** Names the source if the edit replaces the whole text. Such an edit is not repeated. */
  readonly file?: string;
  /** The caller has already printed the new text's warnings. */
  readonly hasWarned?: boolean;
  /** Runs after the preview. False cancels the change. */
  readonly approve?: () => boolean;
  /** Overwrites files that differ between the nodes. */
  readonly force?: boolean;
  /** Removes a majority that is lost permanently. */
  readonly withoutQuorum?: boolean;
}

/**
 * Edits the loaded configuration, then validates, previews and commits the result. If another change
 * commits first, the edit is repeated on the new text.
 */
export async function changeConfig(change: Change, given: Given, world: World): Promise<number> {
  const { what, force = false, withoutQuorum = false } = change;
  const timeout = timeoutOf(given, world);
  if (timeout === null) return ExitCode.usage;
  const id = hashOfText(world.randomBytes(16).join());
  const login = world.environment("SUDO_USER") || null;
  let edited: { readonly base: string; readonly text: string } | undefined;
  let start: number | undefined;
  for (;;) {
    const before = await askConfig(given, world, "loaded");
    if (!before.ok) return fail(before.problem, world);
    const base = hashOfText(before.value);
    if (edited?.base !== base) {
      if (edited !== undefined) {
        // A whole file would undo the other change, which its author has not seen.
        if (change.file !== undefined && before.value !== edited.text) {
          const why = "the configuration changed in the meantime; see hb config history";
          return report(what, { kind: "conflict", why }, 0, world);
        }
        world.print("The configuration changed in the meantime; repeating the edit");
      }
      const text = await prepare(change, before.value, given, world);
      if (typeof text === "number") return text;
      edited = { base, text };
    }
    start ??= world.now();
    const request = { ...edited, id, what, login, force, withoutQuorum };
    const result = await commitChange(request, start + timeout, given, world);
    const elapsed = world.now() - start;
    if (result.kind !== "conflict" || elapsed >= timeout) {
      return report(what, result, elapsed, world);
    }
    // A random pause keeps two clients from colliding again.
    await world.pause(50 + (world.randomBytes(1)[0] ?? 0));
  }
}

/** Returns the text to commit, or the exit status if there is nothing to commit. */
async function prepare(
  change: Change,
  before: string,
  given: Given,
  world: World,
): Promise<string | number> {
  const { what, edit, file = "cluster.toml", approve = () => true, force, withoutQuorum } = change;
  const edited = edit(before);
  if (!edited.ok) {
    world.complain(`Cannot ${what}: ${edited.problem}`);
    return ExitCode.couldNot;
  }
  const text = edited.value;
  const [previous, parsed] = [parseConfig(before, file), parseConfig(text, file)];
  const { config, problems } = parsed;
  const known = previous.problems.map(({ message }) => message);
  const news = problems.filter(({ message }) => !known.includes(message));
  if (!change.hasWarned) news.forEach((problem) => world.complain(formatProblem(problem)));
  if (config === null) {
    world.complain(`Cannot apply ${file}: fix the errors above; nothing was changed`);
    return ExitCode.badConfig;
  }
  const status = await askStatus(given, world);
  if (!status.ok) return fail(status.problem, world);
  const overwrites = force && !given.flags.has("check");
  if (before === text && !overwrites && isConverged(status.value.snapshot)) {
    world.print("No changes: this configuration is already active on all online nodes");
    return ExitCode.done;
  }
  const warnings = await newAgentWarnings(
    previous,
    parsed,
    file,
    status.value.snapshot.node,
    world,
  );
  warnings.forEach((problem) => world.complain(formatProblem(problem)));
  const compared = await checkAgainst(config, RUNNING, given, world, withoutQuorum);
  if (given.flags.has("check")) return WOULD_CHANGE;
  if (compared !== ExitCode.done || given.flags.has("dry-run")) return compared;
  return approve() ? text : ExitCode.couldNot;
}

/** A node without quorum cannot know whether the others have a later revision. */
const isConverged = ({ nodes, config, quorum }: Snapshot): boolean =>
  quorum.held && config.next === null && nodes.every(({ sameConfig }) => sameConfig !== false);

function report(what: string, result: CommitResult, elapsed: number, world: World): ExitCode {
  switch (result.kind) {
    case "active":
      world.print([
        `The configuration is active on ${listOf(result.online)} after ${inSeconds(elapsed)} ` +
        `(revision ${result.number})`,
        ...result.offline.map((name) => `${name} is offline and will receive it after rejoining`),
      ].join("; "));
      if (result.rival !== null) {
        world.complain(
          `Warning: ${result.rival} is unreachable and may still be running. A configuration ` +
            "change made there before the nodes rejoin can supersede this one",
        );
      }
      return ExitCode.done;
    case "committed":
      world.complain([
        `Revision ${result.number} is committed, but is not active on all online nodes: ${result.why}`,
        "Check the nodes with hb status and hb config history",
      ]);
      break;
    case "unknown":
      world.complain([
        `Outcome unknown (${what}): ${result.why}`,
        "The change may still take effect; check with hb config history on a node with quorum",
      ]);
      break;
    default:
      world.complain([`Cannot ${what}: ${result.why}`, "Nothing was changed"]);
  }
  return ExitCode.couldNot;
}
