/** Tests the precedence of name-value pairs in attribute sets. */
import { assertEquals } from "@std/assert";
import { dummyPrimitiveXml, readSmallCib } from "./small_cib.ts";

const set = (content: string, more = "") =>
  `<instance_attributes id="s${content.length}${more.length}" ${more}>${content}</instance_attributes>`;
const pair = (value: string) => `<nvpair id="n-${value}" name="x" value="${value}"/>`;

function paramOf(content: string): string | undefined {
  const [a] = readSmallCib({ resources: dummyPrimitiveXml("a", content) }).scene.problem.units;
  return a?.members[0]?.params.get("x");
}

Deno.test("the attribute set with the higher score wins, or the later set if the scores are equal", () => {
  assertEquals(paramOf(set(pair("one"), 'score="2"') + set(pair("three"), 'score="1"')), "one");
  assertEquals(paramOf(set(pair("one")) + set(pair("three"))), "three");
});

Deno.test("an attribute set applies only if its rule is true", () => {
  const rule = (operation: string) => `<rule id="r"><date_expression id="d" operation="${operation}"
      start="2023-01-01" end="2023-01-01"/></rule>`;
  assertEquals(paramOf(set(rule("gt") + pair("late"), 'score="9"') + set(pair("else"))), "late");
  assertEquals(paramOf(set(rule("lt") + pair("early"), 'score="9"') + set(pair("else"))), "else");
});

Deno.test("#default removes a value, and id-ref copies the value of another nvpair", () => {
  assertEquals(paramOf(set(pair("one")) + set(pair("#default"), 'score="-1"')), undefined);
  assertEquals(paramOf(set(pair("one")) + set('<nvpair id-ref="n-one"/>', 'score="1"')), "one");
});

Deno.test("a group member inherits its group's meta attributes, and the rsc_defaults whose rule matches the member's agent", () => {
  const [group] = readSmallCib({
    resources: `<group id="g"><meta_attributes id="gm"><nvpair id="gp" name="priority" value="5"/>
      </meta_attributes>${dummyPrimitiveXml("a")}</group>`,
    sections: `<rsc_defaults><meta_attributes id="d"><rule id="r"><rsc_expression id="e"
      class="ocf" provider="pacemaker" type="Dummy"/></rule>
      <nvpair id="dp" name="resource-stickiness" value="7"/></meta_attributes></rsc_defaults>`,
  }).scene.problem.units;
  assertEquals(group?.members[0]?.meta, { priority: 5, stickiness: 7, requires: "quorum" });
});
