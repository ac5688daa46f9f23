/** Unmounts an unmanaged disk that no unit needs any longer. */
import { shellProgram } from "../../../base/mod.ts";
import { unitListOf } from "../../../engine/executor/mod.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import type { RunUtility } from "../../../host/system/utility.ts";
import type { Millis } from "../../../model/mod.ts";
import { showUnitsWith } from "../../agent/show_units.ts";
import UNMOUNT from "./unmount.sh" with { type: "text" };

const USERS: readonly string[] = ["RequiredBy", "BoundBy", "WantedBy"];
const TIMEOUT: Millis = 30_000;

/** True if a unit other than `ignored` may need the mount unit now. */
export async function isNeeded(
  unit: string,
  ignored: readonly string[],
  run: RunUtility,
): Promise<boolean> {
  const show = showUnitsWith(run);
  const mount = await show([unit], ["Id", ...USERS]);
  if (!mount.ok) return true;
  const names = USERS.flatMap((setting) => unitListOf(mount.value.get(unit), setting))
    .filter((name) => !ignored.includes(name) && !name.endsWith(".automount"));
  const users = await show(names, ["ActiveState"]);
  return !users.ok ||
    [...users.value.values()].some((one) => !/^(inactive|failed)$/.test(one.get("ActiveState")!));
}

/** The next scan shows the result. */
export async function unmount(path: string, unit: string): Promise<void> {
  await runHostUtility(["sh", "-c", shellProgram(UNMOUNT), "hb-disk", path, unit], TIMEOUT);
}
