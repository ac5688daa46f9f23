/** Optional ANSI colours for terminal output. */
import { escapeUnprintable } from "./printable.ts";

export type Colour = "bold" | "green" | "yellow" | "red" | "dim";

export type Colourizer = (text: string, colour: Colour) => string;

/** SGR (select graphic rendition) parameters from ECMA-48. */
const CODES: Readonly<Record<Colour, number>> = { bold: 1, dim: 2, red: 31, green: 32, yellow: 33 };

export const withoutColour: Colourizer = (text) => text;
export const withAnsiColour: Colourizer = (text, colour) => `\x1b[${CODES[colour]}m${text}\x1b[0m`;

/** Matches the escape sequences that `withAnsiColour` adds, and no others. */
const OWN_CODES = new RegExp(`(\x1b\\[(?:0|${Object.values(CODES).join("|")})m)`);

/**
 * Escapes the unprintable characters of a line, but keeps the ANSI colour codes that
 * `withAnsiColour` adds.
 */
export const escapeControlsExceptColours = (line: string): string =>
  line.split(OWN_CODES).map((part, index) => index % 2 === 1 ? part : escapeUnprintable(part)).join(
    "",
  );

/**
 * The terminal colour for each condition of a resource: healthy, in transition, failed or disabled.
 */
export const RESOURCE_CONDITION_COLOURS = {
  good: "green",
  moving: "yellow",
  bad: "red",
  off: "dim",
} as const;
