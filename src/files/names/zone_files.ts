/** Finds the includes and the zone files in BIND's configuration. */
import { resolve } from "node:path";
import type { Dialect, Reference } from "./dialect.ts";

const COMMENT = /("[^"]*")|\/\*.*?\*\/|(?:\/\/|#)[^\n]*/gs;
/** A zone's block, with up to two levels of inner blocks. */
const ZONE = /\bzone\s+"[^"]*"[^{;]*\{((?:[^{}]|\{(?:[^{}]|\{[^{}]*\})*\})*)\}/g;
/** BIND writes such a zone's file itself. */
const DYNAMIC = /\b(update-policy|dnssec-policy|allow-update\s*\{(?!\s*none\s*;))/;

export const parseBind: Dialect["parse"] = (commented, bases) => {
  const text = commented.replaceAll(COMMENT, "$1");
  const [, directory] = /(?<![\w-])directory\s+"(\/[^"]*)"/.exec(text) ?? [];
  if (directory !== undefined) bases.set("root", directory);
  const refer = (role: Reference["role"], name: string | undefined): readonly Reference[] =>
    name ? [{ role, pattern: resolve(bases.get("root") ?? "/", name) }] : [];
  const zones = [...text.matchAll(ZONE)].map(([, body = ""]) => body)
    .filter((body) => /\btype\s+(master|primary)\b/.test(body) && !DYNAMIC.test(body));
  return [
    ...[...text.matchAll(/\binclude\s+"([^"]*)"/g)].flatMap(([, name]) => refer("include", name)),
    ...zones.flatMap((body) => refer("data", /(?<![\w-])file\s+"([^"]*)"/.exec(body)?.[1])),
  ];
};
