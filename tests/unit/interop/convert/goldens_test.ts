/**
 * Golden tests of `hb convert`, with realistic configurations and deliberately broken ones. Each
 * file in tests/golden/convert has the input files, the resulting cluster.toml and the positions of
 * the remarks. `deno test -A tests/unit/interop/convert -- --rewrite` regenerates the last two.
 */
import { assertEquals } from "@std/assert";
import {
  convertConfigFiles,
  type StatementConversionDiagnostic,
} from "../../../../src/interop/convert/mod.ts";

const FOLDER = new URL("../../../golden/convert/", import.meta.url);
const MADE = ["cluster.toml", "told"];

const names = [...Deno.readDirSync(FOLDER)].map(({ name }) => name).toSorted();
for (const name of names) {
  const path = new URL(name, FOLDER);
  Deno.test(`hb convert output matches golden/convert/${name}: ${name.replace(".txt", "").replaceAll("_", " ")}`, () => {
    const whole = Deno.readTextFileSync(path);
    const [about = "", ...parts] = whole.split(/^=== (.+)\n/m);
    const files = parts.flatMap((title, at) =>
      at % 2 === 0 && !MADE.includes(title) ? [{ name: title, text: parts[at + 1] ?? "" }] : []
    );
    const { config, remarks, open } = convertConfigFiles(
      files,
      (count) => new Uint8Array(count),
      null,
    );
    const remarkLines = [...Map.groupBy(remarks, ({ outcome }) => outcome)]
      .map(([outcome, those]) => `${outcome}: ${those.map(placeOf).join(" ")}`);
    const text = [
      about.trimEnd(),
      ...files.flatMap((file) => [`=== ${file.name}`, file.text.trimEnd()]),
      ...["=== cluster.toml", config, "=== told", ...remarkLines, ...open, ""],
    ].join("\n");
    if (Deno.args.includes("--rewrite")) return Deno.writeTextFileSync(path, text);
    assertEquals(whole, text, `${name} differs; see --rewrite`);
  });
}

const placeOf = ({ statement: { file, line, column } }: StatementConversionDiagnostic): string =>
  `${file}:${line}:${column}`;
