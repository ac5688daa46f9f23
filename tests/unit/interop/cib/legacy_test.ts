/** Tests the upgrade of CIBs with older schemas. */
import { assertEquals } from "@std/assert";
import { type CibParts, dummyPrimitiveXml, metaAttributesXml, readSmallCib } from "./small_cib.ts";

const problemOf = (parts: CibParts) => readSmallCib(parts).scene.problem;

const SCHEMA = { schema: "pacemaker-1.2" };

Deno.test("in an old CIB, default-resource-stickiness becomes a resource default, and property names may use underscores", () => {
  const { policy, units } = problemOf({
    ...SCHEMA,
    properties: "stonith_enabled=false no_quorum_policy=freeze default-resource-stickiness=100",
    resources: dummyPrimitiveXml("a"),
  });
  assertEquals([policy.fencing, policy.noQuorum], [null, "freeze"]);
  assertEquals(units[0]?.members[0]?.meta, { stickiness: 100, requires: "quorum" });
});

Deno.test("in an old CIB, resource-failure-stickiness is read as migration-threshold, and an operation's `requires` as a meta attribute", () => {
  const operation =
    '<operations><op id="o" name="start" interval="0" requires="nothing"/></operations>';
  const [a] = problemOf({
    ...SCHEMA,
    resources: dummyPrimitiveXml(
      "a",
      metaAttributesXml("resource-failure-stickiness=-INFINITY") + operation,
    ),
  }).units;
  assertEquals(a?.members[0]?.meta, { migrationThreshold: 1, requires: "nothing" });
});

Deno.test("a master element is read as a promotable clone, and master-max as promoted-max", () => {
  const [clone] = problemOf({
    resources: `<master id="ms">${metaAttributesXml("master-max=2 clone-max=3")}${
      dummyPrimitiveXml("a")
    }</master>`,
  }).units;
  assertEquals([clone?.clone?.max, clone?.clone?.promoted], [3, { max: 2, nodeMax: 1 }]);
});

Deno.test("legacy properties are ignored in a CIB with a current schema", () => {
  const { units } = problemOf({
    properties: "stonith-enabled=false default-resource-stickiness=100",
    resources: dummyPrimitiveXml("a"),
  });
  assertEquals(units[0]?.members[0]?.meta, { requires: "quorum" });
});

Deno.test("the CIB reader ignores settings that are named after Object.prototype members, such as toString", () => {
  const words = "toString=default __proto__=default constructor=default";
  const cib = {
    properties: words,
    resources: dummyPrimitiveXml("a", metaAttributesXml(words)),
    constraints: '<rsc_location id="l" rsc-pattern="[[:toString:]b]" node="n1" score="1"/>',
  };
  for (const schema of ["pacemaker-1.2", "pacemaker-3.0"]) {
    const { units } = problemOf({ ...cib, schema });
    assertEquals(units[0]?.members[0]?.meta, { requires: "fencing", managed: false });
  }
});
