/** Reads the project's Markdown pages. Paths are relative to the repository root. */

import { readdirSync } from "node:fs";

export const ROOT = new URL("../../../", import.meta.url);

export const filesIn = (folder: string, name: RegExp): readonly string[] =>
  readdirSync(new URL(folder, ROOT), { recursive: true, encoding: "utf8" })
    .filter((path) => name.test(path)).map((path) => `${folder}/${path}`);

export const readPage = (path: string): string => Deno.readTextFileSync(new URL(path, ROOT));

const CODE_BLOCK = /^( *)```(\w*)\n([^]*?)^\1```$/gm;

/** The fenced code blocks of one language, without the indentation of an enclosing list. */
export const codeBlocks = (page: string, language: string): readonly string[] =>
  [...page.matchAll(CODE_BLOCK)]
    .filter(([, , tag]) => tag === language)
    .map(([, indent, , code = ""]) => code.replaceAll(new RegExp(`^${indent}`, "gm"), ""));

/** The targets of all inline links and images. */
export function linkTargets(page: string): readonly string[] {
  const prose = page.replaceAll(CODE_BLOCK, "").replaceAll(/`[^`]*`/g, "");
  return [...prose.matchAll(/\]\(([^)\s]+)\)/g)].map(([, target = ""]) => target);
}

/** The anchors that GitHub derives from the headings. Repeated headings get a numeric suffix. */
export function headingAnchors(page: string): readonly string[] {
  const slugs = [...page.replaceAll(CODE_BLOCK, "").matchAll(/^#+ (.*)$/gm)].map(([, title = ""]) =>
    title.toLowerCase().replaceAll(/[^\p{L}\p{N}_ -]/gu, "").replaceAll(" ", "-")
  );
  return slugs.map((slug, index) => {
    const repeats = slugs.slice(0, index).filter((earlier) => earlier === slug).length;
    return repeats === 0 ? slug : `${slug}-${repeats}`;
  });
}

/** The text between `heading`, such as "## Timers", and the next heading that is not deeper. */
export function sectionText(page: string, heading: string): string {
  const [, rest] = page.split(`\n${heading}\n`);
  if (rest === undefined) throw new Error(`Missing heading: ${heading}`);
  return rest.split(new RegExp(`\n#{2,${heading.indexOf(" ")}} `))[0] ?? "";
}
