/** The results of health checks that standby nodes send to a virtual IP. */
import * as v from "valibot";
import type { NodeName, ResourceId } from "../names.ts";
import {
  brandedNameSchema,
  type Infer,
  LENGTH_LIMITED_TEXT_SCHEMA,
  WHOLE_NUMBER_SCHEMA,
} from "../schema.ts";

/**
 * A failure of the health check that a standby node sends to a virtual IP. hb warns of it only
 * after the active node confirms that the same check passes locally.
 */
const EXTERNAL_FAILURE = v.object({
  resource: brandedNameSchema<ResourceId>(),
  active: brandedNameSchema<NodeName>(),
  detail: LENGTH_LIMITED_TEXT_SCHEMA,
  /**
   * The number of consecutive failed health checks. It stops increasing once the active node has
   * confirmed that the check passes locally. This avoids sending a new report after every attempt.
   */
  attempts: WHOLE_NUMBER_SCHEMA,
});
export interface StandbyHealthCheckFailure extends Infer<typeof EXTERNAL_FAILURE> {}

/**
 * A service that a standby node cannot reach, although its health check passes on the active node.
 */
const UNREACHABLE_SERVICE = v.object({
  resource: brandedNameSchema<ResourceId>(),
  check: LENGTH_LIMITED_TEXT_SCHEMA,
  from: brandedNameSchema<NodeName>(),
  detail: LENGTH_LIMITED_TEXT_SCHEMA,
  /** The likely cause and its remedy. */
  advice: LENGTH_LIMITED_TEXT_SCHEMA,
});
export interface ServiceUnreachableFromStandby extends Infer<typeof UNREACHABLE_SERVICE> {}

export const STANDBY_HEALTH_CHECK_REPORT_SCHEMA = v.object({
  failures: v.array(EXTERNAL_FAILURE),
  unreachable: v.array(UNREACHABLE_SERVICE),
});
export interface StandbyHealthCheckReport
  extends Infer<typeof STANDBY_HEALTH_CHECK_REPORT_SCHEMA> {}
