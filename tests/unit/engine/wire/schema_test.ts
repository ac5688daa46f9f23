/** Compares the message schemas with their golden files, to catch incompatible changes. */
import { assertEquals } from "@std/assert";
import * as v from "valibot";
import { PROTOCOL_LEVELS } from "../../../../src/engine/wire/levels.ts";
import { MESSAGE_SCHEMA } from "../../../../src/engine/wire/message.ts";
import {
  assertSchema,
  breakingSchemaChanges,
  goldenSchemas,
} from "../../../support/schema_golden.ts";

const LEVEL = `level ${PROTOCOL_LEVELS.highest}`;
const REPORT = MESSAGE_SCHEMA.options.find(({ entries }) => entries.kind.literal === "report")!;
const { observations, ...otherFields } =
  (REPORT.entries as unknown as { report: { entries: v.ObjectEntries } }).report.entries;

// A report's observations have their own golden file, which keeps each file short.
const kinds = MESSAGE_SCHEMA.options.map((schema) => ({
  schema: schema === REPORT
    ? v.object({ ...schema.entries, report: v.object(otherFields) })
    : schema,
  kind: schema.entries.kind.literal,
}));

for (const { kind, schema } of kinds) {
  Deno.test(`an incompatible change to the schema of the ${kind} message requires a new protocol level`, () =>
    assertSchema(
      `message_${kind}`,
      `the message "${kind}"`,
      LEVEL,
      schema,
    ));
}

Deno.test("an incompatible change to the schema of a report's observations requires a new protocol level", () =>
  assertSchema(
    "report_observations",
    'the observations in the message "report"',
    LEVEL,
    v.object({ observations: observations! }),
  ));

Deno.test("every message kind has a golden schema file, and every golden message schema has a message kind", () => {
  const known = goldenSchemas().filter((name) => name.startsWith("message_"));
  assertEquals(known, kinds.map(({ kind }) => `message_${kind}`).sort());
});

Deno.test("the schema comparison flags incompatible changes and accepts new optional fields", () => {
  const before = ['kind: "want"', "list[].word: one of a b", "old?.more: string"];
  const breaks = (...now: string[]) => breakingSchemaChanges(before, now).length;
  assertEquals(breaks(...before), 0);
  assertEquals(breaks(...before, "new?: string, or null"), 0);
  assertEquals(breaks(...before, "list[].new?: number"), 0);
  assertEquals(breaks(...before, "new?.inner: number", "new?.other: number"), 0);
  assertEquals(breaks(...before, "new: string, or null"), 1, "an older hb omits the field");
  assertEquals(breaks(...before, "old?.needed: string"), 1, "an older hb omits the nested field");
  assertEquals(breaks(...before.slice(1)), 1, "an older hb may require the field");
  assertEquals(
    breaks(...before.with(1, "list[].word: one of a b c")),
    2,
    "an older hb rejects the value",
  );
  assertEquals(breaks(...before.with(2, "old.more: string")), 2);
});
