/** Converts CHANGELOG.md to the changelogs of the RPM and the deb. */
import { wrapWords } from "../../src/cli/help/help.ts";

export interface ChangelogEntry {
  /** The package's version and release, such as 0.4.0-1. */
  readonly version: string;
  readonly date: Date;
  /** Each change as plain text, in lines that are indented by two spaces. */
  readonly changes: readonly (readonly string[])[];
}

/** Returns the entries, newest first. The first one gets the version of the package, `current`. */
export function parseChangelog(
  markdown: string,
  current: string,
  now: Date,
): readonly ChangelogEntry[] {
  const entries = markdown.split(/^## /m).slice(1).map((section) => {
    const [heading = "", ...body] = section.split("\n");
    const [, version, day] = /^(\S+) \((\d{4}-\d\d-\d\d)\)$/.exec(heading) ?? [];
    const date = heading === "Unreleased" ? now : new Date(`${day}T12:00Z`);
    if (Number.isNaN(date.getTime())) {
      throw new Error(`Cannot use "## ${heading}" in CHANGELOG.md: write ## VERSION (YYYY-MM-DD)`);
    }
    return { version: `${version}-1`, date, changes: changesOf(body.join("\n")) };
  }).filter(({ changes }) => changes.length > 0);
  // rpmbuild refuses entries out of order, which a build host with a late clock would cause.
  const date = new Date(Math.max(...entries.map(({ date }) => date.getTime())));
  return entries.map((entry, at) => at === 0 ? { ...entry, version: current, date } : entry);
}

function changesOf(body: string): readonly (readonly string[])[] {
  let kind = "";
  return body.split(/\n\n+|\n(?= *- )/).flatMap((block) => {
    const text = block.trim().replace(/^- /, "").replaceAll(
      /\[((?:[^[\]`]|`[^`]*`)+)\]\([^)]*\)/g,
      "$1",
    )
      .replaceAll("**", "");
    if (text.startsWith("### ")) kind = `${text.slice(4)}: `;
    else if (text !== "") return [wrapWords(`${kind}${text}`.split(/\s+/))];
    return [];
  });
}

export const rpmChangelog = (entries: readonly ChangelogEntry[], author: string): string =>
  entries.map(({ version, date, changes }) => {
    const [weekday, day, month, year] = date.toUTCString().split(/,? /);
    const items = changes.map((lines) => lines.join("\n").replace(" ", "-"));
    return `* ${weekday} ${month} ${day} ${year} ${author} - ${version}\n${items.join("\n")}\n`;
  }).join("\n");

export const debChangelog = (entries: readonly ChangelogEntry[], author: string): string =>
  entries.map(({ version, date, changes }) => {
    const items = changes.map((lines) => `  ${lines.join("\n  ").replace(" ", "*")}`);
    // The format needs the brackets, even without an address.
    const signer = author.endsWith(">") ? author : `${author} <>`;
    return `hb (${version}) unstable; urgency=medium\n\n${items.join("\n")}\n\n` +
      ` -- ${signer}  ${date.toUTCString().replace("GMT", "+0000")}\n`;
  }).join("\n");
