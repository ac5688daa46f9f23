/** The JSON Schema must accept what hb accepts, and reject typical mistakes. */
import { assert, assertEquals } from "@std/assert";
import { Ajv } from "ajv";
import fc from "fast-check";
import {
  buildConfigJsonSchema,
  formatConfigAsToml,
  formatTomlValue,
  parseConfig,
  type TomlValue,
} from "../../../src/config/mod.ts";
import { CLUSTER_TOML_SCHEMA } from "../../../src/config/schema/cluster_schema.ts";
import type { ConfigKeySchema, ConfigValueHelp } from "../../../src/config/schema/decode.ts";
import { parseTomlDocument } from "../../../src/config/toml/document.ts";
import { parseTomlWithRecovery } from "../../../src/config/toml/syntax.ts";
import { ConfigProblemList } from "../../../src/config/toml/problem.ts";
import { arbitraryConfig } from "./arbitrary_config.ts";

interface Schema {
  readonly description: string;
  readonly default?: TomlValue;
  readonly enum?: readonly TomlValue[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
}

const SCHEMA: Schema = JSON.parse(JSON.stringify(buildConfigJsonSchema()));
const ajv = new Ajv({ strict: true, code: { optimize: false } });
const validate = ajv.compile(SCHEMA);

/** Returns the path of the first value that the schema rejects, or null. */
function rejectedPath(text: string): string | null {
  const document = parseTomlDocument(text);
  assert(document.ok, text);
  return validate(document.value.root) ? null : validate.errors![0]!.instancePath;
}

const EXAMPLES = new URL("../../../config/", import.meta.url);

Deno.test("the JSON Schema accepts every example", () => {
  const names = [...Deno.readDirSync(EXAMPLES)].filter(({ name }) => name.endsWith(".toml"));
  assert(names.length > 10);
  for (const { name } of names) {
    assertEquals(rejectedPath(Deno.readTextFileSync(new URL(name, EXAMPLES))), null, name);
  }
});

Deno.test("the JSON Schema accepts generated configurations", async () => {
  await fc.assert(
    fc.property(
      arbitraryConfig,
      (config) => assertEquals(rejectedPath(formatConfigAsToml(config)), null),
    ),
    { numRuns: 40 },
  );
});

Deno.test("the JSON Schema and hb both reject typical mistakes", () => {
  const base = '#:schema ./cluster.schema.json\nnode = [{ name = "n1" }]\n[cluster]\nname = "c"\n';
  assertEquals([rejectedPath(base), parseConfig(base, "f").config === null], [null, false]);
  const resource = '[[resource]]\nname = "r"\nagent = "systemd:r"\n';
  for (
    const [mistake, path] of [
      ['dead_time = "3s"', "/cluster"],
      ["deadtime = 3", "/cluster/deadtime"],
      ['deadtime = "3 sec"', "/cluster/deadtime"],
      ['auto_failback = "yes"', "/cluster/auto_failback"],
      ["udpport = 69400", "/cluster/udpport"],
      ['no_quorum = "suicide"', "/cluster/no_quorum"],
      ['[link]\nkind = "bcast"', "/link"],
      ['[[link]]\ninterface = "eth0"', "/link/0"],
      ['[[resources]]\nname = "r"', ""],
      [`${resource}preflight = "nginx -t"`, "/resource/0/preflight"],
      [`${resource}stickiness = "always"`, "/resource/0/stickiness"],
      [`${resource}check = { url = "http://a/" }`, "/resource/0/check"],
      [`${resource}params = { a = { b = 1 } }`, "/resource/0/params/a"],
    ] as const
  ) {
    const text = base + mistake;
    assertEquals([rejectedPath(text), parseConfig(text, "f").config], [path, null], mistake);
  }
});

function* keysOf(
  { keys = {} }: ConfigValueHelp,
  schema: Schema,
  path: string,
): Iterable<readonly [path: string, field: ConfigKeySchema<unknown>, schema: Schema]> {
  const { properties } = schema.items?.anyOf?.at(-1) ?? schema.items ?? schema;
  for (const [key, field] of Object.entries(keys)) {
    yield [`${path}.${key}`, field, properties![key]!];
    yield* keysOf(field.read.form ?? {}, properties![key]!, `${path}.${key}`);
  }
}

function isReadable({ read }: ConfigKeySchema<unknown>, value: TomlValue): boolean {
  const problems = new ConfigProblemList("");
  const table = parseTomlWithRecovery(`value = ${formatTomlValue(value)}`, problems)!;
  read(table.entries.get("value")!.value, { what: "value", problems });
  return !problems.hasErrors;
}

const SCALARS = [0, 200, 1.5, -1, true, "a", "off", "never", "1m 0.5s", "+infinity", "-INFINITY"];
const SAMPLES: readonly TomlValue[] = [
  ...SCALARS.flatMap((value) => [value, [value], { a: value }]),
  ...[[], {}, [["a"]], [{ resources: ["a"] }], { a: ["a"] }],
];

Deno.test("the JSON Schema describes each key, and accepts each value that the key's reader accepts", () => {
  const seen = new Set<unknown>();
  for (const [path, field, schema] of keysOf(CLUSTER_TOML_SCHEMA, SCHEMA, "")) {
    assert(schema.description.startsWith(field.about), path);
    if (seen.has(field) || schema.properties || schema.items?.properties) continue;
    seen.add(field);
    const offered = [...schema.enum ?? [], ...schema.default === undefined ? [] : [schema.default]];
    assertEquals(offered.filter((value) => !isReadable(field, value)), [], path);
    const valid = [...SAMPLES, ...offered, field.read.form?.example ?? ""]
      .filter((value) => isReadable(field, value));
    assertEquals(valid.filter((value) => !ajv.validate(schema, value)), [], path);
  }
  const { deadtime, no_quorum } = SCHEMA.properties!.cluster!.properties!;
  assertEquals(
    [deadtime?.default, no_quorum?.default, no_quorum?.enum?.length],
    ["10s", "stop", 5],
  );
});
