/** The table of `deno task bench costs`. */

export type Pair = readonly [small: number, large: number];

export interface Row {
  readonly operation: string;
  readonly sizes: Pair;
  readonly unit: string;
  readonly costs: Pair;
  /** A simpler operation on the large input, and its cost. */
  readonly floor?: readonly [name: string, cost: number];
}

export async function atBothSizes(
  [small, large]: Pair,
  measure: (size: number) => Promise<number>,
): Promise<Pair> {
  return [await measure(small), await measure(large)];
}

const printCells = (cells: readonly string[]): void => console.log(`| ${cells.join(" | ")} |`);

export function printHeader(): void {
  const titles = ["Operation", "Sizes", "Small", "Large", "Growth", "Floor", "Ratio to floor"];
  printCells(titles);
  printCells(titles.map(() => "---"));
}

const seconds = (cost: number): string => `${cost.toFixed(cost < 0.1 ? 3 : 2)} s`;

export function printRow({ operation, sizes, unit, costs: [small, large], floor }: Row): void {
  printCells([
    operation,
    `${sizes.map((size) => size.toLocaleString("en-US")).join(" and ")} ${unit}`,
    seconds(small),
    seconds(large),
    (large / small).toFixed(1),
    floor === undefined ? "" : `${seconds(floor[1])} (${floor[0]})`,
    floor === undefined ? "" : (large / floor[1]).toFixed(1),
  ]);
}
