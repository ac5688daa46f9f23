/** What hb knows about the configuration language of one server. */
import type { Site } from "../../model/mod.ts";

/**
 * An `include` is read as configuration, and a `list` as HAProxy's list of certificates. The server
 * runs `code`, creates an `output`, and reads `users` for each request. An include whose name has a
 * variable counts as code.
 */
export type Role =
  | "include"
  | "list"
  | "certificate"
  | "key"
  | "data"
  | "users"
  | "code"
  | "output";

export interface Reference {
  readonly role: Role;
  /** An absolute path, which may contain wildcards. */
  readonly pattern: string;
}

/** The directories for relative names: `root`, and others under the directive that sets them. */
export type Bases = Map<string, string>;

export interface Dialect {
  /** The usual main files. */
  readonly mains: readonly string[];
  readonly fileOption: string;
  /** The server's syntax test names the file without that option. */
  readonly takesOperand?: true;
  readonly rootOption?: string;
  readonly rootOf: (main: string) => string;
  readonly parse: (text: string, bases: Bases) => readonly Reference[];
  readonly sitesIn?: (text: string, bases: Bases) => readonly Site[];
}
