/** Finds the includes, the zones and their files in BIND's configuration. */
import { resolve } from "node:path";
import type { Site } from "../../model/mod.ts";
import type { Bases, Dialect, Reference } from "./dialect.ts";

const COMMENT = /("[^"]*")|\/\*.*?\*\/|(?:\/\/|#)[^\n]*/gs;
/** A zone's block, with up to two levels of inner blocks. */
const ZONE = /\bzone\s+"([^"]*)"[^{;]*\{((?:[^{}]|\{(?:[^{}]|\{[^{}]*\})*\})*)\}/g;
/** BIND writes such a zone's file itself. */
const DYNAMIC = /\b(update-policy|dnssec-policy|allow-update\s*\{(?!\s*none\s*;))/;
const SIGNED = /\b(dnssec-policy\s+(?!"?none)|inline-signing\s+yes)/;
const ZONE_NAME = /^(?=.{1,253}$)[\w/-]{1,63}(\.[\w/-]{1,63})*$/;

const isStatic = (zone: string): boolean =>
  /\btype\s+(master|primary)\b/.test(zone) && !DYNAMIC.test(zone);

export const parseBind: Dialect["parse"] = (commented, bases) => {
  const text = commented.replaceAll(COMMENT, "$1");
  const [, directory] = /(?<![\w-])directory\s+"(\/[^"]*)"/.exec(text) ?? [];
  if (directory !== undefined) bases.set("root", directory);
  const refer = (role: Reference["role"], name: string | undefined): readonly Reference[] =>
    name ? [{ role, pattern: resolve(bases.get("root") ?? "/", name) }] : [];
  const zones = [...text.matchAll(ZONE)].map(([, , body = ""]) => body).filter(isStatic);
  return [
    ...[...text.matchAll(/\binclude\s+"([^"]*)"/g)].flatMap(([, name]) => refer("include", name)),
    ...zones.flatMap((body) => refer("data", /(?<![\w-])file\s+"([^"]*)"/.exec(body)?.[1])),
  ];
};

/** A server that signs a zone counts its own serial, and the options may ask that for all zones. */
export function zonesIn(commented: string, bases: Bases): readonly Site[] {
  const text = commented.replaceAll(COMMENT, "$1");
  if (SIGNED.test(text.replaceAll(ZONE, ""))) bases.set("dnssec-policy", "");
  return [...text.matchAll(ZONE)].flatMap(([, zone = "", body = ""]): Site | [] => {
    const name = zone.toLowerCase().replace(/\.$/, "");
    if (!/\btype\s+(master|primary|slave|secondary)\b/.test(body) || !ZONE_NAME.test(name)) {
      return [];
    }
    const hasSerial = isStatic(body) && !SIGNED.test(body) && !bases.has("dnssec-policy");
    return { scheme: "dns", name, address: "127.0.0.1", port: 53, ...hasSerial && { hasSerial } };
  });
}
