/**
 * An epoch is the period during which one node is the DC (Raft: term). It is identified by a
 * counter, the DC's name and the DC's generation. The last two keep epochs unique even if the saved
 * counter is lost.
 */
import * as v from "valibot";
import { MAX_EPOCH } from "../config/bounds.ts";
import type { NodeName } from "../names.ts";
import {
  GENERATION_SCHEMA,
  type Infer,
  WHOLE_NUMBER_SCHEMA,
  wholeNumberSchemaUpTo,
  WIRE_FIELD_SCHEMAS,
  type WireOrSavedFieldSchemas,
} from "../schema.ts";

const epoch = ({ name }: WireOrSavedFieldSchemas) =>
  v.object({
    counter: wholeNumberSchemaUpTo(MAX_EPOCH),
    node: name<NodeName>(),
    generation: GENERATION_SCHEMA,
  });

export const EPOCH_SCHEMA = epoch(WIRE_FIELD_SCHEMAS);
export interface Epoch extends Infer<typeof EPOCH_SCHEMA> {}

/**
 * The schema of the ID of an action that the DC sends to a node, for a resource or fence device.
 * The code also calls such an action an "order". Later actions have higher serial numbers.
 */
export const dispatchedActionIdSchema = (strictness: WireOrSavedFieldSchemas) =>
  v.object({ epoch: epoch(strictness), serial: WHOLE_NUMBER_SCHEMA });
export interface DispatchedActionId extends Infer<ReturnType<typeof dispatchedActionIdSchema>> {}

/**
 * Compares two epochs by counter, then generation, then node name. The result is negative if `one`
 * is older.
 */
export function compareEpochs(one: Epoch | null, other: Epoch | null): number {
  if (one === null || other === null) return Number(one !== null) - Number(other !== null);
  if (one.counter !== other.counter) return one.counter - other.counter;
  if (one.generation !== other.generation) return one.generation - other.generation;
  return one.node < other.node ? -1 : one.node > other.node ? 1 : 0;
}
