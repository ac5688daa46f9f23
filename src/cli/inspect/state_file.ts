/** Validates saved output of `hb status --json` before a simulation uses it. */
import * as v from "valibot";
import {
  OPERATION_HISTORY_ENTRY_SCHEMA,
  OUTDATED_REPLICA_SCHEMA,
  RESOURCE_BAN_SCHEMA,
  RESOURCE_REPORT_SCHEMA,
  RUNTIME_RESOURCE_OVERRIDES_SCHEMA,
  WHOLE_NUMBER_SCHEMA,
} from "../../model/mod.ts";
import type { StatusDocument } from "../../views/status/mod.ts";
import { parseStatusDocument } from "../daemon_client.ts";

/**
 * Parses the saved output of `hb status --json`. Returns null if the text is not a valid status
 * document.
 */
export function parseSavedStatusJson(json: string): StatusDocument | null {
  const document = parseStatusDocument(json);
  return v.is(STATE, document) ? document : null;
}

const { state, promoted, busy, failcount } = RESOURCE_REPORT_SCHEMA.entries;
const { action, interval, wall, status, took } = OPERATION_HISTORY_ENTRY_SCHEMA.entries;
const operation = { action, interval, wall };

const onNode = v.object({
  node: v.string(),
  state,
  promoted,
  busy,
  failcount,
  failures: v.array(v.object({ ...operation, count: WHOLE_NUMBER_SCHEMA })),
  lastFailure: v.nullable(v.object({ ...operation, status, took })),
  history: v.array(v.object(operation)),
});

const node = v.object({
  name: v.string(),
  standing: v.picklist([
    "online",
    "standby",
    "maintenance",
    "leaving",
    "witness",
    "pending",
    "unclean",
    "offline",
  ]),
  unclean: v.nullable(v.string()),
  attributes: v.object({
    permanent: v.record(v.string(), v.string()),
    transient: v.record(v.string(), v.string()),
  }),
});

/**
 * The schema covers only the fields that a simulation reads, so it also accepts the status of an
 * older hb.
 */
const STATE = v.object({
  snapshot: v.object({
    coordinator: v.nullable(v.string()),
    quorum: v.object({ held: v.boolean() }),
    nodes: v.array(node),
    units: v.array(
      v.object({ resources: v.array(v.object({ id: v.string(), on: v.array(onNode) })) }),
    ),
    wishes: RUNTIME_RESOURCE_OVERRIDES_SCHEMA,
    bans: v.optional(v.array(RESOURCE_BAN_SCHEMA)),
    outdatedReplicas: v.optional(v.array(OUTDATED_REPLICA_SCHEMA)),
  }),
});
