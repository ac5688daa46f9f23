/** Recognizes the groups whose MariaDB or MySQL servers hb can query. */
import { getOrInsertComputed } from "../../base/mod.ts";
import type { ClusterConfig } from "../config/cluster.ts";
import { replicatedGroupsOf } from "../config/run_once.ts";
import type { ResourceId } from "../names.ts";

export interface MariadbGroup {
  readonly name: string;
  readonly addresses: readonly ResourceId[];
  /** The nodes report their servers under this name. */
  readonly check: ResourceId;
  /** Shell code that logs in to the local server. */
  readonly client: string;
}

/** The beginning of the check that `cli/check/mariadb_checks.ts` generates. */
const CHECK = /^(HOME=~root (?:mariadb|mysql) .*?) -NBe "show variables like 'read_only'"/;

const GROUPS = new WeakMap<ClusterConfig, readonly MariadbGroup[]>();

/** Omits servers with their own quorum, whose addresses may overlap. */
export const mariadbGroupsOf = (config: ClusterConfig): readonly MariadbGroup[] =>
  getOrInsertComputed(
    GROUPS,
    config,
    () =>
      replicatedGroupsOf(config).flatMap(({ name, addresses, checks }) =>
        addresses.every(({ overlap }) => overlap) ? [] : checks.flatMap(({ id, params }) => {
          const [, client] = CHECK.exec(params["command"] ?? "") ?? [];
          return client
            ? { name, addresses: addresses.map(({ id }) => id), check: id, client }
            : [];
        }).slice(0, 1)
      ),
  );

export const mariadbGroupOf = (config: ClusterConfig, unit: string): MariadbGroup | undefined =>
  mariadbGroupsOf(config).find(({ name }) => name === unit);
