/** Applies a pcs configuration command to the running cluster or to a batch file. */
import {
  agentOfPcsCommand,
  applyPcsCommand,
  parseNameValueWords,
  type PcsAgentsByName,
  type PcsEditSubcommand,
  type PcsSubcommand,
  summarizePcsCommand,
  throwPcsError,
} from "../../convert/mod.ts";
import { ok, refuse } from "../../../base/mod.ts";
import { type ClusterConfig, parsePacemakerBoolean } from "../../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../../engine/node/mod.ts";
import { commandsToSyncRuntimeSettings } from "../request_changes.ts";
import { type ImitatedToolInvocation, ToolExitStatus } from "../tool.ts";
import { parseConfigInPcsBatchFile, readPcsBatchFile, writePcsBatchFile } from "./batch.ts";
import { requirePcsToolDependencies, unwrapOrThrowPcsError } from "./host.ts";

type Command = PcsSubcommand<PcsEditSubcommand>;

const USE_BATCH = "To make several changes together, use pcs cluster cib FILE, pcs -f FILE … and " +
  "pcs cluster cib-push FILE";

const agentsFor = (
  command: Command,
  config: ClusterConfig,
  call: ImitatedToolInvocation,
): Promise<PcsAgentsByName> =>
  requirePcsToolDependencies(call).findAgents([agentOfPcsCommand(command, config) ?? []].flat());

export async function applyPcsEditToBatchFile(
  command: Command,
  file: string,
  call: ImitatedToolInvocation,
): Promise<number> {
  const batch = await readPcsBatchFile(file, call);
  const agents = await agentsFor(command, parseConfigInPcsBatchFile(batch, file), call);
  const { text, notes, incomplete } = unwrapOrThrowPcsError(
    applyPcsCommand(command, agents, batch.text),
  );
  await writePcsBatchFile(file, { ...batch, text }, call);
  call.printError(notes.map((note) => `Note: ${note}`));
  if (incomplete !== null) call.printError(`Note: ${file} cannot be pushed yet: ${incomplete}`);
  return ToolExitStatus.ok;
}

export async function applyPcsEditToCluster(
  command: Command,
  config: ClusterConfig,
  call: ImitatedToolInvocation,
): Promise<number> {
  const agents = await agentsFor(command, config, call);
  const changes = command.entry.read(command, { config, agents });
  const { snapshot } = unwrapOrThrowPcsError(await call.status());
  let notes: readonly string[] = [];
  const status = await requirePcsToolDependencies(call).run({
    what: `run ${summarizePcsCommand([...command.name.split(" "), ...command.words])}`,
    afterwards: commandsToSyncRuntimeSettings(changes, command.words, snapshot.wishes),
    edit: (text) => {
      const applied = applyPcsCommand(command, agents, text, "live");
      if (!applied.ok) return applied;
      if (applied.value.incomplete !== null) {
        return refuse(`${applied.value.incomplete}. ${USE_BATCH}`);
      }
      notes = applied.value.notes;
      return ok(applied.value.text);
    },
  });
  if (status === ToolExitStatus.ok) call.printError(notes.map((note) => `Note: ${note}`));
  return status;
}

interface Split {
  /** The pcs command's arguments that change cluster.toml rather than a runtime setting. */
  readonly words: readonly string[];
  readonly hb: readonly (readonly string[])[];
}

/**
 * Splits off the operands that set maintenance mode or remove bans, and returns hb commands for
 * them. Pacemaker stores both in the CIB, but in hb they are runtime settings.
 */
export function splitOffRuntimeSettings(
  { name, words }: Command,
  snapshot: ClusterStatusSnapshot,
): Split {
  if (name.startsWith("property")) {
    const [mode, second] = words.filter((word) => /^maintenance-mode(?:=|$)/.test(word));
    if (mode === undefined) return { words, hb: [] };
    if (second !== undefined) throwPcsError("maintenance-mode can be used only once");
    const value = name === "property set" && parseNameValueWords([mode]).get("maintenance-mode") ||
      "false";
    return {
      words: words.filter((word) => word !== mode),
      hb: [["maintenance", requireBoolean(value) ? "on" : "off"]],
    };
  }
  if (/^constraint (?:location )?(?:delete|remove)$/.test(name)) {
    const bans = (snapshot.bans ?? []).filter(({ id }) => words.includes(id));
    return {
      words: words.filter((word) => bans.every(({ id }) => id !== word)),
      hb: bans.map(({ resource, id }) => ["clear", resource, "--id", id]),
    };
  }
  return { words, hb: [] };
}

const requireBoolean = (value: string): boolean =>
  parsePacemakerBoolean(value) ?? throwPcsError(`invalid value '${value}'; use true or false`);
