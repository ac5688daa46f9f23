/** Checks that names are unique, and that group members and the nodes in `prefer` are valid. */
import { formatSpellingSuggestion } from "../../base/mod.ts";
import {
  type ConfigValidationContext,
  type ConfigValidationRule,
  definedEntriesWithIndex,
} from "./checking.ts";
import { RESOURCE_NAMESPACE_KINDS } from "../build/directory.ts";
import type { ParsedGroupTable } from "../schema/resource_schema.ts";

/**
 * The namespaces of cluster.toml. Each entry lists the table kinds whose names must not collide,
 * and builds the error message for a duplicate.
 */
const NAMED = [
  {
    kinds: ["node"],
    again: (name: string, line: number) =>
      `Cannot use node ${name}: it is already defined on line ${line}; remove the duplicate`,
  },
  {
    kinds: RESOURCE_NAMESPACE_KINDS,
    again: (name: string, line: number) =>
      `Cannot use name = "${name}": it is already used on line ${line}; each resource, ` +
      "group, clone, template and tag needs a unique name",
  },
  {
    kinds: ["location", "colocation", "order"],
    again: (name: string, line: number) =>
      `Cannot use name = "${name}": the constraint on line ${line} already has that name`,
  },
  {
    kinds: ["fence"],
    again: (name: string, line: number) =>
      `Cannot use name = "${name}": the [[fence]] on line ${line} already has that name`,
  },
] as const;

export const rejectDuplicateConfigObjectNames: ConfigValidationRule = (checking) => {
  for (const { kinds, again } of NAMED) {
    const lines = new Map<string, number>();
    for (const kind of kinds) {
      const list = definedEntriesWithIndex<{ name: string | null | undefined }>(
        checking.draft[kind],
      );
      for (const { index, value: { name } } of list) {
        if (!name) continue;
        // Heartbeat compares node names case-insensitively.
        const compared = kind === "node" ? name.toLowerCase() : name;
        checking.refuseDuplicate(
          lines,
          compared,
          [kind, index, "name"],
          (line) => again(name, line),
        );
      }
    }
  }
};

export const checkGroupMembers: ConfigValidationRule = (checking) => {
  const groupOf = new Map<string, ParsedGroupTable>();
  for (const { index, value: group } of definedEntriesWithIndex(checking.draft.group)) {
    if (group.members?.length === 0) {
      checking.error(
        ["group", index, "members"],
        `Cannot use group ${group.name ?? ""}: it has no members; add at least one resource`,
      );
    }
    for (const { index: position, value: member } of definedEntriesWithIndex(group.members)) {
      const path = ["group", index, "members", position];
      const reason = explainMember(checking, member, group, groupOf);
      if (reason !== null) checking.error(path, `Cannot use member "${member}": ${reason}`);
      groupOf.set(member, groupOf.get(member) ?? group);
    }
  }
};

function explainMember(
  checking: ConfigValidationContext,
  member: string,
  group: ParsedGroupTable,
  groupOf: ReadonlyMap<string, ParsedGroupTable>,
): string | null {
  const { directory } = checking;
  const kind = directory.kindOf(member);
  if (kind !== "resource") {
    if (kind !== null) return `it is a ${kind}; a group can contain only resources`;
    // If another object in the file has an invalid name, this unknown member may refer to that
    // object. Do not report a second error.
    if (!directory.knowsAllNames) return null;
    return `there is no such resource${
      formatSpellingSuggestion(member, directory.namesOf("resource"))
    }`;
  }
  const first = groupOf.get(member);
  if (first === undefined) return null;
  return first === group
    ? "it is listed twice"
    : `it is already a member of group ${first.name ?? ""}`;
}

/**
 * Checks that each entry of `prefer` is an existing node, is not a witness, and is listed only
 * once.
 */
export const checkPreferredNodes: ConfigValidationRule = (checking) => {
  const { directory } = checking;
  for (const kind of ["group", "clone", "template", "resource"] as const) {
    const list = definedEntriesWithIndex<{ prefer: ParsedGroupTable["prefer"] }>(
      checking.draft[kind],
    );
    for (const { index, value: { prefer = [] } } of list) {
      const path = [kind, index, "prefer"];
      for (const { index: position, value: node } of definedEntriesWithIndex(prefer)) {
        const reason = directory.isWitness(node)
          ? "a witness cannot run resources; remove it from prefer"
          : directory.explainUnknownNode(node);
        if (reason !== null) {
          checking.error([...path, position], `Cannot prefer node "${node}": ${reason}`);
        }
      }
      checking.refuseRepeated(path, "prefer node", prefer);
    }
  }
};
