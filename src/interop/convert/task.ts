/** The input that all converters share. */
import type { HostFacts } from "../../config/mod.ts";
import type { Draft } from "./draft.ts";
import { type Account, lastName } from "./statement.ts";

export interface OldFile {
  /** The file name as messages show it: `ha.cf`, or the path that was given. */
  readonly name: string;
  readonly text: string;
}

export interface Task {
  /** All input files. Each converter selects the files of its own format. */
  readonly files: readonly OldFile[];
  readonly draft: Draft;
  readonly account: Account;
  /** A cryptographically secure source of random bytes for new keys. */
  readonly randomBytes: (count: number) => Uint8Array;
}

/** Facts about the host that hb convert runs on. It may be one of the nodes. */
export type Host = Pick<HostFacts, "hostname" | "interfaces" | "fileExists" | "commandPath">;

/** Finds an input file by its base name, such as `ha.cf`. */
export const fileNamed = ({ files }: Task, name: string): OldFile | null =>
  files.find((file) => lastName(file.name) === name) ?? null;
