/** Compares the words of a batch file's two copies, to recognize one `sed` that changed both. */
import { tomlSpansOf } from "../../../config/mod.ts";
import type { OriginalPcsBatchFile, PcsXmlBatchFile } from "../../cib/mod.ts";

const wordsOf = (text: string): readonly string[] => text.match(/[\p{L}\p{N}_.-]+|\S/gu) ?? [];

const xmlWords = (xml: string): readonly string[] =>
  wordsOf(/<configuration.*<\/configuration>/s.exec(xml)?.[0] ?? xml);

const tomlWords = (toml: string): readonly string[] =>
  (tomlSpansOf(toml) ?? []).flatMap(({ path, value }) =>
    path === null ? [] : wordsOf(`${path.findLast((step) => typeof step === "string")} ${value}`)
  );

/** Returns the words that occur more often in the keys and values of `after` than of `before`. */
export function gainedWords(before: string, after: string): readonly string[] {
  const old = Map.groupBy(tomlWords(before), String);
  return [...Map.groupBy(tomlWords(after), String)]
    .flatMap(([word, { length }]) => length > (old.get(word)?.length ?? 0) ? word : []);
}

/** True if every edit of the XML replaces a word in the same way as an edit of the TOML. */
export function isSameSubstitution(
  { stamp: { written, toml }, xml, source }: PcsXmlBatchFile<OriginalPcsBatchFile>,
): boolean {
  const [before, after] = [xmlWords(written), xmlWords(xml)];
  if (before.length !== after.length) return false;
  const gained = gainedWords(toml ?? "", source);
  const lost = toml === undefined
    ? [...new Set(before.filter((word, at) => word !== after[at]))]
    : gainedWords(source, toml);
  return before.every((word, at) =>
    word === after[at] ||
    lost.some((from) =>
      word.includes(from) &&
      gained.some((to) =>
        word.replace(from, to) === after[at] || word.replaceAll(from, to) === after[at]
      )
    )
  );
}
