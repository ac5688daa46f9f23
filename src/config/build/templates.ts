/** Merges a resource with its template. */
import type { AgentRef } from "../../model/mod.ts";
import type {
  ParsedOperationTable,
  ParsedResourceTable,
  ParsedTemplateTable,
} from "../schema/resource_schema.ts";

/**
 * A parsed [[resource]] table, merged with its template. A key is null if neither the resource nor
 * the template sets it. Such a key may still inherit a value from the group, the clone or
 * [defaults].
 */
export interface ResourceMergedWithTemplate extends Omit<ParsedResourceTable, "agent"> {
  readonly agent: AgentRef | undefined;
}

/**
 * Merges a resource with its template. Parameters, utilization and operations are merged entry by
 * entry. For any other key, the resource's value replaces the template's.
 */
export function mergeWithTemplate(
  resource: ParsedResourceTable,
  templates: readonly (ParsedTemplateTable | undefined)[],
): ResourceMergedWithTemplate {
  const { template: name } = resource;
  const template = name ? templates.find((known) => known?.name === name) : undefined;
  if (template === undefined) return { ...resource, agent: resource.agent ?? undefined };
  const inherited = Object.entries(resource).map(([key, own]) => {
    const isLeftOpen = own === null || (key === "prefer" && resource.prefer?.length === 0);
    return [key, isLeftOpen ? template[key as keyof ParsedTemplateTable] ?? null : own];
  });
  return {
    ...Object.fromEntries(inherited) as ParsedResourceTable,
    agent: (resource.agent === null ? template.agent : resource.agent) ?? undefined,
    params: mergeValues(template.params, resource.params),
    utilization: mergeValues(template.utilization, resource.utilization),
    operation: completeOperations(resource, template),
  };
}

type Values<Value> = Readonly<Record<string, Value | undefined>>;

function mergeValues<Value>(
  below: Values<Value> | undefined,
  above: Values<Value> | undefined,
): Values<Value> | undefined {
  return below === undefined || above === undefined ? undefined : { ...below, ...above };
}

function completeOperations(
  { operation: own = [], monitor }: ParsedResourceTable,
  { operation: taken = [] }: ParsedTemplateTable,
): ParsedResourceTable["operation"] {
  const completed = own.map((operation) => {
    const below = taken.find((each) => each && operation && isSame(each, operation));
    return below && operation ? mergeOperation(below, operation) : operation;
  });
  const added = taken.filter((below) =>
    below !== undefined && !own.some((each) => each !== undefined && isSame(each, below))
  );
  // The resource's `monitor` key takes precedence over the template's monitor interval. So if that
  // key is set, clear the interval of the monitor operation that has depth 0 and no role.
  return [...completed, ...added].map((operation) =>
    operation && monitor !== null && isDepthZeroMonitorWithoutRole(operation)
      ? { ...operation, interval: null }
      : operation
  );
}

const isSame = (one: ParsedOperationTable, other: ParsedOperationTable): boolean =>
  one.name === other.name && one.depth === other.depth && one.role === other.role;

/**
 * Returns true for a monitor operation with depth 0 and no role. Probes use the settings of that
 * operation.
 */
export const isDepthZeroMonitorWithoutRole = (
  { name, depth, role }: ParsedOperationTable,
): boolean => name === "monitor" && depth === 0 && role === null;

const mergeOperation = (
  below: ParsedOperationTable,
  above: ParsedOperationTable,
): ParsedOperationTable =>
  Object.fromEntries(
    Object.entries(above).map((
      [key, own],
    ) => [key, own === null ? below[key as keyof ParsedOperationTable] : own]),
  ) as ParsedOperationTable;
