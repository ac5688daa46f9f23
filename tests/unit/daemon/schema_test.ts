/** Checks the schemas of the files that older and newer versions of hb must be able to read. */
import * as v from "valibot";
import { SAVED_STATE_FORMAT } from "../../../src/daemon/state/saved_state.ts";
import { INHERITED_LEASE_SCHEMA } from "../../../src/model/mod.ts";
import { SAVED_STATE_SCHEMA } from "../../../src/engine/node/mod.ts";
import { assertSchema } from "../../support/schema_golden.ts";

/**
 * The version of the lease file's format. Raise it if an older hb should ignore the file instead of
 * misreading it.
 */
const LEASE_FORM = 1;

// Two golden files, so that each is short enough to review.
const { resources, ...others } = SAVED_STATE_SCHEMA.entries;

Deno.test("a change to the schema of state.json must either add only optional fields or raise the format number", () =>
  assertSchema(
    "saved_state",
    "/var/lib/hb/state.json",
    `format ${SAVED_STATE_FORMAT}`,
    v.object(others),
  ));

Deno.test("a change to the resources in state.json must either add only optional fields or raise the format number", () =>
  assertSchema(
    "saved_resources",
    "the resources in /var/lib/hb/state.json",
    `format ${SAVED_STATE_FORMAT}`,
    v.object({ resources }),
  ));

Deno.test("a change to the schema of the lease file may only add optional fields", () =>
  assertSchema("lease", "/run/hb/lease", `form ${LEASE_FORM}`, INHERITED_LEASE_SCHEMA));
