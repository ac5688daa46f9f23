/** Parses scores from node attributes and CIBs. */
import { INFINITY, type Score, type Unit } from "../../model/mod.ts";
import type { Policy } from "./problem.ts";

/** The score of each node health colour. */
export interface NodeHealthColorScores {
  readonly red: Score;
  readonly yellow: Score;
  readonly green: Score;
}

/**
 * Parses a score: `INFINITY`, a node health colour (red, yellow or green), or an integer at the
 * start of the text. Returns 0 for any other text.
 */
export function parseScoreText(text: string, health: NodeHealthColorScores | null): Score {
  switch (text.toLowerCase()) {
    case "infinity":
    case "+infinity":
      return INFINITY;
    case "-infinity":
      return -INFINITY;
    case "red":
      return health?.red ?? 0;
    case "yellow":
      return health?.yellow ?? 0;
    case "green":
      return health?.green ?? 0;
  }
  const number = Number.parseInt(text, 10);
  return Number.isNaN(number) ? 0 : Math.max(-INFINITY, Math.min(INFINITY, number));
}

/** The score of each health colour under this node-health-strategy. Source: Pacemaker Explained. */
export function nodeHealthColorScoresFor(
  { strategy, red, yellow, green }: Policy["nodeHealth"],
): NodeHealthColorScores {
  switch (strategy) {
    case "none":
      return { red: 0, yellow: 0, green: 0 };
    case "migrate-on-red":
      return { red: -INFINITY, yellow: 0, green: 0 };
    case "only-green":
      return { red: -INFINITY, yellow: -INFINITY, green: 0 };
    case "progressive":
    case "custom":
      return { red, yellow, green };
  }
}

/** The sum of the promotion scores that a clone's agents have set on a node, or null for none. */
export function promotionScoreOf(
  { members }: Unit,
  attributes: Readonly<Record<string, string>>,
): Score | null {
  const texts = members.flatMap(({ id }) => attributes[`master-${id}`] ?? []);
  return texts.length === 0
    ? null
    : texts.reduce((sum, text) => sum + parseScoreText(text, null), 0);
}
