/** Applies a pcs configuration command to the running cluster or to a batch file. */
import {
  agentOfPcsCommand,
  applyPcs,
  type PcsAgents,
  type PcsEdit,
  type PcsSubcommand,
  requirePairs,
  summarizePcsCommand,
  throwPcsError,
} from "../../convert/mod.ts";
import { ok, refuse } from "../../../base/mod.ts";
import { type ClusterConfig, readBoolean } from "../../../model/mod.ts";
import type { Snapshot } from "../../../engine/node/mod.ts";
import { overrideSyncCommands } from "../request_changes.ts";
import { type ToolCall, ToolExit } from "../tool.ts";
import { batchConfigOf, readBatch, writeBatch } from "./batch.ts";
import { requirePcsHost, unwrapOrReject } from "./host.ts";

type Command = PcsSubcommand<PcsEdit>;

const USE_BATCH = "To make several changes together, use pcs cluster cib FILE, pcs -f FILE … and " +
  "pcs cluster cib-push FILE";

const agentsFor = (command: Command, config: ClusterConfig, call: ToolCall): Promise<PcsAgents> =>
  requirePcsHost(call).findAgents([agentOfPcsCommand(command, config) ?? []].flat());

export async function editBatch(command: Command, file: string, call: ToolCall): Promise<number> {
  const batch = await readBatch(file, call);
  const agents = await agentsFor(command, batchConfigOf(batch, file), call);
  const { text, notes, incomplete } = unwrapOrReject(applyPcs(command, agents, batch.text));
  await writeBatch(file, { ...batch, text }, call);
  call.complain(notes.map((note) => `Note: ${note}`));
  if (incomplete !== null) call.complain(`Note: ${file} cannot be pushed yet: ${incomplete}`);
  return ToolExit.ok;
}

export async function editCluster(
  command: Command,
  config: ClusterConfig,
  call: ToolCall,
): Promise<number> {
  const agents = await agentsFor(command, config, call);
  const changes = command.entry.read(command, { config, agents });
  const { snapshot } = unwrapOrReject(await call.status());
  let notes: readonly string[] = [];
  const status = await requirePcsHost(call).run({
    what: `run ${summarizePcsCommand([...command.name.split(" "), ...command.words])}`,
    afterwards: overrideSyncCommands(changes, command.words, snapshot.wishes),
    edit: (text) => {
      const applied = applyPcs(command, agents, text, true);
      if (!applied.ok) return applied;
      if (applied.value.incomplete !== null) {
        return refuse(`${applied.value.incomplete}. ${USE_BATCH}`);
      }
      notes = applied.value.notes;
      return ok(applied.value.text);
    },
  });
  if (status === ToolExit.ok) call.complain(notes.map((note) => `Note: ${note}`));
  return status;
}

interface Split {
  /** The operands that remain to be applied to cluster.toml. */
  readonly words: readonly string[];
  readonly hb: readonly (readonly string[])[];
}

/**
 * Splits off the operands that set maintenance mode or remove bans, and returns hb commands for
 * them. Pacemaker stores both in the CIB, but in hb they are runtime settings.
 */
export function splitRuntimePart({ name, words }: Command, snapshot: Snapshot): Split {
  if (name.startsWith("property")) {
    const [mode, second] = words.filter((word) => /^maintenance-mode(?:=|$)/.test(word));
    if (mode === undefined) return { words, hb: [] };
    if (second !== undefined) throwPcsError("maintenance-mode can be used only once");
    const value = name === "property set" && requirePairs([mode]).get("maintenance-mode") ||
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
  readBoolean(value) ?? throwPcsError(`invalid value '${value}'; use true or false`);
