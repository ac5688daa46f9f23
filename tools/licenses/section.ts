/** A section of the third-party licenses: the software, its license and the license's text. */
export interface LicenseSection {
  readonly software: string;
  /** An SPDX identifier. */
  readonly license: string;
  /** The origin of the text. */
  readonly source: string;
  readonly text: string;
}

export const formatSection = ({ software, license, source, text }: LicenseSection): string =>
  `${"=".repeat(80)}\n${software}\nSPDX-License-Identifier: ${license}\nText from: ${source}\n\n` +
  `${text.replace(/^\n+/, "").trimEnd()}\n`;

/** Returns the license of each section in `text`. */
export const licensesIn = (text: string): readonly string[] =>
  text.match(/(?<=^SPDX-License-Identifier: ).*(?=\nText from: )/gm) ?? [];
