/** The part of a node's report that allows a stand-in (`../stand_in.ts`). */
import * as v from "valibot";
import type { NodeName, ResourceId } from "../names.ts";
import { brandedNameSchema, type Infer, LENGTH_LIMITED_NAME_SCHEMA } from "../schema.ts";

/** The holder of `resources` names the only node that may stand in for it. */
export const STAND_IN_OFFER_SCHEMA = v.object({
  node: brandedNameSchema<NodeName>(),
  resources: v.array(brandedNameSchema<ResourceId>()),
  /** The holder's own addresses on the networks of these virtual IPs. */
  hops: v.array(LENGTH_LIMITED_NAME_SCHEMA),
});
export interface StandInOffer extends Infer<typeof STAND_IN_OFFER_SCHEMA> {}
