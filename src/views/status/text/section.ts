/** A section of the status, and what it is drawn from. */
import { coloured, type Paint, plain, printableData } from "../../../base/mod.ts";
import type { StatusDocument } from "../document.ts";
import { type ClusterRows, rowsOf } from "./rows.ts";

/** All that a section is made from. */
export interface Screen {
  readonly document: StatusDocument;
  readonly rows: ClusterRows;
  readonly flags: ScreenFlags;
  readonly paint: Paint;
  readonly zone: string | undefined;
}

export interface ScreenOptions {
  readonly colour?: boolean;
  /** A time zone by its IANA name; absent: the host's. */
  readonly zone?: string;
}

export function screenOf(
  whole: StatusDocument,
  flags: ScreenFlags,
  { colour, zone }: ScreenOptions,
): Screen {
  const document = printableData(whole);
  const rows = rowsOf(document.snapshot);
  return { document, rows, flags, paint: colour === true ? coloured : plain, zone };
}

/** A heading and its lines; a section without lines is not shown. */
export type Section = { readonly title: string; readonly lines: readonly string[] };

export type Draw = (screen: Screen) => Section;

/** Line by line, with an empty one between two sections. */
export const renderSections = (screen: Screen, sections: readonly Draw[]): readonly string[] =>
  sections.map((draw) => draw(screen)).filter(({ lines }) => lines.length > 0)
    .flatMap(({ title, lines }, index) => [
      ...index === 0 ? [] : [""],
      ...title === "" ? [] : [screen.paint(`${title}:`, "bold")],
      ...lines,
    ]);

/** crm_mon's options. */
export interface ScreenFlags {
  /** -A */
  readonly attributes?: boolean;
  /** -f */
  readonly failcounts?: boolean;
  /** -r: also stopped resources, and recent events. */
  readonly inactive?: boolean;
  /** -n */
  readonly byNode?: boolean;
  /** -o */
  readonly operations?: boolean;
  /** -t: operations with their times. */
  readonly timing?: boolean;
  /** -m: fence devices, and all attempts. */
  readonly fencing?: boolean;
  /** -L */
  readonly bans?: boolean;
}
