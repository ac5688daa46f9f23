/** Tests that runtime settings converge, regardless of the order of messages. */
import "../../support/pure.ts";
import { assert, assertEquals, assertMatch, assertStrictEquals } from "@std/assert";
import fc from "fast-check";
import {
  asNodeName,
  dropInvalidOrExcessSettings,
  errorIfRuntimeSettingsTooLarge,
  MAX_LOGICAL_TIMESTAMP,
  mergeRuntimeSettings,
  type RuntimeSettingsByKey,
  withRuntimeSetting,
} from "../../../src/model/mod.ts";

const settings: fc.Arbitrary<RuntimeSettingsByKey> = fc.dictionary(
  fc.constantFrom("standby/n1", "standby/n2", "move/web", "cleanup/*/*"),
  fc.record({ counter: fc.nat({ max: 4 }), by: fc.constantFrom("n1", "n2", "n3").map(asNodeName) }),
  { noNullPrototype: true },
).map((stamps) =>
  Object.fromEntries(
    Object.entries(stamps).map(([key, stamp]) => [
      key,
      // Derive the value from the timestamp, so that equal timestamps always have equal values.
      // Real nodes guarantee the same.
      { stamp, value: stamp.counter % 2 === 0 ? null : `${key} by ${stamp.by} ${stamp.counter}` },
    ]),
  )
);

Deno.test("mergeRuntimeSettings is commutative, associative and idempotent", async () => {
  await fc.assert(fc.property(settings, settings, settings, (a, b, c) => {
    assertEquals(mergeRuntimeSettings(a, b), mergeRuntimeSettings(b, a));
    assertEquals(
      mergeRuntimeSettings(mergeRuntimeSettings(a, b), c),
      mergeRuntimeSettings(a, mergeRuntimeSettings(b, c)),
    );
    assertStrictEquals(mergeRuntimeSettings(a, a), a);
    const merged = mergeRuntimeSettings(a, b);
    assertStrictEquals(
      mergeRuntimeSettings(merged, b),
      merged,
      "a merge without changes returns the same object",
    );
  }));
});

Deno.test("a new value of a runtime setting replaces the value that the writing node had before, regardless of merge order", async () => {
  await fc.assert(fc.property(settings, fc.nat({ max: 10 }), (seen, wall) => {
    const key = "standby/n1";
    const mine = withRuntimeSetting(seen, key, "on", asNodeName("n2"), wall);
    assertEquals(mergeRuntimeSettings(seen, mine)[key]?.value, "on");
    assertEquals(mergeRuntimeSettings(mine, seen)[key]?.value, "on");
    assert((mine[key]?.stamp.counter ?? 0) >= wall);
  }));
});

Deno.test("a node that has lost its saved state can still overwrite a runtime setting that it made earlier", () => {
  const before = withRuntimeSetting({}, "move/web", "n1", asNodeName("n1"), 1000);
  const after = withRuntimeSetting({}, "move/web", null, asNodeName("n1"), 2000);
  assertEquals(mergeRuntimeSettings(before, after)["move/web"]?.value, null);
});

const of = (value: string | null, counter = 1, by = "n1") => ({
  value,
  stamp: { counter, by: asNodeName(by) },
});

Deno.test("dropInvalidOrExcessSettings drops invalid runtime settings, and drops the oldest settings if the size limit is exceeded", () => {
  const whole = { "standby/n1": of("on"), "property/x": of(null, 7) };
  assertEquals(dropInvalidOrExcessSettings(whole), whole);
  const odd = {
    constructor: of("1"),
    "": of("1"),
    ["k".repeat(256)]: of("1"),
    "property/long": of("v".repeat(4097)),
    "property/fraction": of("1", 1.5),
    "property/by": of("1", 1, ""),
    "property/user": { ...of("1"), user: "u".repeat(256) },
  } as unknown as RuntimeSettingsByKey;
  assertEquals(dropInvalidOrExcessSettings({ ...whole, ...odd }), whole);
  const many = Object.fromEntries(
    Array.from({ length: 1100 }, (_, at) => [`property/${at}`, of("v".repeat(4096), at)]),
  );
  assertEquals(errorIfRuntimeSettingsTooLarge(whole), null);
  assertMatch(
    errorIfRuntimeSettingsTooLarge(many) ?? "",
    /would use 4\d{6} bytes; the limit is 4194304/,
  );
  const kept = dropInvalidOrExcessSettings(many);
  assertEquals(errorIfRuntimeSettingsTooLarge(kept), null);
  assertEquals(["property/1099" in kept, "property/0" in kept], [true, false]);
});

Deno.test("a runtime setting's new timestamp never exceeds MAX_LOGICAL_TIMESTAMP, even if the previous timestamp did", () => {
  const forged = { "standby/n1": of("on", Number.MAX_SAFE_INTEGER) };
  const { stamp } = withRuntimeSetting(
    forged,
    "standby/n1",
    null,
    asNodeName("n2"),
    1,
  )["standby/n1"]!;
  assertEquals(stamp.counter, MAX_LOGICAL_TIMESTAMP);
  const kept = { "standby/n2": of("on", MAX_LOGICAL_TIMESTAMP) };
  assertEquals(dropInvalidOrExcessSettings({ ...forged, ...kept }), kept);
});
