/** Reads the settings that matter for a promotion from the output of `pgsql_probe.sh`. */
import type { PgsqlReport } from "../../../model/mod.ts";
import { type Params, valuesIn } from "../probe.ts";

/** `next` is the value after a restart. */
type Setting = readonly [name: string, running: string, next: string];

export function settingsIn(output: string, params: Params, isPrimary: boolean): PgsqlReport {
  const settings = valuesIn(output, "setting").map((line): Setting => JSON.parse(line));
  const targets = settings.filter(([name]) => name.startsWith("recovery_target"));
  const weakCommit = valuesIn(output, "commit")[0]?.slice(0, 200);
  return {
    ...limitsIn(settings.filter((one) => !targets.includes(one))),
    recoveryTarget: isPrimary ? undefined : targets.find(([, running]) => running !== "")?.[0],
    nextTarget: targets.find(([, , next]) => next !== "")?.[0],
    ...!isPrimary && valuesIn(output, "delayed").length > 0 && { isDelayed: true },
    conninfoFile: valuesIn(output, "conninfo")[0]?.slice(0, 200),
    ...params["rep_mode"] === "sync" && { weakCommit },
  };
}

function limitsIn(settings: readonly Setting[]): PgsqlReport {
  const changed = settings.filter(([, running, next]) =>
    /^\d{1,9}$/.test(next) && Number(next) !== Number(running)
  );
  return {
    limits: Object.fromEntries(settings.map(([name, running]) => [name, Number(running)])),
    ...changed.length > 0 &&
      { nextLimits: Object.fromEntries(changed.map(([name, , next]) => [name, Number(next)])) },
    lowered: changed.flatMap(([name, running, next]) => Number(next) < Number(running) ? name : []),
  };
}
