/** The context in which a pcs command is parsed, and helpers that build its CIB elements. */
import type { Element } from "../../cib/mod.ts";
import { type ClusterConfig, fenceDeviceBans } from "../../../model/mod.ts";
import type { CibChange } from "../edit/cib_change.ts";
import type { PcsAgentsByName } from "./agents.ts";
import { type PcsSubcommand, type PcsSyntax, throwPcsError } from "./command_line.ts";

export interface PcsContext {
  readonly config: ClusterConfig;
  readonly agents: PcsAgentsByName;
}

export type PcsCommandReader = (
  command: PcsSubcommand<PcsSyntax>,
  context: PcsContext,
) => readonly CibChange[];

export const cibElement = (
  name: string,
  attributes: Readonly<Record<string, string>>,
  children: readonly Element[] = [],
): Element => ({ name, attributes, children });

export const cibChangeToAdd = (element: Element): CibChange => ({ kind: "add", element });

export const cibChangeToDelete = (id: string): CibChange => ({ kind: "delete", id });

export const resourceIds = (config: ClusterConfig): readonly string[] => [
  ...config.resources.map(({ id }) => id),
  ...[...config.groups, ...config.clones, ...config.fencing.devices].map(({ name }) => name),
];

export const constraintIds = (config: ClusterConfig): readonly string[] =>
  [
    config.locations,
    fenceDeviceBans(config),
    config.colocations,
    config.orders,
    config.colocationSets,
    config.orderSets,
  ]
    .flatMap((constraints) => constraints.map(({ id }) => id));

/**
 * Makes an id as pcs does: it drops invalid characters, and appends a number if the id is in use.
 */
export function uniqueCibId(wanted: string, config: ClusterConfig): string {
  const used = new Set([...resourceIds(config), ...constraintIds(config)]);
  const base = sanitizeId(wanted);
  let id = base;
  for (let count = 1; used.has(id); count++) id = `${base}-${count}`;
  return id;
}

export const sanitizeId = (id: string): string => id.replaceAll(/[^\w.-]/g, "");

export const requireValidId = (id: string): string =>
  /^[A-Za-z_][\w.-]*$/.test(id) ? id : throwPcsError(
    `invalid id '${id}'; start with a letter, and use only letters, digits and . _ -`,
  );
