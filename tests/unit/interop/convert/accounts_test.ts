/** Tests that `hb convert` either converts or reports every line of a Heartbeat configuration. */
import { assert, assertEquals } from "@std/assert";
import fc from "fast-check";
import { parseConfig } from "../../../../src/config/mod.ts";
import {
  type ConfigConversionResult,
  convertConfigFiles,
  type ConverterInputFile,
} from "../../../../src/interop/convert/mod.ts";
import { HA_CF_DIRECTIVES } from "../../../../src/interop/convert/heartbeat/ha_cf.ts";
import { fuzzRuns, mutatedText } from "../../../support/fuzz.ts";

const FOLDER = new URL("../../../golden/convert/", import.meta.url);

/** The Heartbeat input files of each golden test. */
const sets = [...Deno.readDirSync(FOLDER)].map(({ name }): readonly ConverterInputFile[] => {
  const [, ...parts] = Deno.readTextFileSync(new URL(name, FOLDER)).split(/^=== (.+)\n/m);
  return parts.flatMap((title, at) =>
    at % 2 === 0 && /^(ha\.cf|haresources|authkeys)$/.test(title)
      ? [{ name: title, text: parts[at + 1] ?? "" }]
      : []
  );
});

const converted = (files: readonly ConverterInputFile[]): ConfigConversionResult =>
  convertConfigFiles(files, (count) => new Uint8Array(count).fill(7), null);

/**
 * Returns the input lines that the conversion lost, in the form `ha.cf:12`. A line is lost if
 * neither the generated cluster.toml nor a message mentions it. Comment lines are ignored.
 */
function lost(
  files: readonly ConverterInputFile[],
  { config, remarks, open }: ConfigConversionResult,
): readonly string[] {
  const cited = new Set([
    ...[...config.matchAll(/\b(ha\.cf|haresources|authkeys):\d+/g)].map(([place]) => place),
    ...remarks.map(({ statement: { file, line } }) => `${file}:${line}`),
  ]);
  const isRefused = ({ name }: ConverterInputFile) =>
    open.some((one) => one.startsWith(`Cannot convert ${name}:`) && one.includes("NUL"));
  return files.filter((file) => !isRefused(file)).flatMap(({ name, text }) =>
    text.split("\n").flatMap((line, index) => {
      const place = `${name}:${index + 1}`;
      return /^\s*[^\s#\\]/.test(line) && !cited.has(place) ? [place] : [];
    })
  );
}

const unknown = ({ remarks }: ConfigConversionResult) =>
  remarks.filter(({ text }) => text.startsWith("hb convert does not recognize"));

Deno.test("hb convert mentions every line of the sample Heartbeat files, in the generated cluster.toml or in a message", () => {
  assertEquals(sets.flatMap((files) => lost(files, converted(files))), []);
});

Deno.test("hb convert recognizes every ha.cf directive, and either converts or reports it", () => {
  for (const name of HA_CF_DIRECTIVES) {
    for (const value of ["1", "on", "eth0 10.0.0.1", "/dev/x", "a b c d e"]) {
      const files = [{ name: "ha.cf", text: `node n1 n2\nbcast eth9\n${name} ${value}\n` }];
      const made = converted(files);
      assertEquals([lost(files, made), unknown(made)], [[], []], `${name} ${value}`);
    }
  }
});

Deno.test("randomly mutated Heartbeat files convert to well-formed TOML, and every input line is converted or reported", async () => {
  const anyFiles = fc.constantFrom(...sets).chain((files) =>
    fc.tuple(
      ...files.map(({ name, text }) =>
        mutatedText(text).map((other) => ({ name, text: other.toWellFormed() }))
      ),
    )
  );
  let good = 0;
  await fc.assert(
    fc.property(anyFiles, (files) => {
      const made = converted(files);
      assertEquals([lost(files, made), unknown(made)], [[], []]);
      const { problems, config } = parseConfig(made.config, "cluster.toml");
      // Check that the generated TOML is well-formed. Text copied from the input must stay inside
      // its TOML comment or string.
      const broken = problems.filter(({ message }) =>
        /Cannot read|no such (key|table)/.test(message)
      );
      assertEquals(broken, []);
      good += config === null ? 0 : 1;
    }),
    fuzzRuns(300),
  );
  assert(good > 0);
});
