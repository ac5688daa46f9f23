/** `hb simulate --cib` reports the CIB elements that it ignores or cannot support. */
import { assertEquals } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import { cibXml, dummyPrimitiveXml } from "../interop/cib/small_cib.ts";
import { fakeIo } from "./fake_io.ts";

async function complaintsOf(cib: string) {
  const io = fakeIo({ files: { "/c.xml": cib } });
  const code = await main(["simulate", "--cib", "/c.xml"], io);
  return { code, lines: io.complaints.join("\n").split("\n") };
}

Deno.test("hb simulate --cib warns about ignored elements and groups similar warnings", async () => {
  const ghosts = Array.from(
    { length: 16 },
    (_, at) => `<rsc_location id="l${at}" rsc="ghost${at}" node="node1" score="1"/>`,
  );
  const { code, lines } = await complaintsOf(cibXml({
    resources: dummyPrimitiveXml("a") + '<group id="g"/>',
    constraints: ghosts.join("") + '<rsc_location id="empty" rsc="a"/>',
  }));
  assertEquals(code, 0);
  assertEquals(lines, [
    "/c.xml: group g is a group without members and is ignored",
    ...[0, 1, 2].map((at) =>
      `/c.xml: rsc_location l${at} is ignored: ghost${at} is not a resource, template or tag`
    ),
    "/c.xml: and 13 more like these: l3, l4, l5, l6, l7, l8, l9, l10, l11, l12, …",
    "/c.xml: rsc_location empty is ignored: it has neither score nor rules",
  ]);
});

Deno.test("hb simulate --cib refuses an unsupported element and malformed XML", async () => {
  assertEquals(await complaintsOf(cibXml({ resources: '<bundle id="b"/>' })), {
    code: 78,
    lines: ["/c.xml: bundle b is a bundle, which hb does not support"],
  });
  assertEquals(await complaintsOf("<cib>"), {
    code: 78,
    lines: ["/c.xml: Cannot read the CIB: line 1:6: unclosed tag: cib"],
  });
});
