/** Reads and writes bans in the runtime settings. */
import {
  type BanScope,
  type ClusterConfig,
  type NodeName,
  type ResourceBan,
  resourceHierarchyByName,
  type RuntimeSettingsByKey,
} from "../../model/mod.ts";
import type { RuntimeSettingUpdater } from "./setting_kind.ts";
import { RUNTIME_SETTING_KINDS } from "./setting_kinds.ts";

type BanName = Pick<ResourceBan, "resource" | "id" | "storedAs">;

const HANDLER_PREFIX = "drbd-fence-by-handler-";

function storedNames(ban: BanName): [string, string] {
  const { resource, id } = ban.storedAs ?? ban;
  return [resource, id];
}

export const runtimeSettingKeyOfBan = (ban: BanName): string =>
  RUNTIME_SETTING_KINDS.ban.keyOf(storedNames(ban));

/** The bans in the runtime settings, sorted so that all nodes list them in the same order. */
export const bansInRuntimeSettings = (
  settings: RuntimeSettingsByKey,
  config: ClusterConfig,
): readonly ResourceBan[] =>
  RUNTIME_SETTING_KINDS.ban.entriesIn(settings).toSorted((one, other) =>
    one.key < other.key ? -1 : 1
  )
    .map(({ names: [resource, id], value }) => ({
      ...currentName({ id, resource }, config),
      ...value,
    }));

/**
 * Returns a stored ban's ID and resource name, adjusted if the resource was renamed.
 *
 * Only a ban from a DRBD fence handler is adjusted. Its ID has the form PREFIX-RESOURCE-CLONE. If
 * that clone was renamed, the ban moves to the clone that now manages the DRBD resource. Renaming
 * must not lift the ban, because the banned replica's data is still outdated.
 */
function currentName(stored: BanName, config: ClusterConfig): BanName {
  const suffix = `-${stored.resource}`;
  if (!stored.id.startsWith(HANDLER_PREFIX) || !stored.id.endsWith(suffix)) return stored;
  const volume = stored.id.slice(HANDLER_PREFIX.length, -suffix.length);
  const parts = resourceHierarchyByName(config);
  const owners = config.resources.filter(({ params }) => params["drbd_resource"] === volume)
    .flatMap(({ id }) => parts.get(id)?.parents.at(-1)?.name ?? [])
    .filter((name) => config.clones.some((one) => one.name === name && one.meta.promotable));
  const [resource] = owners;
  return resource === undefined || owners.includes(stored.resource)
    ? stored
    : { id: `${HANDLER_PREFIX}${volume}-${resource}`, resource, storedAs: stored };
}

/** Writes a ban, or lifts it if `scope` is null. */
export const setBan: RuntimeSettingUpdater<[name: BanName, scope: BanScope | null]> = (
  settings,
  name,
  scope,
  ...now
) => RUNTIME_SETTING_KINDS.ban.write(settings, storedNames(name), scope, ...now);

/**
 * Updates a ban like `setBan`, but loses against a later command from an administrator. Each write
 * carries a counter, and the highest counter wins a conflict. This function only adds 1 to the
 * stored counter, whereas a command uses the current time, which is higher.
 */
export function updateBanUnlessSuperseded(
  settings: RuntimeSettingsByKey,
  name: BanName,
  scope: BanScope | null,
  by: NodeName,
): RuntimeSettingsByKey {
  const counter = (settings[runtimeSettingKeyOfBan(name)]?.stamp.counter ?? 0) + 1;
  return { ...settings, ...setBan({}, name, scope, by, counter) };
}
