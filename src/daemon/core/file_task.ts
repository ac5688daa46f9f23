/** Executes the engine's operations on cluster.toml. */
import { hashOfConfigText } from "../../config/mod.ts";
import type { ConfigFileStageOrInstallTask, ConfigFileTaskResult } from "../../engine/node/mod.ts";
import { testRunHealthChecks } from "../checks/probe/try_checks.ts";
import { TwoPhaseFileReplacement } from "../../host/file/staged_file.ts";
import { readText } from "../../host/file/text_file.ts";

/** Validates and reloads cluster.toml. All methods return null on success, or else the problem. */
export interface ConfigLoader {
  /** Checks whether this host could use the text as its cluster.toml. */
  validate(text: string): Promise<string | null>;
  reload(): Promise<string | null>;
  /** Uses the text in place of the loaded file. */
  activate(text: string): Promise<string | null>;
}

export async function runConfigFileTask(
  task: ConfigFileStageOrInstallTask,
  path: string,
  loader: ConfigLoader,
): Promise<ConfigFileTaskResult> {
  if (task.action === "discard") {
    await new TwoPhaseFileReplacement(path).discard();
    return { problem: null, found: null };
  }
  if (task.action === "activate") return { problem: await loader.activate(task.text), found: null };
  const before = await readText(path);
  if (!before.ok) return { problem: `cannot read ${path}: ${before.problem}`, found: null };
  const found = hashOfConfigText(before.value);
  if (task.replaces?.includes(found) === false) return { problem: manualEdit(path), found };
  try {
    const problem = await loader.validate(task.text) ??
      await write(task, path, before.value, loader);
    // Run the new file's health checks only if the file has passed validation. The checks may run
    // commands, and validation rejects commands that other users can modify.
    const trials = problem === null && task.action === "stage" ? task.trials ?? [] : [];
    return {
      problem,
      found,
      ...trials.length > 0 && { checks: await testRunHealthChecks(trials) },
    };
  } catch (error) {
    return { problem: `cannot write ${path}: ${(error as Error).message}`, found };
  }
}

const manualEdit = (path: string): string =>
  `${path} has a manual edit, which hb does not overwrite. Undo the edit, or choose the file ` +
  "for all nodes with: hb apply FILE --force";

async function write(
  task: Exclude<ConfigFileStageOrInstallTask, { action: "discard" | "activate" }>,
  path: string,
  before: string,
  loader: ConfigLoader,
): Promise<string | null> {
  const file = new TwoPhaseFileReplacement(path);
  const contains = async (text: string): Promise<boolean> => {
    const current = await readText(path);
    return current.ok && current.value === text;
  };
  if (before === task.text) return task.action === "stage" ? null : await loader.reload();
  await file.stage(task.text);
  if (task.action === "stage") return null;
  await file.backUp(task.backup, before);
  // Check again for a manual edit, because an editor may have saved cluster.toml while the new text
  // and the backup were written.
  if (!await contains(before)) return manualEdit(path);
  await file.commit();
  const problem = await loader.reload();
  if (problem !== null && await contains(task.text)) {
    await file.stage(before);
    await file.commit();
  }
  return problem;
}
