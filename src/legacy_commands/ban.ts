/** `crm_resource --ban` and `--clear`. Neither waits for a transition, because agents call them. */
import { ok } from "../model/mod.ts";
import type { Snapshot, UnitView } from "../node/mod.ts";
import { forceField, nodeToBan } from "../status/mod.ts";
import { has, type Options, valueOf } from "./options.ts";
import { type Call, change, Exit, fail } from "./tool.ts";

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

export const clearResource = (resource: string, options: Options, call: Call): Promise<number> =>
  change(call, "/control/clear", {
    resource,
    node: valueOf(options, "node") ?? null,
    promoted: has(options, "promoted"),
  });
