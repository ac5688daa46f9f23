/** The ways in which a user other than root can influence a server's syntax test. */
import * as v from "valibot";
import type { Infer } from "../schema.ts";

export const USER_INFLUENCE_SCHEMA = v.object({
  /** The includes that a user can change. The boundary is the first part that is not only root's. */
  includes: v.array(v.object({ pattern: v.string(), boundary: v.string() })),
  /** The paths outside /var/log that root's part lets the test create, with their directory's boundary. */
  outputs: v.array(v.object({ path: v.string(), boundary: v.string() })),
  /** Root's files that name a private key, at which a user's test of nginx would stop. */
  keyConfigs: v.array(v.string()),
  /** Code or configuration that a user may be able to change, and that hb cannot hide from root. */
  code: v.nullable(v.string()),
  /** A directory that a user can change, and in which the test creates files. */
  directory: v.nullable(v.string()),
  /** A missing file or directory that the server needs, and that a confined test may not reach. */
  missing: v.nullable(v.string()),
});
export type UserInfluence = Infer<typeof USER_INFLUENCE_SCHEMA>;

/** Applies if hb cannot read the configuration. */
export const UNKNOWN_INFLUENCE: UserInfluence = {
  includes: [],
  outputs: [],
  keyConfigs: [],
  code: "a configuration that hb cannot read",
  directory: null,
  missing: null,
};
