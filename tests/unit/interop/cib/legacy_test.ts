/** Tests the upgrade of CIBs with older schemas. */
import { assertEquals } from "@std/assert";
import { dummyPrimitiveXml, metaAttributesXml, readSmallCib } from "./small_cib.ts";

const SCHEMA = { schema: "pacemaker-1.2" };

Deno.test("in an old CIB, default-resource-stickiness becomes a resource default, and property names may use underscores", () => {
  const { options, resources } = readSmallCib({
    ...SCHEMA,
    properties: "stonith_enabled=false no_quorum_policy=freeze default-resource-stickiness=100",
    resources: dummyPrimitiveXml("a"),
  });
  assertEquals([options.fencingEnabled, options.noQuorumPolicy], [false, "freeze"]);
  assertEquals(resources[0]?.defaults, { stickiness: 100 });
});

Deno.test("in an old CIB, resource-failure-stickiness is read as migration-threshold, and an operation's `requires` as a meta attribute", () => {
  const operation =
    '<operations><op id="o" name="start" interval="0" requires="nothing"/></operations>';
  const [a] = readSmallCib({
    ...SCHEMA,
    resources: dummyPrimitiveXml(
      "a",
      metaAttributesXml("resource-failure-stickiness=-INFINITY") + operation,
    ),
  }).resources;
  assertEquals(a?.meta, { migrationThreshold: 1, requires: "nothing" });
});

Deno.test("a master element is read as a promotable clone, and master-max as promoted-max", () => {
  const [clone] = readSmallCib({
    resources: `<master id="ms">${metaAttributesXml("master-max=2 clone-max=3")}${
      dummyPrimitiveXml("a")
    }</master>`,
  }).resources;
  assertEquals([clone?.kind, clone?.meta], ["clone", {
    promotedMax: 2,
    cloneMax: 3,
    promotable: true,
  }]);
});

Deno.test("legacy properties are ignored in a CIB with a current schema", () => {
  const { resources } = readSmallCib({
    properties: "stonith-enabled=false default-resource-stickiness=100",
    resources: dummyPrimitiveXml("a"),
  });
  assertEquals(resources[0]?.defaults, {});
});

Deno.test("the CIB reader ignores settings that are named after Object.prototype members, such as toString", () => {
  const words = "toString=default __proto__=default constructor=default";
  const cib = {
    properties: words,
    resources: dummyPrimitiveXml("a", metaAttributesXml(words)),
    constraints: '<rsc_location id="l" rsc-pattern="[[:toString:]b]" node="n1" score="1"/>',
  };
  for (const schema of ["pacemaker-1.2", "pacemaker-3.0"]) {
    const { resources } = readSmallCib({ ...cib, schema });
    assertEquals([resources[0]?.meta, resources[0]?.defaults], [{}, {}]);
  }
});
