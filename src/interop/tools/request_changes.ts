/** Applies a list of CIB changes as one configuration transaction. */
import { parsesAsBooleanTrue } from "../../model/mod.ts";
import { listConfigObjects } from "../../config/mod.ts";
import type { CibChange } from "../convert/mod.ts";
import type { ClusterStatusSnapshot } from "../../engine/node/mod.ts";
import {
  type ImitatedToolInvocation,
  type ImitatedToolOutcome,
  printErrorAndReturnExitStatus,
  ToolExitStatus,
  withActiveConfig,
  withClusterStatus,
} from "./tool.ts";

/**
 * Validates CIB changes against the active configuration, and returns the request that applies
 * them.
 * @param what a verb phrase that describes the change, for the error message "Cannot …". It is also
 * saved in the configuration history, so it must not contain parameter values.
 */
export const requestCibChanges = (
  call: ImitatedToolInvocation,
  what: string,
  changes: readonly CibChange[],
): Promise<ImitatedToolOutcome> =>
  withActiveConfig(call, async (_, text) => {
    // Import the CIB converter only when it is needed. The daemon loads this file too, but never
    // converts a CIB.
    const { applyCibChanges, cibChangesToConfigEdit } = await import("../convert/mod.ts");
    const applied = applyCibChanges(text, changes, "live");
    if (!applied.ok) {
      return printErrorAndReturnExitStatus(
        call,
        ToolExitStatus.usage,
        `Cannot ${what}: ${applied.problem}; nothing was changed`,
      );
    }
    call.printError(applied.value.notes.map((note) => `${call.name}: ${note}`));
    const remaining = listConfigObjects(applied.value.text).map(({ name }) => name);
    return await withClusterStatus(call, ({ snapshot: { wishes } }) => ({
      what,
      edit: cibChangesToConfigEdit(changes),
      afterwards: commandsToSyncRuntimeSettings(changes, remaining, wishes),
    }));
  });

/**
 * Returns the hb commands that update the runtime settings to match a configuration change. Runtime
 * settings, such as those of `hb stop`, take precedence over cluster.toml. Without these commands,
 * a new maintenance-mode, target-role or is-managed value would have no effect.
 * @param remaining the resources that still exist after the change.
 */
export function commandsToSyncRuntimeSettings(
  changes: readonly CibChange[],
  remaining: readonly string[],
  overrides: ClusterStatusSnapshot["wishes"],
): readonly (readonly string[])[] {
  const commands = new Map<string, readonly string[]>();
  for (const change of changes.map(withImpliedMeta)) {
    if (
      change.kind === "property" && overrides.maintenance !== null &&
      change.values.has("maintenance-mode")
    ) {
      const on = parsesAsBooleanTrue(change.values.get("maintenance-mode") ?? null);
      commands.set("maintenance", ["maintenance", on ? "on" : "off"]);
    }
    if (change.kind !== "meta" || !remaining.includes(change.id)) continue;
    const { id, values } = change;
    const [role, managed] = [values.get("target-role"), values.get("is-managed")];
    if (managed !== undefined && Object.hasOwn(overrides.managed, id)) {
      commands.set(`managed ${id}`, [
        managed === null || parsesAsBooleanTrue(managed) ? "manage" : "unmanage",
        id,
      ]);
    }
    if (role !== undefined && Object.hasOwn(overrides.targetRoles, id)) {
      const verb = role?.toLowerCase() === "stopped" ? "stop" : "start";
      commands.set(`role ${id}`, [verb, id, "--no-wait"]);
    }
  }
  return [...commands.values()];
}

/**
 * If the CIB change adds or replaces a resource, returns a change that sets only that resource's
 * meta attributes. Returns any other change unmodified.
 */
function withImpliedMeta(change: CibChange): CibChange {
  if (change.kind !== "add") return change;
  const { attributes: { id = "" }, children } = change.element;
  const pairs = children.filter(({ name }) => name === "meta_attributes")
    .flatMap((set) => set.children)
    .map(({ attributes: { name = "", value = null } }) => [name, value] as const);
  return { kind: "meta", id, values: new Map(pairs) };
}
