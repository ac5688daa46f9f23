/** All pcs subcommands, for the `pcs` tool and for `hb convert`. */
import { rememberLast, type Result } from "../../../base/mod.ts";
import { applyCibChanges, type ChangeTarget } from "../edit/apply_changes.ts";
import type { PcsAgentsByName } from "./agents.ts";
import {
  catchPcsError,
  findPcsSubcommand,
  type PcsCommandLine,
  type PcsSubcommand,
  type PcsSyntax,
  throwPcsError,
} from "./command_line.ts";
import {
  readBanOrMoveCommand,
  readColocationAddCommand,
  readColocationRemoveCommand,
  readConstraintRemoveCommand,
  readLocationAddCommand,
  readLocationCommand,
  readOrderAddCommand,
  readOrderRemoveCommand,
  readResourceClearCommand,
  resourceSetConstraintReader,
} from "./constraints.ts";
import type { PcsCommandToCibChanges, PcsParseContext } from "./context.ts";
import {
  readFencingLevelAddCommand,
  readFencingLevelClearCommand,
  readFencingLevelRemoveCommand,
} from "./fencing_levels.ts";
import { type IncompleteClusterConfig, parseIncompleteClusterConfig } from "./intermediate.ts";
import {
  cibChangeToAddGroupMembers,
  parseNameValueUpdates,
  pcsConverterUnsettingMetaAttribute,
  pcsOpAddToCibChanges,
  pcsOpRemoveToCibChanges,
  pcsResourceCloneToCibChanges,
  pcsResourceCreateToCibChanges,
  pcsResourceDeleteToCibChanges,
  pcsResourceMasterToCibChanges,
  pcsResourceUpdateToCibChanges,
} from "./resources.ts";

export interface PcsEditSubcommand extends PcsSyntax {
  readonly read: PcsCommandToCibChanges;
}

const edit = (usage: string, read: PcsCommandToCibChanges): PcsEditSubcommand => ({
  usage: `${usage} [--wait]`,
  read,
});

const settings = (kind: "rsc_defaults" | "op_defaults" | "property"): PcsEditSubcommand =>
  edit("NAME=VALUE…", ({ words }) => [{ kind, values: parseNameValueUpdates(words) }]);

const setMeta = (name: string, value: string): PcsEditSubcommand =>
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

export const PCS_EDIT_SUBCOMMANDS: Readonly<Record<string, PcsEditSubcommand>> = {
  "resource create": edit(
    `ID AGENT ${CLAUSES} [clone|promotable …] [--group GROUP] ${POSITION} [--disabled] [--no-default-ops] [--future] [--force]`,
    pcsResourceCreateToCibChanges,
  ),
  "stonith create": edit(`ID AGENT ${CLAUSES} [--force]`, pcsResourceCreateToCibChanges),
  "resource|stonith update": edit(
    "ID NAME=VALUE|op|meta… [--force]",
    pcsResourceUpdateToCibChanges,
  ),
  "resource|stonith meta": edit(
    "ID NAME=VALUE…",
    ({ words: [id = "", ...rest] }) => [{ kind: "meta", id, values: parseNameValueUpdates(rest) }],
  ),
  "resource|stonith delete|remove": edit("ID…", pcsResourceDeleteToCibChanges),
  "resource|stonith op add": edit("ID ACTION [NAME=VALUE…]", pcsOpAddToCibChanges),
  "resource|stonith op delete|remove": edit("ID [ACTION NAME=VALUE…]", pcsOpRemoveToCibChanges),
  "resource utilization": edit(
    "ID NAME=VALUE…",
    (
      { words: [id = "", ...rest] },
    ) => [{ kind: "utilization", id, values: parseNameValueUpdates(rest) }],
  ),
  "resource defaults": settings("rsc_defaults"),
  "resource defaults update": settings("rsc_defaults"),
  "resource op defaults": settings("op_defaults"),
  "resource op defaults update": settings("op_defaults"),
  "resource group add": edit(
    `GROUP RESOURCE… ${POSITION}`,
    (
      { words: [id = "", ...members], options },
    ) => [cibChangeToAddGroupMembers(id, members, options)],
  ),
  "resource group delete|remove": groupRemove,
  "resource ungroup": groupRemove,
  "resource clone|promotable": edit("RESOURCE [CLONE] [NAME=VALUE…]", pcsResourceCloneToCibChanges),
  "resource master": edit("[CLONE] RESOURCE [NAME=VALUE…]", pcsResourceMasterToCibChanges),
  "resource unclone": edit("RESOURCE", ({ words: [id = ""] }) => [{ kind: "unclone", id }]),
  "resource enable": edit("RESOURCE…", pcsConverterUnsettingMetaAttribute("target-role")),
  "resource disable": setMeta("target-role", "Stopped"),
  "resource manage": edit("RESOURCE…", pcsConverterUnsettingMetaAttribute("is-managed")),
  "resource unmanage": setMeta("is-managed", "false"),
  "resource ban|move-with-constraint": edit("RESOURCE NODE [--promoted]", readBanOrMoveCommand),
  "resource clear": edit("RESOURCE [NODE] [--promoted]", readResourceClearCommand),
  "constraint location": edit(
    "RESOURCE prefers|avoids|rule NODE[=SCORE]|EXPRESSION…",
    readLocationCommand,
  ),
  "constraint location add": edit("ID RESOURCE NODE SCORE [NAME=VALUE…]", readLocationAddCommand),
  "constraint location delete|remove": edit("ID…", readConstraintRemoveCommand),
  "constraint colocation add": edit(
    "[ROLE] RESOURCE [with] [ROLE] RESOURCE [SCORE] [NAME=VALUE…] [--force]",
    readColocationAddCommand,
  ),
  "constraint colocation set": edit(SETS, resourceSetConstraintReader("colocation")),
  "constraint colocation delete|remove": edit("RESOURCE RESOURCE", readColocationRemoveCommand),
  "constraint order": edit(
    "[ACTION] RESOURCE then [ACTION] RESOURCE [NAME=VALUE…] [--force]",
    readOrderAddCommand,
  ),
  "constraint order set": edit(SETS, resourceSetConstraintReader("order")),
  "constraint order delete|remove": edit("RESOURCE…", readOrderRemoveCommand),
  "constraint delete|remove": edit("ID…", readConstraintRemoveCommand),
  "stonith level add": edit("LEVEL NODE DEVICE…", readFencingLevelAddCommand),
  "stonith level delete|remove": edit(`LEVEL ${LEVELS}`, readFencingLevelRemoveCommand),
  "stonith level clear": edit(LEVELS, readFencingLevelClearCommand),
  "property set": settings("property"),
  "property unset": edit(
    "NAME…",
    ({ words }) => [{ kind: "property", values: new Map(words.map((name) => [name, null])) }],
  ),
};

/** The parts of the configuration that `pcs PART [config|show|list]` prints. */
export const PCS_LISTING_SUBCOMMANDS = [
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

export type PcsListingSubcommandName = typeof PCS_LISTING_SUBCOMMANDS[number];

const LISTINGS: Readonly<Record<string, PcsListingSubcommandName>> = Object.fromEntries(
  PCS_LISTING_SUBCOMMANDS.flatMap((part) => [[part, part], [`${part} config|show|list`, part]]),
);

/**
 * Recognizes a pcs subcommand that prints part of the configuration, or returns null. The result's
 * `words` are the remaining arguments, which name the objects to print.
 */
export function findPcsListingSubcommand(
  line: PcsCommandLine,
): PcsSubcommand<PcsListingSubcommandName> | null {
  const found = findPcsSubcommand(LISTINGS, line);
  return found?.words.length === 0 || /(?:config|show|list)$/.test(found?.name ?? "")
    ? found
    : null;
}

interface Applied extends Pick<IncompleteClusterConfig, "incomplete"> {
  readonly text: string;
  /**
   * Messages for the administrator about settings that behave differently in hb than in Pacemaker.
   */
  readonly notes: readonly string[];
}

/** In a script, a command often edits the result of the previous one. */
const parse = rememberLast(parseIncompleteClusterConfig);

export const applyPcsCommand = (
  command: PcsSubcommand<PcsEditSubcommand>,
  agents: PcsAgentsByName,
  text: string,
  target: ChangeTarget = "batch",
  isOmitted?: PcsParseContext["isOmitted"],
): Result<Applied, string> =>
  catchPcsError(() => {
    const { config } = parse(text);
    const changes = command.entry.read(command, { config, agents, isOmitted });
    const applied = applyCibChanges(text, changes, target);
    if (!applied.ok) throwPcsError(applied.problem);
    return {
      ...applied.value,
      incomplete: parse(applied.value.text).incomplete,
    };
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
  "resource relations": "hb explain RESOURCE",
  "resource relocate": "hb move",
  "resource safe-disable": "hb simulate running, then hb stop",
  "status pcsd|qdevice|booth|query": "hb status",
  "stonith confirm": "hb fence confirm NODE after you have verified that the node is powered off",
  "stonith enable|disable|sbd": "hb config edit",
  "stonith history|cleanup|refresh": "hb fence list and hb fence test",
  "stonith level verify": "hb check",
  "tag": "hb config edit",
};

export function rejectUnsupportedPcsCommand(line: PcsCommandLine): void {
  const found = findPcsSubcommand(ALTERNATIVES, line);
  if (found !== null) throwPcsError(`hb does not support pcs ${found.name}; use ${found.entry}`);
}
