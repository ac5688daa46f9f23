/** The changes that a deployment makes to a node's files. */
import * as v from "valibot";
import type { Infer } from "../../model/mod.ts";
import { type Entry, ENTRY_SCHEMA } from "./file_tree.ts";

export const CHANGE_SCHEMA = v.object({
  path: v.string(),
  old: v.nullable(ENTRY_SCHEMA),
  wanted: v.nullable(ENTRY_SCHEMA),
  /** If this change or its inverse creates a file, that gets the default ACL of its directory. */
  inherits: v.optional(v.boolean()),
});
/** Null stands for an absent entry. */
export interface Change extends Infer<typeof CHANGE_SCHEMA> {}

export const inverseOf = (change: Change): Change => ({
  ...change,
  old: change.wanted,
  wanted: change.old,
});

/** It ignores the SELinux label, which is no edit, and which only some nodes may have. */
export const isSame = (one: Entry | null, other: Entry | null): boolean =>
  one?.type === other?.type && one?.content === other?.content && one?.mode === other?.mode &&
  one?.owner === other?.owner;

export const parentsFirst = (changes: readonly Change[]): readonly Change[] =>
  changes.toSorted((one, other) => one.path < other.path ? -1 : 1);
