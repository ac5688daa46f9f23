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

Deno.test("a change to the schema of state.json must either add only optional fields or raise the format number", () =>
  assertSchema(
    "saved_state",
    "/var/lib/hb/state.json",
    `format ${SAVED_STATE_FORMAT}`,
    SAVED_STATE_SCHEMA,
  ));

Deno.test("a change to the schema of the lease file may only add optional fields", () =>
  assertSchema("lease", "/run/hb/lease", `form ${LEASE_FORM}`, INHERITED_LEASE_SCHEMA));
