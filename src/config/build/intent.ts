/**
 * Derives the consequences of a group's `replicated` and `uses`. A table that the file already has
 * is not added, so explicit values win, and the printed configuration reads back unchanged.
 */
import {
  asMariadbKind,
  attributeNamesInRule,
  type ClusterConfig,
  type GroupConfig,
  INFINITY,
  mariadbClientOf,
  placementChecksOf,
  statelessUseId,
} from "../../model/mod.ts";
import { decodeClusterTomlTables, type ParsedConfigTables } from "../schema/cluster_schema.ts";
import { ConfigProblemList } from "../toml/problem.ts";
import type { TomlTable } from "../toml/toml_text.ts";
import { generatedTreeOf } from "../toml/tree.ts";
import { containsInvalidTomlValue } from "./accepted.ts";
import { conventionalReplicationOf, isGeneratedQuery } from "./conventions.ts";
import { mergeWithTemplate } from "./templates.ts";

const KINDS = ["resource", "clone", "location", "colocation", "order"] as const;

type Tables = Partial<Record<typeof KINDS[number], TomlTable>>;

/** The derived tables follow the file's own, so that an index into the file stays valid. */
export function withDerivedTables(draft: ParsedConfigTables): ParsedConfigTables {
  return (draft.group ?? []).reduce((all, group) => {
    const { name, replicated, uses } = group ?? {};
    if (name === undefined) return all;
    const database = asMariadbKind(replicated ?? undefined);
    return [
      ...database === undefined ? [] : [replicaTables(name, database, all)],
      ...[...new Set(uses ?? [])].map((service) => useTables(name, service ?? "", all)),
    ].reduce(append, all);
  }, draft);
}

function append(draft: ParsedConfigTables, tables: Tables): ParsedConfigTables {
  const kinds = KINDS.filter((kind) => tables[kind] !== undefined && draft[kind] !== undefined);
  if (kinds.length === 0) return draft;
  const problems = new ConfigProblemList("");
  const root = generatedTreeOf(Object.fromEntries(kinds.map((kind) => [kind, [tables[kind]!]])));
  const derived = decodeClusterTomlTables(root, { what: "", problems })!;
  // `checkIntent` then reports the missing table at the key.
  if (kinds.some((kind) => containsInvalidTomlValue(derived[kind]))) return draft;
  const joined = kinds.map((kind) => [kind, [...draft[kind]!, ...derived[kind]!]]);
  return { ...draft, ...Object.fromEntries(joined) };
}

/** The nodes have one local server each, so all groups of a kind share its check. */
function replicaTables(group: string, database: string, draft: ParsedConfigTables): Tables {
  const taken = [draft.resource, draft.group, draft.clone, draft.location, draft.tag]
    .flatMap((tables) => (tables ?? []).map((one) => one?.name));
  const unused = (name: string): string => taken.includes(name) ? unused(`${name}2`) : name;
  const reads = (attribute: string): boolean =>
    (draft.location ?? []).some((one) =>
      one?.resource?.name === group && one.score === -INFINITY && one.rule &&
      attributeNamesInRule(one.rule).includes(attribute)
    );
  const own = draft.resource?.find((one) => one?.params?.["database"] === database) ??
    draft.resource?.find((one) =>
      one?.name !== undefined && isGeneratedQuery(one.params?.["command"]) && reads(one.name)
    );
  const check = own?.name ?? unused(`${database}-check`);
  const attribute = own?.params?.["name"] || check;
  return {
    ...own === undefined &&
      { resource: { name: check, agent: "ocf:hb:check", params: { database }, monitor: "2s" } },
    ...!draft.clone?.some((one) => one?.of === check) &&
      { clone: { name: unused(`${check}-clone`), of: check } },
    ...!reads(attribute) && {
      location: {
        name: unused(`${group}-needs-${check}`),
        resource: group,
        rule: `not_defined ${attribute} or ${attribute} lt 1`,
        score: "-INFINITY",
      },
    },
  };
}

const isStatelessIn = (name: string, draft: ParsedConfigTables): boolean => {
  const resource = draft.resource?.find((one) => one?.name === name);
  return resource !== undefined && !!mergeWithTemplate(resource, draft.template ?? []).stateless;
};

function useTables(group: string, service: string, draft: ParsedConfigTables): Tables {
  const name = statelessUseId(group, service);
  const isTied = draft.colocation?.some((one) => one?.name === name);
  if (isTied || !isStatelessIn(service, draft)) return {};
  const primary = draft.clone?.find((one) => one?.of === service)?.name ?? service;
  return {
    colocation: { name, resource: group, with: primary, influence: false },
    order: { name: `${name}-order`, first: primary, then: group, kind: "optional" },
  };
}

/** Gives each replicated group its `replication`. */
export const withReplication = (config: ClusterConfig): ClusterConfig => ({
  ...config,
  groups: config.groups.map((group) => {
    const replication = replicationOf(group, config);
    return replication === undefined ? group : { ...group, replication };
  }),
});

function replicationOf(group: GroupConfig, config: ClusterConfig): GroupConfig["replication"] {
  for (const { id, params } of placementChecksOf(group, config)) {
    const kind = asMariadbKind(params["database"]);
    if (kind !== undefined) return { mariadb: { check: id, client: mariadbClientOf(kind) } };
  }
  return conventionalReplicationOf(group, config) ?? (group.replicated && {});
}
