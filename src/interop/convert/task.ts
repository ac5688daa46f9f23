/** The input of every reader of old files. */
import type { HostFacts } from "../../config/mod.ts";
import type { Draft } from "./draft.ts";
import { type Account, lastName } from "./statement.ts";

export interface OldFile {
  /** As messages name it: `ha.cf`, or the path that was given. */
  readonly name: string;
  readonly text: string;
}

export interface Task {
  /** All files. Each reader takes those of its system. */
  readonly files: readonly OldFile[];
  readonly draft: Draft;
  readonly account: Account;
  /** From a good source, for new keys. */
  readonly randomBytes: (count: number) => Uint8Array;
}

/** Facts about the host that hb convert runs on. It may be one of the nodes. */
export type Host = Pick<HostFacts, "hostname" | "interfaces" | "fileExists" | "commandPath">;

/** A file by its last name, `ha.cf` of `/etc/ha.d/ha.cf`. */
export const fileNamed = ({ files }: Task, name: string): OldFile | null =>
  files.find((file) => lastName(file.name) === name) ?? null;
