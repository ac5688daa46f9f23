/** Tests which CIBs are rejected, and which elements are ignored with a warning. */
import { assertEquals, assertMatch } from "@std/assert";
import {
  type CibParts,
  cibProblemsOf,
  cibXml,
  dummyPrimitiveXml,
  metaAttributesXml,
  onlineNodeXml,
  readSmallCib,
} from "./small_cib.ts";

const texts = (xml: string) => cibProblemsOf(xml).map(({ text }) => text);

Deno.test("malformed XML is rejected with line and column", () => {
  assertEquals(texts("<cib>\n  <nodes></node>\n</cib>"), [
    "Cannot read the CIB: line 2:17: unexpected close tag",
  ]);
  assertEquals(texts('<cib a="1" a="2"/>'), [
    "Cannot read the CIB: line 1:19: duplicate attribute: a",
  ]);
  assertEquals(texts("<cib>"), ["Cannot read the CIB: line 1:6: unclosed tag: cib"]);
  assertEquals(texts(""), ["Cannot read the CIB: line 1:1: document must contain a root element"]);
});

Deno.test("predefined and numeric XML entities are decoded, and undefined entities are rejected", () => {
  const resources = dummyPrimitiveXml(
    "a",
    '<instance_attributes id="p"><nvpair id="n" name="x" ' +
      'value="&lt;&quot;&amp;&#65;&#x42;"/></instance_attributes>',
  );
  const [a] = readSmallCib({ resources }).scene.problem.units;
  assertEquals(a?.members[0]?.params.get("x"), '<"&AB');
  assertEquals(texts('<cib a="&evil;"/>'), [
    "Cannot read the CIB: line 1:15: undefined entity",
  ]);
});

Deno.test("a document without <cib> or <configuration> is rejected", () => {
  assertEquals(texts("<nodes/>"), [
    "Cannot read the CIB: the root element is <nodes>, not <cib>",
  ]);
  assertEquals(texts("<cib/>"), ["Cannot read the CIB: it has no <configuration>"]);
});

Deno.test("if a CIB element refers to a missing template or resource, hb ignores the element and warns", () => {
  const { scene, warnings } = readSmallCib({
    resources: '<primitive id="t" template="none"/>' + dummyPrimitiveXml("a"),
    constraints: '<rsc_location id="l" rsc="ghost" node="node1" score="1"/>',
  });
  assertEquals([...scene.resources.keys()], ["a"]);
  assertEquals(warnings, [
    {
      where: "primitive t",
      text: "is ignored: template none does not exist",
      kind: "unknownReference",
    },
    {
      where: "rsc_location l",
      text: "is ignored: ghost is not a resource, template or tag",
      kind: "unknownReference",
    },
  ]);
});

Deno.test("markup inside an XML comment is ignored", () => {
  const xml = cibXml({ resources: dummyPrimitiveXml("a"), status: onlineNodeXml(1) });
  assertEquals(cibProblemsOf(xml.replace("<status>", "<!-- <nodes> --><status>")), []);
});

Deno.test("a CIB is rejected if it exceeds the limit on nesting depth or clone instances", () => {
  const groups = '<group id="g">'.repeat(20_000) + "</group>".repeat(20_000);
  assertMatch(
    texts(cibXml({ resources: groups })).join(),
    /^Cannot read the CIB: line \d+:\d+: elements are nested more than 100 levels deep$/,
  );
  const clone = (max: number, id = "c") =>
    `<clone id="${id}">${metaAttributesXml(`clone-max=${max}`)}${
      dummyPrimitiveXml(`p-${id}`)
    }</clone>`;
  assertEquals(cibProblemsOf(cibXml({ resources: clone(2_000_000_000) })), [{
    where: "clone c",
    text: "Cannot use clone-max 2000000000 of c: the total of 2000000000 clone instances " +
      "exceeds the limit of 10000",
  }]);
  assertEquals(cibProblemsOf(cibXml({ resources: clone(6_000) + clone(6_000, "d") })).length, 1);
});

Deno.test("bundles, remote and guest nodes, duplicate nodes and promotable LSB agents are rejected", () => {
  const messages = (parts: CibParts) => cibProblemsOf(cibXml(parts)).map(({ text }) => text);
  const set = (pairs: string) => dummyPrimitiveXml("a", metaAttributesXml(pairs));
  assertEquals(messages({ resources: '<bundle id="b"/>' + set("remote-node=r") }), [
    "is a bundle, which hb does not support",
    "defines a guest node, which hb does not support",
  ]);
  assertEquals(
    messages({ nodes: '<node id="r" uname="r" type="remote"/><node id="1" uname="a"/>' }),
    [
      "is a remote node, which hb does not support",
    ],
  );
  assertEquals(messages({ nodes: '<node id="1" uname="a"/><node id="2" uname="A"/>' }), [
    "is defined twice: a has the same id or name",
  ]);
  const init = '<primitive id="l" class="lsb" type="x"/>';
  assertEquals(
    messages({ resources: `<clone id="c">${metaAttributesXml("promotable=true")}${init}</clone>` }),
    [
      "cannot be in the promotable clone c: lsb agents do not support promotion",
    ],
  );
  assertEquals(messages({ resources: `<clone id="c">${init}</clone>` }), []);
});

Deno.test("a CIB that violates the schema is rejected; with validate-with=none, only duplicate ids are errors", () => {
  const parts = {
    resources: dummyPrimitiveXml("a") + dummyPrimitiveXml("a") +
      '<gizmo id="g"/><primitive id="b" colour="red"/>',
    constraints: '<rsc_location id="l" rsc="a" node="node1" score="lots"/>',
  };
  assertEquals(cibProblemsOf(cibXml(parts)), [
    {
      where: "primitive a",
      text: "has an id that is already used by primitive a",
      kind: "duplicateId",
    },
    {
      where: "gizmo g",
      text: "is not allowed in <resources> by the Pacemaker schema",
    },
    {
      where: "primitive b",
      text: "has the attribute colour, which the Pacemaker schema does not allow here",
    },
    {
      where: "rsc_location l",
      text: 'has the invalid score value "lots"',
    },
  ]);
  assertEquals(cibProblemsOf(cibXml({ ...parts, schema: "none" })).length, 1);
});
