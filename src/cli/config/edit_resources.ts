/** `hb resource`, `hb group` and `hb clone`: add and remove these objects in cluster.toml. */
import {
  addCloneToConfig,
  addResourcesToGroup,
  composeTomlEdits,
  type ConfigTextTransform,
  dissolveGroupOrClone,
  removeCloneFromConfig,
  removeConfigObjects,
  removeResourcesFromGroup,
} from "../../config/mod.ts";
import { ok, refuse } from "../../base/mod.ts";
import type { Command, CommandOption, ParsedArgs } from "../command.ts";
import {
  appendEditsFromSetFlags,
  buildAddResourceOrFenceEdit,
  defineEditCommand,
  defineSetKeyValueCliFlag,
  type PreparedConfigEdit,
} from "./edit_command.ts";

const POSITION: readonly CommandOption[] = [
  { name: "before", value: "RESOURCE", help: "Insert before this member of the group" },
  { name: "after", value: "RESOURCE", help: "Insert after this member (default: the last)" },
];

const PROMOTABLE: CommandOption = { name: "promotable", help: "Create a promotable clone" };

function joinGroup(
  group: string,
  members: readonly string[],
  { values }: ParsedArgs,
): PreparedConfigEdit {
  const [before, after] = [values.get("before"), values.get("after")];
  return before !== undefined && after !== undefined
    ? refuse("specify either --before or --after")
    : ok(addResourcesToGroup(group, members, { before, after }));
}

const cloneOf = (of: string, name: string, { flags }: ParsedArgs): ConfigTextTransform =>
  addCloneToConfig(name, of, flags.has("promotable") ? { promotable: true } : {});

/** Puts a new resource into the group or clone that the options request. */
function addToParent(name: string, given: ParsedArgs): PreparedConfigEdit {
  const { flags, values } = given;
  const group = values.get("group");
  const isCloned = flags.has("clone") || flags.has("promotable");
  if (group !== undefined) {
    return isCloned
      ? refuse(`a group member cannot be cloned; to clone the group, run: hb clone add ${group}`)
      : joinGroup(group, [name], given);
  }
  if (values.has("before") || values.has("after")) {
    return refuse("--before and --after require --group");
  }
  return ok(isCloned ? cloneOf(name, `${name}-clone`, given) : ok);
}

export const resourceAddCommand: Command = defineEditCommand({
  name: "resource add",
  operands: "NAME AGENT [PARAM…]",
  publicOperands: 1,
  summary: "Add a resource",
  details:
    "Each PARAM is KEY=VALUE; see hb agent meta AGENT. The resource starts immediately, unless\n" +
    "you add --set target_role=stopped.",
  examples: [
    { args: "vip hb:vip address=10.0.0.9 interface=eth0", purpose: "Add a virtual IP" },
    { args: "nginx systemd:nginx --group web --set monitor=5s", purpose: "Add nginx to a group" },
  ],
  options: [
    defineSetKeyValueCliFlag("resource"),
    { name: "group", value: "GROUP", help: "Add it to this new or existing group" },
    ...POSITION,
    { name: "clone", help: "Run it on all nodes, as the clone NAME-clone" },
    PROMOTABLE,
  ],
  prepare: (given) => {
    const resource = buildAddResourceOrFenceEdit("resource", given);
    if (!resource.ok) return resource;
    const parent = addToParent(given.operands[0] ?? "", given);
    return parent.ok ? ok(composeTomlEdits([resource.value, parent.value])) : parent;
  },
});

export const resourceRemoveCommand: Command = defineEditCommand({
  name: "resource remove",
  operands: "RESOURCE…",
  summary: "Stop resources and remove them",
  details:
    "hb also removes their constraints, and any emptied group, clone or tag. The name of a\n" +
    "group or clone removes all its resources.",
  examples: [{ args: "nginx --dry-run", purpose: "Preview the removal of nginx" }],
  options: [],
  prepare: ({ operands }) => ok(removeConfigObjects(operands, ["resource", "group", "clone"])),
});

export const groupAddCommand: Command = defineEditCommand({
  name: "group add",
  operands: "GROUP RESOURCE…",
  summary: "Create a group, or add resources to it",
  details: "A resource that is already in a group moves to the new position.",
  examples: [
    { args: "web vip nginx", purpose: "Group two resources" },
    { args: "web disk --before nginx", purpose: "Start disk before nginx" },
  ],
  options: [...POSITION, defineSetKeyValueCliFlag("group")],
  prepare: (given) => {
    const [group = "", ...members] = given.operands;
    const joined = joinGroup(group, members, given);
    return joined.ok ? appendEditsFromSetFlags(joined.value, "group", group, given) : joined;
  },
});

export const groupRemoveCommand: Command = defineEditCommand({
  name: "group remove",
  operands: "GROUP [RESOURCE…]",
  summary: "Ungroup all or some members of a group",
  details:
    "The resources stay, without the group's settings. An emptied group is removed with its\n" +
    "constraints.",
  examples: [
    { args: "web nginx", purpose: "Remove nginx from the group" },
  ],
  options: [],
  prepare: ({ operands: [group = "", ...members] }) =>
    ok(
      members.length === 0
        ? dissolveGroupOrClone(group, ["group"])
        : removeResourcesFromGroup(group, members),
    ),
});

export const cloneAddCommand: Command = defineEditCommand({
  name: "clone add",
  operands: "RESOURCE [NAME]",
  summary: "Run a resource or a group on several nodes",
  details: "The default NAME is RESOURCE-clone. The resource's constraints move to the clone.",
  examples: [
    { args: "db --promotable --set notify=true", purpose: "Create a promotable clone" },
  ],
  options: [PROMOTABLE, defineSetKeyValueCliFlag("clone")],
  prepare: (given) => {
    const [of = "", name = `${of}-clone`] = given.operands;
    return appendEditsFromSetFlags(cloneOf(of, name, given), "clone", name, given);
  },
});

export const cloneRemoveCommand: Command = defineEditCommand({
  name: "clone remove",
  operands: "RESOURCE",
  summary: "Remove a clone and run its resource on one node",
  details: "Its constraints move to the resource, unless they depend on promotion.",
  examples: [{ args: "nginx-clone", purpose: "Run nginx on one node again" }],
  options: [],
  prepare: ({ operands: [name = ""] }) => ok(removeCloneFromConfig(name)),
});
