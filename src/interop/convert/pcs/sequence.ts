/**
 * Applies a script's pcs commands in order, and skips each one that is rejected.
 *
 * Editing and validating the whole file for every command takes quadratic time. A command therefore
 * edits only its excerpt (`table_index.ts`), and the file is validated after a run of commands.
 * Only the whole file rejects a command, because a message can depend on all of it.
 */
import { ok, type Result } from "../../../base/mod.ts";
import type { PcsAgentsByName } from "./agents.ts";
import { catchPcsError, type PcsSubcommand } from "./command_line.ts";
import { parseIncompleteClusterConfig } from "./intermediate.ts";
import { applyPcsCommand, type PcsEditSubcommand } from "./subcommands.ts";
import { TableIndex } from "./table_index.ts";

type Command = PcsSubcommand<PcsEditSubcommand>;
type Notes = readonly string[];

/** These commands read no constraint that also names other resources. */
const ADDS_CONSTRAINT = /^constraint (?!.*(?:delete|remove)$)/;

/** Returns the new text, and for each command its notes or its error. */
export function applyPcsCommands(
  text: string,
  commands: readonly Command[],
  agents: PcsAgentsByName,
): { readonly text: string; readonly results: readonly Result<Notes, string>[] } {
  const results: Result<Notes, string>[] = [];
  /** The commands before this index are known to include one that makes the file invalid. */
  let suspects = 0;
  for (let next; (next = commands[results.length]) !== undefined;) {
    const start = results.length;
    const end = suspects > start ? Math.floor((start + suspects) / 2) : commands.length;
    const run = applyToExcerpts(text, commands.slice(start, end), agents);
    if (run.notes.length === 0) {
      const applied = applyPcsCommand(next, agents, text, "script");
      if (applied.ok) text = applied.value.text;
      results.push(applied.ok ? ok(applied.value.notes) : applied);
    } else if (catchPcsError(() => parseIncompleteClusterConfig(run.text)).ok) {
      text = run.text;
      for (const notes of run.notes) results.push(ok(notes));
    } else suspects = start + run.notes.length;
  }
  return { text, results };
}

/** Stops before the first command that needs the whole file. */
function applyToExcerpts(
  text: string,
  commands: readonly Command[],
  agents: PcsAgentsByName,
): { readonly text: string; readonly notes: readonly Notes[] } {
  const index = commands.length > 0 ? TableIndex.of(text) : null;
  if (index === null) return { text, notes: [] };
  const notes: Notes[] = [];
  for (const command of commands) {
    if (command.words.some((word) => word.startsWith("regexp%"))) break;
    const names = [...command.words, ...command.options.values()]
      .flatMap((word) => word.split(/[%=]/));
    const excerpt = index.excerpt(names, ADDS_CONSTRAINT.test(command.name) ? "only" : "some");
    const applied = applyPcsCommand(command, agents, excerpt, "script", (id) => index.has(id));
    if (!applied.ok || !index.replace(excerpt, applied.value.text)) break;
    notes.push(applied.value.notes);
  }
  return { text: index.text, notes };
}
