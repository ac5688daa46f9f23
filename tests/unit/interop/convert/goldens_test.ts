/**
 * Configurations as they are found in public, and others with all that can be wrong, converted: one
 * file of tests/golden/convert each. The old files stand in it under their names, then the new one,
 * then where something is told. `deno test -A tests/unit/interop/convert -- --rewrite` writes the last two.
 */
import { assertEquals } from "@std/assert";
import { convert, type Remark } from "../../../../src/interop/convert/mod.ts";

const FOLDER = new URL("../../../golden/convert/", import.meta.url);
const MADE = ["cluster.toml", "told"];

const names = [...Deno.readDirSync(FOLDER)].map(({ name }) => name).toSorted();
for (const name of names) {
  const path = new URL(name, FOLDER);
  Deno.test(`${name.replace(".txt", "").replaceAll("_", " ")} (golden/convert/${name})`, () => {
    const whole = Deno.readTextFileSync(path);
    const [about = "", ...parts] = whole.split(/^=== (.+)\n/m);
    const files = parts.flatMap((title, at) =>
      at % 2 === 0 && !MADE.includes(title) ? [{ name: title, text: parts[at + 1] ?? "" }] : []
    );
    const { config, remarks, open } = convert(files, (count) => new Uint8Array(count), null);
    const told = [...Map.groupBy(remarks, ({ fate }) => fate)]
      .map(([fate, those]) => `${fate}: ${those.map(placeOf).join(" ")}`);
    const text = [
      about.trimEnd(),
      ...files.flatMap((file) => [`=== ${file.name}`, file.text.trimEnd()]),
      ...["=== cluster.toml", config, "=== told", ...told, ...open, ""],
    ].join("\n");
    if (Deno.args.includes("--rewrite")) return Deno.writeTextFileSync(path, text);
    assertEquals(whole, text, `${name} differs; see --rewrite`);
  });
}

const placeOf = ({ statement: { file, line, column } }: Remark): string =>
  `${file}:${line}:${column}`;
