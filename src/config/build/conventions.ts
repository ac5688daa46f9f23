/**
 * Reads the intent of a file that `hb setup` wrote up to release 0.10.0, which has no key for a
 * replicated group. No other code knows these conventions.
 */
import {
  agentMayOverlap,
  type ClusterConfig,
  type GroupConfig,
  placementChecksOf,
  type ResourceConfig,
} from "../../model/mod.ts";

/** The generated query. It still counts after an edit of the names, or of the command around it. */
const QUERY =
  /HOME=~root [^|;]*?((?:\b\w+=\S* )*(?:\/[\w./-]*\/)?\b(?:mariadb|mysql) .*?) -NBe "show variables like 'read_only'"/;

export const isGeneratedQuery = (command = ""): boolean => QUERY.test(command);

export function conventionalReplicationOf(
  group: GroupConfig,
  config: ClusterConfig,
): GroupConfig["replication"] {
  // A role check follows another program's election, which has its own quorum.
  const checks = placementChecksOf(group, config).filter(({ params }) =>
    params["warn"] !== "false"
  );
  for (const { id, params } of checks) {
    const [, client] = QUERY.exec(params["command"] ?? "") ?? [];
    if (client !== undefined) return { mariadb: { check: id, client: `HOME=~root ${client}` } };
  }
  return checks.some((one) => hasGeneratedNames(one, config)) ? {} : undefined;
}

/** Any other server's check is `SERVICE-check`, with `fall` and the clone `SERVICE-check-clone`. */
function hasGeneratedNames({ id, params }: ResourceConfig, { clones }: ClusterConfig): boolean {
  const [, service] = /^(.+)-check$/.exec(id) ?? [];
  return service !== undefined && params["fall"] !== undefined &&
    clones.some(({ name, of }) => of === id && name === `${id}-clone`) &&
    !agentMayOverlap({ class: "systemd", type: service });
}
