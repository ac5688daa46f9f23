/** The groups whose MariaDB or MySQL servers hb can query. */
import { getOrInsertComputed } from "../../base/mod.ts";
import type { ClusterConfig } from "../config/cluster.ts";
import { addressesOfGroup } from "../config/replication.ts";
import type { ResourceId } from "../names.ts";

export interface MariadbGroup {
  readonly name: string;
  readonly addresses: readonly ResourceId[];
  /** The nodes report their servers under this name. */
  readonly check: ResourceId;
  /** The node attribute that the check sets. */
  readonly attribute: string;
  /** Shell code that logs in to the local server. */
  readonly client: string;
}

const GROUPS = new WeakMap<ClusterConfig, readonly MariadbGroup[]>();

/** Omits servers with their own quorum, whose addresses may overlap. */
export const mariadbGroupsOf = (config: ClusterConfig): readonly MariadbGroup[] =>
  getOrInsertComputed(
    GROUPS,
    config,
    () =>
      config.groups.flatMap((group) => {
        const { mariadb } = group.replication ?? {};
        const addresses = mariadb === undefined ? [] : addressesOfGroup(group, config);
        if (mariadb === undefined || addresses.every(({ overlap }) => overlap)) return [];
        const { params } = config.resources.find(({ id }) => id === mariadb.check) ?? {};
        const attribute = params?.["name"] || mariadb.check;
        return {
          name: group.name,
          addresses: addresses.map(({ id }) => id),
          attribute,
          ...mariadb,
        };
      }),
  );

export const mariadbGroupOf = (config: ClusterConfig, unit: string): MariadbGroup | undefined =>
  mariadbGroupsOf(config).find(({ name }) => name === unit);
