/**
 * Moves the promotion score of a renamed resource to its new name. Many agents set no score in a
 * probe, and the DC would demote a primary that has none.
 */
import type { ExecutorEffect } from "../../executor/mod.ts";
import {
  nodeAttributesOrUtilizationOf,
  setNodeAttributeOrUtilization,
} from "../../settings/mod.ts";
import type { NodeName } from "../../../model/mod.ts";
import type { TransientAttributes } from "../settings/attributes.ts";
import type { RuntimeSettings } from "../settings/runtime_settings.ts";

interface Parts {
  readonly self: NodeName;
  readonly attributes: TransientAttributes;
  readonly runtimeSettings: RuntimeSettings;
}

export function moveRenamedScores(effects: readonly ExecutorEffect[], parts: Parts): void {
  for (const effect of effects) {
    if (effect.kind !== "report" || effect.event.kind !== "renamed") continue;
    move(`master-${effect.event.from}`, `master-${effect.event.resource}`, parts);
  }
}

/** A score that the agent has already set under the new name is newer, and stays. */
function move(from: string, to: string, { self, attributes, runtimeSettings }: Parts): void {
  const permanent = nodeAttributesOrUtilizationOf(runtimeSettings.settings, "attribute", self, {});
  const writesFor = (values: Readonly<Record<string, string>>): [string, string | null][] =>
    values[from] === undefined ? [] : [[from, null], [to, values[to] ?? values[from]]];
  for (const [name, value] of writesFor(attributes.own)) attributes.write(self, name, value, true);
  for (const [name, value] of writesFor(permanent)) {
    const attribute = { kind: "attribute", node: self, name, value } as const;
    const changed = setNodeAttributeOrUtilization(runtimeSettings.settings, attribute, self, 0);
    if (changed.ok) runtimeSettings.adopt(changed.value);
  }
}
