/** Validates `hb accept-data-loss`. */
import { ok, refuse, type Result } from "../../../base/mod.ts";
import {
  databaseOf,
  findOutdatedReplica,
  mariadbGroupOf,
  type NodeName,
  type ResourceId,
  type RuntimeSettingsByKey,
  type ServedData,
} from "../../../model/mod.ts";
import type { ActiveConfigWithRuntimeState } from "../../reconfiguration/mod.ts";
import {
  acceptDataLoss,
  replicaRecordOf,
  servedDataIn,
  setNodeAttributeOrUtilization,
  setServedData,
} from "../../settings/mod.ts";
import type { RuntimeSettingRequestContext } from "./accept_setting.ts";

export function acceptDataLossRequest(
  { unit: name, node }: { readonly unit: string; readonly node: NodeName },
  view: RuntimeSettingRequestContext & ActiveConfigWithRuntimeState,
  seconds: number,
): Result<RuntimeSettingsByKey, string> {
  const { self, units, settings, definitions } = view;
  const unit = units.find((one) => one.name === name);
  const addresses = mariadbGroupOf(view.config, name)?.addresses;
  const records = [...servedDataIn(settings)]
    .filter(([id]) => unit?.members.some((one) => one.id === id));
  if (records.length > 0 && !addresses) return acceptOtherData(records, node, view, seconds);
  if (!unit || !(unit.clone?.meta.promotable || addresses)) {
    return refuse(
      `${name} is not a promotable clone, the group of a replicated MariaDB, or a service with ` +
        "shared data",
    );
  }
  const snapshot = view.snapshot();
  const primary = snapshot.units.find((one) => one.name === name)?.resources
    .flatMap(({ id, on }) =>
      on.filter(({ promoted, state }) => addresses?.includes(id) ? state === "started" : promoted)
    )[0];
  if (primary !== undefined) {
    return refuse(
      `${name} ${
        addresses ? "runs" : "is promoted"
      } on ${primary.node}, so its replicas can catch up`,
    );
  }
  const record = replicaRecordOf(settings, unit, definitions);
  if (!findOutdatedReplica(snapshot, unit.name, node)) {
    return refuse(`the replica on ${node} is not marked as outdated; run: hb explain ${name}`);
  }
  if (snapshot.nodes.find((one) => one.name === node)?.standing !== "online") {
    return refuse(`${node} is not online`);
  }
  const accepted = acceptDataLoss(settings, unit.name, node, record, self, seconds);
  const markName = databaseOf(unit.members)?.markName;
  if (!markName) return ok(accepted);
  // The agent gives no score to a standby that it has marked as stale.
  const mark = { kind: "attribute", node, name: markName, value: null } as const;
  return setNodeAttributeOrUtilization(accepted, mark, self, seconds);
}

/** Lifts the ban of a node with other data (`readiness/data_comparison.ts`). */
function acceptOtherData(
  records: readonly (readonly [ResourceId, ServedData])[],
  node: NodeName,
  view: RuntimeSettingRequestContext & ActiveConfigWithRuntimeState,
  seconds: number,
): Result<RuntimeSettingsByKey, string> {
  const { units, nodes } = view.snapshot();
  for (const { id, on } of units.flatMap(({ resources }) => resources)) {
    const active = on.find(({ state }) => state === "started")?.node;
    if (active !== undefined && records.some(([one]) => one === id)) {
      return refuse(`${id} runs on ${active}; to move its data, change and restart it there`);
    }
  }
  if (nodes.find(({ name }) => name === node)?.standing !== "online") {
    return refuse(`${node} is not online`);
  }
  return ok(records.reduce(
    (all, [id, record]) =>
      setServedData(all, id, { ...record, accepted: node }, view.self, seconds),
    view.settings,
  ));
}
