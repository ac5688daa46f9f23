/** Changes the members of a group in cluster.toml. */
import { refuse } from "../../base/mod.ts";
import { composeTomlEdits, removeTomlItems, setTomlValue } from "../toml/edits.ts";
import type { ConfigTextTransform } from "./config_edit.ts";
import {
  addConfigObject,
  findConfigObject,
  listConfigObjects,
  memberNamesOfGroupOrClone,
} from "./objects.ts";
import { dissolveGroupOrClone } from "./remove_object.ts";

/**
 * The existing member before or after which new members are inserted. The default is the end of the
 * group.
 */
interface Position {
  readonly before?: string | undefined;
  readonly after?: string | undefined;
}

/**
 * Adds resources to a group, which is created if necessary. The resources leave their previous
 * group or position.
 */
export const addResourcesToGroup =
  (
    group: string,
    members: readonly string[],
    { before, after }: Position = {},
  ): ConfigTextTransform =>
  (text) => {
    const objects = listConfigObjects(text);
    const unknown = members.map((name) => findConfigObject(objects, name, ["resource"])).find((
      found,
    ) => !found.ok);
    if (unknown !== undefined) return unknown;
    const groups = objects.filter(({ kind }) => kind === "group");
    const target = groups.find(({ name }) => name === group);
    const others = (target ? memberNamesOfGroupOrClone(target) : []).filter((name) =>
      !members.includes(name)
    );
    const neighbour = before ?? after;
    if (neighbour !== undefined && !others.includes(neighbour)) {
      return refuse(`${neighbour} is not another member of group ${group}`);
    }
    const index = neighbour === undefined
      ? others.length
      : others.indexOf(neighbour) + (before === undefined ? 1 : 0);
    return composeTomlEdits([
      ...groups.filter((each) => each !== target).flatMap((each) => {
        const leaving = memberNamesOfGroupOrClone(each).filter((name) => members.includes(name));
        return leaving.length === 0 ? [] : [removeResourcesFromGroup(each.name, leaving)];
      }),
      ...target === undefined ? [addConfigObject("group", { name: group, members })] : [
        // Remove the moved members from the list first. This preserves the TOML comments of the
        // members that stay.
        ...memberNamesOfGroupOrClone(target).join() ===
            others.toSpliced(index, 0, ...members).join()
          ? []
          : [dropMembers(group, members)],
        setTomlValue(["group", group, "members"], others.toSpliced(index, 0, ...members)),
      ],
    ])(text);
  };

const dropMembers = (group: string, members: readonly string[]): ConfigTextTransform =>
  removeTomlItems(["group", group, "members"], (name) => members.includes(String(name)));

/**
 * Removes resources from a group but keeps them in the configuration. A group that becomes empty is
 * removed.
 */
export const removeResourcesFromGroup =
  (group: string, members: readonly string[]): ConfigTextTransform => (text) => {
    const found = findConfigObject(listConfigObjects(text), group, ["group"]);
    if (!found.ok) return found;
    const present = memberNamesOfGroupOrClone(found.value);
    const nonMember = members.find((name) => !present.includes(name));
    if (nonMember !== undefined) return refuse(`${nonMember} is not a member of group ${group}`);
    const isEmptied = present.every((name) => members.includes(name));
    return (isEmptied ? dissolveGroupOrClone(group) : dropMembers(group, members))(text);
  };
