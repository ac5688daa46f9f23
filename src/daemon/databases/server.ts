/** hb's own access to a database server, which does not depend on its agent. */
import type { Millis } from "../../model/mod.ts";

/** A sign of life. A server that refuses every client, as during a crash recovery, gives none. */
export interface Answer {
  /** Undefined if the server does not show its role to hb. */
  readonly isPrimary: boolean | undefined;
  /** What hb was told. `login` concerns only the agent's user, and `full` only new clients. */
  readonly refusal: "login" | "full" | null;
  /** What an administrator must change, if hb knows it. */
  readonly remedy?: string;
}

export interface Server {
  ask(): Promise<Answer | null>;
  /** True if only the host's load explains a timeout of this length. See `overload.ts`. */
  isOverloaded(period: Millis): boolean;
  /** Finds a server that runs, even if it refuses every client. */
  find(): Promise<Pick<Answer, "isPrimary"> | null>;
  /** Returns false if the server still runs after that time. */
  stop(timeout: Millis): Promise<boolean>;
}
