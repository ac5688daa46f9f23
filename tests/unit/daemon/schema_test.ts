/** Checks the schemas of the files that older and newer versions of hb must be able to read. */
import { SAVED_STATE_FORMAT } from "../../../src/daemon/state/saved_state.ts";
import { INHERITED_LEASE_SCHEMA } from "../../../src/model/mod.ts";
import { SAVED_STATE_SCHEMA } from "../../../src/engine/node/mod.ts";
import { assertSchema } from "../../support/schema_golden.ts";

/**
 * The version of the lease file's format. Raise it if an older hb should ignore the file instead of
 * misreading it.
 */
const LEASE_FORM = 1;

Deno.test("the saved state's schema changes only with a new format number, or by optional fields", () =>
  assertSchema(
    "saved_state",
    "/var/lib/hb/state.json",
    `format ${SAVED_STATE_FORMAT}`,
    SAVED_STATE_SCHEMA,
  ));

Deno.test("the lease file's schema changes only by optional fields", () =>
  assertSchema("lease", "/run/hb/lease", `form ${LEASE_FORM}`, INHERITED_LEASE_SCHEMA));
