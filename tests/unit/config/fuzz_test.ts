/**
 * Fuzz tests: any cluster.toml or keys file must either parse or give problems with source
 * positions.
 */
import "../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import fc from "fast-check";
import {
  checkConfigAgainstHost,
  type ConfigParseResult,
  formatConfigAsToml,
  parseConfig,
  parseKeysFile,
} from "../../../src/config/mod.ts";
import { asNodeName } from "../../../src/model/mod.ts";
import { fuzzRuns, mutatedText, TRICKY_STRINGS } from "../../support/fuzz.ts";

const folder = new URL("../../../config/", import.meta.url);
const EXAMPLES = [...Deno.readDirSync(folder)].map(({ name }) => name)
  .filter((name) => name.endsWith(".toml")).toSorted()
  .map((name) => Deno.readTextFileSync(new URL(name, folder)));

const HOST = {
  hostname: "node1",
  interfaces: [{ name: "eth0", up: true, broadcast: true, addresses: ["10.0.0.1/24"] }],
  keysFile: { exists: true, mode: 0o600, owner: 0, problem: null },
  fileExists: () => true,
  wayTo: (path: string) => [{ path, mode: 0o600, uid: 0, gid: 0 }],
  self: { uid: 0, gid: 0 },
  commandPath: (name: string) => `/usr/bin/${name}`,
};

/**
 * Parses the text, and asserts that all problems have valid positions and that an accepted
 * configuration is unchanged after it is printed and parsed again.
 */
function assertRead(drawn: string): ConfigParseResult {
  // A file cannot contain a lone surrogate.
  const text = drawn.toWellFormed();
  const parsed = parseConfig(text, "f");
  const { config, problems } = parsed;
  const lines = text.replace(/^\uFEFF/, "").split(/\r?\n/).length;
  for (const { line, column, message } of problems) {
    assert(line >= 1 && line <= lines + 1 && column >= 1 && message !== "", `${line}:${column}`);
  }
  assertEquals(config === null, problems.some(({ severity }) => severity === "error"));
  if (config === null) return parsed;
  assertEquals(parseConfig(formatConfigAsToml(config), "").config, config);
  checkConfigAgainstHost(parsed, asNodeName("node1"), HOST, "f");
  return parsed;
}

Deno.test("any mutation of an example configuration parses or is rejected with source positions", async () => {
  await fc.assert(
    fc.property(fc.oneof(...EXAMPLES.map(mutatedText)), (text) => void assertRead(text)),
    fuzzRuns(400),
  );
});

/** The values that occur in the examples, and edge cases of each TOML type. */
const values = fc.oneof(
  fc.constantFrom(
    ...EXAMPLES.flatMap((text) => [...text.matchAll(/= (.+)$/gm)].map(([, value = ""]) => value)),
  ),
  fc.constantFrom(...TRICKY_STRINGS).map((odd) =>
    JSON.stringify(odd).replace(/\\u(?![0-9a-fA-F]{4})/g, "u")
  ),
  fc.constantFrom(
    "inf",
    "nan",
    "0x10",
    "1_000",
    "-0.0",
    "1979-05-27",
    "07:32:00",
    "[]",
    "{}",
    "[[[]]]",
    "{ a.b = 1 }",
  ),
);
const names = fc.constantFrom(
  ...new Set(
    EXAMPLES.flatMap((text) => [...text.matchAll(/([a-z_]+) = /g)].map(([, key = ""]) => key)),
  ),
  "constructor",
  '"__proto__"',
  "a.b",
);
const headers = fc.constantFrom(
  ...new Set(EXAMPLES.flatMap((text) => text.match(/^\[.*\]$/gm) ?? [])),
  "[constructor]",
  "[[node.x]]",
  "[cluster.a.b]",
);
const tables = fc.tuple(headers, fc.array(fc.tuple(names, values), { maxLength: 5 })).map((
  [header, keys],
) => [header, ...keys.map(([name, value]) => `${name} = ${value}`)].join("\n"));

Deno.test("arbitrary tables, keys and values parse or are rejected with source positions", async () => {
  const files = fc.array(tables, { maxLength: 8 }).map((all) => all.join("\n"));
  const added = fc.tuple(fc.constantFrom(...EXAMPLES), files).map((texts) => texts.join("\n"));
  await fc.assert(
    fc.property(fc.oneof(files, added), (text) => void assertRead(text)),
    fuzzRuns(400),
  );
});

/**
 * Replacing only one value keeps the rest of the file valid, so the input reaches the checks that
 * relate several keys.
 */
Deno.test("an example configuration with one value replaced parses or is rejected with source positions", async () => {
  const texts = fc.tuple(fc.constantFrom(...EXAMPLES), fc.nat(), values).map(
    ([text, at, value]) => {
      const places = [...text.matchAll(/(?<== ).+$/gm)];
      const found = places[at % places.length];
      if (found === undefined) return text;
      return text.slice(0, found.index) + value + text.slice(found.index + found[0].length);
    },
  );
  await fc.assert(fc.property(texts, (text) => void assertRead(text)), fuzzRuns(400));
});

Deno.test("any mutated keys file parses or is rejected, and no message quotes a secret", async () => {
  const secret = "0123456789abcdef".repeat(4);
  await fc.assert(
    fc.property(mutatedText(`# keys\nk1 ${secret}\nk2 ${"f".repeat(64)}\n`), (text) => {
      const { keys, problems } = parseKeysFile(text, "keys");
      assertEquals(keys === null, problems.length > 0);
      for (const { message } of problems) assert(!/[0-9a-f]{17}/.test(message), message);
    }),
    fuzzRuns(300),
  );
});
