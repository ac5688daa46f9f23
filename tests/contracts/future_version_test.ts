/**
 * Checks that the source patches that simulate a future hb version still apply. It does not build
 * that version.
 */
import { assertEquals } from "@std/assert";
import { MAP_KEYS } from "../support/unknown_fields.ts";
import { applyPatch, FUTURE_PATCHES } from "./future_version.ts";

Deno.test("every patch that simulates a future hb version matches exactly one place in the current sources", () => {
  const texts = new Map<string, string>();
  const unmatched = FUTURE_PATCHES.filter((patch) => {
    const { file } = patch;
    const text = texts.get(file) ??
      Deno.readTextFileSync(new URL(`../../${file}`, import.meta.url));
    const changed = applyPatch(patch, text);
    texts.set(file, changed ?? text);
    return changed === null;
  });
  assertEquals(unmatched, []);
});

Deno.test("the patches that simulate a future hb version import no module other than src/model/unknown_fields.ts", () => {
  const found = FUTURE_PATCHES.flatMap(({ file, put }) =>
    [...put.matchAll(/from "(\.[^"]+)"/g)].map(([, path = ""]) =>
      new URL(path, `file:///${file}`).pathname
    )
  );
  assertEquals([...new Set(found)], ["/src/model/unknown_fields.ts"]);
});

Deno.test("a future version adds no entry to a map in a message", () => {
  const schemas = new URL("../golden/schema/", import.meta.url);
  const maps = [...Deno.readDirSync(schemas)].filter(({ name }) => /^(message|report)_/.test(name))
    .flatMap(({ name }) =>
      Deno.readTextFileSync(new URL(name, schemas)).match(/\w+(?=\??\{\})/g) ?? []
    );
  assertEquals([...new Set(maps).difference(new Set(MAP_KEYS))], []);
});

Deno.test("applyPatch returns null if the text to replace is missing or occurs twice", () => {
  const patch = { file: "f", find: "b", put: "c" };
  assertEquals(["abd", "ad", "abbd"].map((text) => applyPatch(patch, text)), ["acd", null, null]);
});
