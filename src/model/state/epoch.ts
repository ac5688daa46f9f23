/**
 * A DC's term of office (Raft: term). It contains the DC's name and generation, so no two nodes or
 * generations ever share an epoch, even if a disk loses the counter.
 */
import * as v from "valibot";
import { MAX_EPOCH } from "../config/bounds.ts";
import type { NodeName } from "../names.ts";
import { GENERATION, ON_WIRE, type Read, type Strictness, upTo, WHOLE } from "../schema.ts";

const epoch = ({ name }: Strictness) =>
  v.object({ counter: upTo(MAX_EPOCH), node: name<NodeName>(), generation: GENERATION });

export const EPOCH = epoch(ON_WIRE);
export interface Epoch extends Read<typeof EPOCH> {}

/** Identifies an order for a resource or a fence device. Later orders have greater serials. */
export const instructionId = (strictness: Strictness) =>
  v.object({ epoch: epoch(strictness), serial: WHOLE });
export interface InstructionId extends Read<ReturnType<typeof instructionId>> {}

/** Negative if `one` is older. Compares the counter, then the generation, then the node name. */
export function compareEpochs(one: Epoch | null, other: Epoch | null): number {
  if (one === null || other === null) return Number(one !== null) - Number(other !== null);
  if (one.counter !== other.counter) return one.counter - other.counter;
  if (one.generation !== other.generation) return one.generation - other.generation;
  return one.node < other.node ? -1 : one.node > other.node ? 1 : 0;
}
