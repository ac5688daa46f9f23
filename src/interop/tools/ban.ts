/** Creates and clears bans. `crm_resource` never waits for a transition, because agents call it. */
import { removeObjects } from "../../config/mod.ts";
import { ok } from "../../base/mod.ts";
import { commandConstraints } from "../../model/mod.ts";
import type { Snapshot, UnitView } from "../../engine/node/mod.ts";
import { forceField, nodeToBan } from "../../views/status/mod.ts";
import { has, type Options, valueOf } from "./options.ts";
import { type Call, change, Exit, fail, type Outcome, withConfig } from "./tool.ts";

export async function banResource(
  resource: string,
  unit: UnitView,
  snapshot: Snapshot,
  options: Options,
  call: Call,
): Promise<number> {
  const lifetime = valueOf(options, "lifetime");
  const lasts = lifetime === undefined
    ? undefined
    : (await import("../cib/mod.ts")).readInterval(lifetime);
  if (lasts === 0) {
    return fail(call, Exit.usage, `Invalid lifetime ${lifetime}: use ISO 8601, for example PT30M`);
  }
  const named = valueOf(options, "node");
  const node = named === undefined ? nodeToBan(unit, snapshot) : ok(named);
  if (!node.ok) return fail(call, Exit.usage, node.problem);
  const body = { resource, nodes: [node.value], promoted: has(options, "promoted"), lasts };
  const force = forceField(has(options, "force"), snapshot);
  const status = await change(call, "/control/ban", { ...body, ...force });
  if (status === Exit.ok && !has(options, "quiet")) {
    call.print(
      `WARNING: The ban of ${resource} applies even if ${node.value} is the last node in the ` +
        `cluster. To lift it, run: hb clear ${resource} ${node.value}`,
    );
  }
  return status;
}

export function clearResource(resource: string, options: Options, call: Call): Promise<Outcome> {
  const [node, promoted] = [valueOf(options, "node"), has(options, "promoted")];
  const lift = () => change(call, "/control/clear", { resource, node: node ?? null, promoted });
  // An agent's call runs inside the daemon, which must not parse the configuration.
  return call.config === null ? lift() : clear(resource, node, promoted, call, lift);
}

/**
 * Runs `hb clear`, and also removes the location constraints that Pacemaker's move and ban commands
 * left in the configuration.
 * @param lift runs instead of `hb clear` if there is no such constraint.
 */
export const clear = (
  resource: string,
  node: string | undefined,
  promoted: boolean,
  call: Call,
  lift?: () => Promise<Outcome>,
): Promise<Outcome> =>
  withConfig(call, (config) => {
    const ids = commandConstraints(config, resource, node, promoted);
    const hb = [["clear", resource, ...node ? [node] : [], ...promoted ? ["--promoted"] : []]];
    return ids.length === 0
      ? lift?.() ?? { hb }
      : { what: `clear ${resource}`, edit: removeObjects(ids, ["location"]), afterwards: hb };
  });
