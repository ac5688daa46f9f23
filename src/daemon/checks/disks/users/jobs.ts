/** The running job of a member's timer counts as a user of the disk, even without an open file. */
import { ok, type Result } from "../../../../base/mod.ts";
import { unitListOf } from "../../../../engine/executor/mod.ts";
import type { RunUtility } from "../../../../host/system/utility.ts";
import { isTimer, type ResourceConfig } from "../../../../model/mod.ts";
import { showUnitsWith } from "../../../agent/show_units.ts";
import type { User } from "./format.ts";

export async function findRunningJobs(
  resources: readonly ResourceConfig[],
  run: RunUtility,
): Promise<Result<readonly User[], string>> {
  const timers = resources.flatMap(({ agent }) => isTimer(agent) ? agent.type : []);
  const show = showUnitsWith(run);
  const shown = await show(timers, ["Triggers"]);
  if (!shown.ok) return shown;
  const names = [...shown.value.values()].flatMap((one) => unitListOf(one, "Triggers"));
  const jobs = await show(names, ["Id", "MainPID", "ControlPID"]);
  if (!jobs.ok) return jobs;
  return ok([...jobs.value].flatMap(([unit, properties]) => {
    const pid = Number(properties.get("MainPID")) || Number(properties.get("ControlPID"));
    const user = {
      name: "a job",
      cgroup: `/${unit}`,
      resource: null,
      isFromHb: false,
      hasTerminal: false,
    };
    return pid > 0 ? { pid, ...user } : [];
  }));
}
