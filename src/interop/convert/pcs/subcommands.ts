/** All pcs subcommands, for the `pcs` tool and for `hb convert`. */
import type { Result } from "../../../base/mod.ts";
import { applyCibChanges } from "../edit/apply_changes.ts";
import type { PcsAgents } from "./agents.ts";
import {
  catchPcsError,
  findSubcommand,
  type PcsCommandLine,
  type PcsSubcommand,
  type PcsSyntax,
  throwPcsError,
} from "./command_line.ts";
import {
  addColocation,
  addLocation,
  addOrder,
  addSetConstraint,
  banOrMove,
  clearBans,
  readLocationCommand,
  removeColocations,
  removeConstraints,
  removeOrders,
} from "./constraints.ts";
import type { PcsCommandReader } from "./context.ts";
import { readLevelAdd, readLevelClear, readLevelRemove } from "./fencing_levels.ts";
import { type IntermediateConfig, readIntermediateConfig } from "./intermediate.ts";
import {
  addOperation,
  clearMeta,
  cloneResource,
  createResource,
  deleteResources,
  groupAdd,
  readAssignments,
  removeOperation,
  updateResource,
} from "./resources.ts";

export interface PcsEdit extends PcsSyntax {
  readonly read: PcsCommandReader;
}

const edit = (usage: string, read: PcsCommandReader): PcsEdit => ({
  usage: `${usage} [--wait]`,
  read,
});

const settings = (kind: "rsc_defaults" | "op_defaults" | "property"): PcsEdit =>
  edit("NAME=VALUE…", ({ words }) => [{ kind, values: readAssignments(words) }]);

const setMeta = (name: string, value: string): PcsEdit =>
  edit(
    "RESOURCE…",
    ({ words }) => words.map((id) => ({ kind: "meta", id, values: new Map([[name, value]]) })),
  );

const groupRemove = edit(
  "GROUP [RESOURCE…]",
  ({ words: [id = "", ...members] }) => [{ kind: "group-remove", id, members }],
);

const CLAUSES = "[NAME=VALUE…] [op ACTION NAME=VALUE…] [meta NAME=VALUE…]";
const POSITION = "[--before RESOURCE] [--after RESOURCE]";
const SETS = "RESOURCE… [NAME=VALUE…] [set …] [setoptions NAME=VALUE…]";
const LEVELS = "[target NODE] [stonith DEVICE…]";

export const PCS_EDITS: Readonly<Record<string, PcsEdit>> = {
  "resource create": edit(
    `ID AGENT ${CLAUSES} [clone|promotable …] [--group GROUP] ${POSITION} [--disabled] [--no-default-ops] [--future] [--force]`,
    createResource,
  ),
  "stonith create": edit(`ID AGENT ${CLAUSES} [--force]`, createResource),
  "resource|stonith update": edit("ID NAME=VALUE|op|meta… [--force]", updateResource),
  "resource|stonith meta": edit(
    "ID NAME=VALUE…",
    ({ words: [id = "", ...rest] }) => [{ kind: "meta", id, values: readAssignments(rest) }],
  ),
  "resource|stonith delete|remove": edit("ID…", deleteResources),
  "resource|stonith op add": edit("ID ACTION [NAME=VALUE…]", addOperation),
  "resource|stonith op delete|remove": edit("ID [ACTION NAME=VALUE…]", removeOperation),
  "resource utilization": edit(
    "ID NAME=VALUE…",
    ({ words: [id = "", ...rest] }) => [{ kind: "utilization", id, values: readAssignments(rest) }],
  ),
  "resource defaults": settings("rsc_defaults"),
  "resource defaults update": settings("rsc_defaults"),
  "resource op defaults": settings("op_defaults"),
  "resource op defaults update": settings("op_defaults"),
  "resource group add": edit(
    `GROUP RESOURCE… ${POSITION}`,
    ({ words: [id = "", ...members], options }) => [groupAdd(id, members, options)],
  ),
  "resource group delete|remove": groupRemove,
  "resource ungroup": groupRemove,
  "resource clone|promotable": edit("RESOURCE [CLONE] [NAME=VALUE…]", cloneResource),
  "resource unclone": edit("RESOURCE", ({ words: [id = ""] }) => [{ kind: "unclone", id }]),
  "resource enable": edit("RESOURCE…", clearMeta("target-role")),
  "resource disable": setMeta("target-role", "Stopped"),
  "resource manage": edit("RESOURCE…", clearMeta("is-managed")),
  "resource unmanage": setMeta("is-managed", "false"),
  "resource ban|move-with-constraint": edit("RESOURCE NODE [--promoted]", banOrMove),
  "resource clear": edit("RESOURCE [NODE] [--promoted]", clearBans),
  "constraint location": edit(
    "RESOURCE prefers|avoids|rule NODE[=SCORE]|EXPRESSION…",
    readLocationCommand,
  ),
  "constraint location add": edit("ID RESOURCE NODE SCORE [NAME=VALUE…]", addLocation),
  "constraint location delete|remove": edit("ID…", removeConstraints),
  "constraint colocation add": edit(
    "[ROLE] RESOURCE with [ROLE] RESOURCE [SCORE] [NAME=VALUE…] [--force]",
    addColocation,
  ),
  "constraint colocation set": edit(SETS, addSetConstraint("colocation")),
  "constraint colocation delete|remove": edit("RESOURCE RESOURCE", removeColocations),
  "constraint order": edit(
    "[ACTION] RESOURCE then [ACTION] RESOURCE [NAME=VALUE…] [--force]",
    addOrder,
  ),
  "constraint order set": edit(SETS, addSetConstraint("order")),
  "constraint order delete|remove": edit("RESOURCE…", removeOrders),
  "constraint delete|remove": edit("ID…", removeConstraints),
  "stonith level add": edit("LEVEL NODE DEVICE…", readLevelAdd),
  "stonith level delete|remove": edit(`LEVEL ${LEVELS}`, readLevelRemove),
  "stonith level clear": edit(LEVELS, readLevelClear),
  "property set": settings("property"),
  "property unset": edit(
    "NAME…",
    ({ words }) => [{ kind: "property", values: new Map(words.map((name) => [name, null])) }],
  ),
};

/** The parts of the configuration that `pcs PART [config|show|list]` prints. */
export const PCS_LISTINGS = [
  "config",
  "resource config",
  "stonith config",
  "resource defaults",
  "resource op defaults",
  "resource group",
  "stonith level",
  "property",
  "constraint",
  "constraint location",
  "constraint colocation",
  "constraint order",
] as const;

export type PcsListing = typeof PCS_LISTINGS[number];

/**
 * Finds a subcommand that prints part of the configuration. The `words` of the result select
 * objects by name.
 */
export function findListing(line: PcsCommandLine): PcsSubcommand<PcsListing> | null {
  const found = findSubcommand(
    Object.fromEntries(
      PCS_LISTINGS.flatMap((part) => [[part, part], [`${part} config|show|list`, part]]),
    ),
    line,
  );
  return found?.words.length === 0 || /(?:config|show|list)$/.test(found?.name ?? "")
    ? found
    : null;
}

interface Applied extends Pick<IntermediateConfig, "incomplete"> {
  readonly text: string;
  /**
   * Messages for the administrator about settings that behave differently in hb than in Pacemaker.
   */
  readonly notes: readonly string[];
}

export const applyPcs = (
  command: PcsSubcommand<PcsEdit>,
  agents: PcsAgents,
  text: string,
  isLive = false,
): Result<Applied, string> =>
  catchPcsError(() => {
    const { config } = readIntermediateConfig(text);
    const applied = applyCibChanges(text, command.entry.read(command, { config, agents }), isLive);
    if (!applied.ok) throwPcsError(applied.problem);
    return { ...applied.value, incomplete: readIntermediateConfig(applied.value.text).incomplete };
  });

const ALTERNATIVES: Readonly<Record<string, string>> = {
  "acl": "the haclient group, whose members can control hb",
  "alert": "an [[alert]] table (hb config edit)",
  "booth|dr": "one cluster with a witness node or an [arbiter]",
  "client|pcsd": "SSH access between the nodes; hb has no pcsd",
  "host deauth": "your SSH configuration; hb stores no tokens",
  "cluster authkey": "hb keygen, and copy the keys file to each node",
  "cluster kill": "pcs cluster stop, or hb drill to test a failover",
  "cluster edit|link|corosync": "hb config edit",
  "cluster config update": "hb config edit",
  "cluster node add-guest|add-remote|add-outside|clear": "pcs cluster node add or remove",
  "cluster report": "hb report",
  "config backup|restore": "an archive of /etc/hb, which hb setup --config restores",
  "config checkpoint": "hb config history, hb config diff and hb config rollback",
  "constraint ref": "hb explain RESOURCE",
  "constraint rule": "a separate pcs constraint location RESOURCE rule … for each rule",
  "constraint ticket": "a location rule on a node attribute",
  "qdevice": "a witness node or an [arbiter] as quorum device",
  "quorum config|device|update": "hb status, and a witness node or an [arbiter] as quorum device",
  "quorum expected-votes":
    "hb fence confirm NODE… --override-quorum after you have verified that the nodes are powered off",
  "resource bundle": "a resource with the agent ocf:heartbeat:podman",
  "resource debug-start|debug-stop|debug-monitor|debug-promote|debug-demote": "hb agent test",
  "resource defaults set": "pcs resource defaults update",
  "resource op defaults set": "pcs resource op defaults update",
  "resource master": "pcs resource promotable",
  "resource relations": "hb explain RESOURCE",
  "resource relocate": "hb move",
  "resource safe-disable": "hb simulate, then hb stop",
  "status pcsd|qdevice|booth|query": "hb status",
  "stonith confirm": "hb fence confirm NODE after you have verified that the node is powered off",
  "stonith enable|disable|sbd": "hb config edit",
  "stonith history|cleanup|refresh": "hb fence list and hb fence test",
  "stonith level verify": "hb check",
  "tag": "hb config edit",
};

export function rejectUnsupported(line: PcsCommandLine): void {
  const found = findSubcommand(ALTERNATIVES, line);
  if (found !== null) throwPcsError(`hb does not support pcs ${found.name}; use ${found.entry}`);
}
