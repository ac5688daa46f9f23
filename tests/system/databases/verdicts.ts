/** The terms in which events are judged. */
import type { LabNode } from "../../../src/cli/demo/lab/mod.ts";
import type { Pair, Service } from "./pair.ts";

export type Violations = readonly string[];
export type Rows = ReadonlySet<number>;

/** An event that has its own rules. */
export interface Trial {
  /** Yields the violations, and ends when a failover is possible again. */
  readonly play: (primary: LabNode, standby: LabNode, pair: Pair) => AsyncGenerator<string>;
  readonly only?: Service;
}

export const rowsOn = async (
  nodes: readonly LabNode[],
  read: (node: LabNode) => Promise<readonly number[]>,
): Promise<Rows> => new Set((await Promise.all(nodes.map(read))).flat());

export const lostRows = async ({ writer }: Pair): Promise<Rows> => new Set(await writer.lost());

export const violation = (rule: string, rows: Rows): Violations =>
  rows.size === 0 ? [] : [`${rule}: ${rows.size}, ${Math.min(...rows)} to ${Math.max(...rows)}`];
