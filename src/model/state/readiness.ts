/** Standby readiness: whether a node could start the resources that it may have to take over. */
import * as v from "valibot";
import type { NodeName, ResourceId } from "../names.ts";
import {
  brandedNameSchema,
  GENERATION_SCHEMA,
  type Infer,
  LENGTH_LIMITED_TEXT_SCHEMA,
  nameKeyedRecordSchema,
  WHOLE_NUMBER_SCHEMA,
} from "../schema.ts";

const REASONS = nameKeyedRecordSchema(LENGTH_LIMITED_TEXT_SCHEMA, brandedNameSchema<ResourceId>());

const ANSWERS = nameKeyedRecordSchema(
  v.object({ generation: GENERATION_SCHEMA, request: WHOLE_NUMBER_SCHEMA }),
  brandedNameSchema<NodeName>(),
);

export const STANDBY_READINESS_REPORT_SCHEMA = v.object({
  /**
   * The state of this node's check of whether it could start the resources. It is `starting` until
   * the first result, and `outdated` if the configuration has changed since the check.
   */
  state: v.picklist(["starting", "outdated", "current"]),
  /** The host's new name, if it has changed. */
  renamedTo: v.optional(LENGTH_LIMITED_TEXT_SCHEMA),
  failed: REASONS,
  /**
   * Problems that do not prove that a start would fail, such as a missing file on shared storage
   * that is not mounted here.
   */
  inconclusive: REASONS,
  /** Why the node would serve other data than the active node. It bans the node. Absent if empty. */
  otherData: v.optional(REASONS),
  /** The resources that must not start until the node has surveyed their data. Absent if empty. */
  unsurveyed: v.optional(v.array(brandedNameSchema<ResourceId>())),
  /**
   * A counter that this node increments to make all nodes check again whether they could start the
   * resources.
   */
  request: WHOLE_NUMBER_SCHEMA,
  /**
   * For each node, the last value of its `request` counter that had arrived when this check began.
   * A node that requested a new check can thus see whether this result answers its request.
   */
  answered: ANSWERS,
  /** The same for the search for the disks' users, which waits for no preflight. */
  searched: v.optional(ANSWERS),
});
export interface StandbyReadinessReport extends Infer<typeof STANDBY_READINESS_REPORT_SCHEMA> {}

/** Begins the reason of an inconclusive check whose preflight was omitted or timed out. */
export const NO_PREFLIGHT_RESULT = "the preflight has no result, because ";
