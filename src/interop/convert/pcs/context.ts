/** The context in which a pcs command is parsed, and helpers that build its CIB elements. */
import type { XmlElement } from "../../cib/mod.ts";
import { type ClusterConfig, fenceDeviceBans } from "../../../model/mod.ts";
import type { CibChange } from "../edit/cib_change.ts";
import type { PcsAgentsByName } from "./agents.ts";
import { type PcsSubcommand, type PcsSyntax, throwPcsError } from "./command_line.ts";

export interface PcsParseContext {
  readonly config: ClusterConfig;
  readonly agents: PcsAgentsByName;
  /** If `config` is only an excerpt: true for the ids of the objects that it omits. */
  readonly isOmitted?: (id: string) => boolean;
}

export type PcsCommandToCibChanges = (
  command: PcsSubcommand<PcsSyntax>,
  context: PcsParseContext,
) => readonly CibChange[];

export const buildCibElement = (
  name: string,
  attributes: Readonly<Record<string, string>>,
  children: readonly XmlElement[] = [],
): XmlElement => ({ name, attributes, children });

export const cibChangeToAdd = (element: XmlElement): CibChange => ({ kind: "add", element });

export const cibChangeToDelete = (id: string): CibChange => ({ kind: "delete", id });

export const allResourceIdsOf = (config: ClusterConfig): readonly string[] => [
  ...config.resources.map(({ id }) => id),
  ...[...config.groups, ...config.clones, ...config.fencing.devices].map(({ name }) => name),
];

export const allConstraintIdsOf = (config: ClusterConfig): readonly string[] =>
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
 * Generates a unique CIB id as pcs does. Removes invalid characters, and appends a number if the id
 * is already in use.
 */
export function uniqueCibId(wanted: string, { config, isOmitted }: PcsParseContext): string {
  const used = new Set([...allResourceIdsOf(config), ...allConstraintIdsOf(config)]);
  const base = sanitizeCibId(wanted);
  let id = base;
  for (let count = 1; used.has(id) || isOmitted?.(id); count++) id = `${base}-${count}`;
  return id;
}

export const sanitizeCibId = (id: string): string => id.replaceAll(/[^\w.-]/g, "");

export const requireValidCibId = (id: string): string =>
  /^[A-Za-z_][\w.-]*$/.test(id) ? id : throwPcsError(
    `invalid id '${id}'; start with a letter, and use only letters, digits and . _ -`,
  );
