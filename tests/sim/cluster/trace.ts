/**
 * The trace of a run. Each event is one aligned line, so that two runs can be compared with diff.
 */
import type { Instant } from "../../../src/model/mod.ts";
import type { Event } from "../../../src/engine/node/mod.ts";
import { describeEvent } from "../../../src/views/status/mod.ts";

export interface TraceEntry {
  readonly at: Instant;
  /**
   * The source of the entry: a node's name, or a part of the simulator such as `fault` or `power`.
   */
  readonly who: string;
  /** An event that a node reported, or a message from the simulator. */
  readonly what: Event | string;
}

export const formatTraceEntry = ({ at, who, what }: TraceEntry): string => {
  const text = typeof what === "string" ? what : `· ${describeEvent(what).text}`;
  return `${at.toFixed(2).padStart(12)}  ${who.padEnd(7)} ${text}`;
};
