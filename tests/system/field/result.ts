/** The result of the field test, as text for a bug report. */

export interface Outcome {
  readonly state: "passed" | "FAILED" | "not tested";
  readonly note: string;
}

export interface Row extends Outcome {
  readonly step: string;
}

/** The log above the result has the rest of a long note. */
const NOTE_LINES = 8;

export const hasFailed = (rows: readonly Row[]): boolean =>
  rows.some(({ state }) => state === "FAILED");

export function formatRow({ state, step, note }: Row, maxLines = Infinity): string {
  const lines = note.split("\n");
  const more = lines.length > maxLines ? [`and ${lines.length - maxLines} more lines`] : [];
  const text = [...lines.slice(0, maxLines), ...more].join(`\n${" ".repeat(14)}`);
  return `${state.padEnd(12)}${step}${text && `: ${text}`}`;
}

export function formatResult(facts: readonly string[], rows: readonly Row[]): string {
  const untested = rows.filter(({ state }) => state === "not tested").length;
  const total = hasFailed(rows)
    ? "FAILED"
    : `passed${untested === 0 ? "" : `, except for ${untested} not tested`}`;
  const table = rows.map((row) => formatRow(row, NOTE_LINES));
  return [`hb field test: ${total}`, ...facts, "", ...table].join("\n");
}
