import { assertEquals, assertStringIncludes } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import { localNodeView, peerView, statusDocumentOf } from "../views/status/documents.ts";
import { fakeIo } from "./fake_io.ts";

const DOCUMENT = statusDocumentOf({
  nodes: [
    localNodeView({
      attributes: {
        transient: { pingd: "100" },
        permanent: { site: "north" },
        utilization: { cpu: "4" },
      },
    }),
    peerView(),
  ],
});

async function typed(words: string) {
  const io = fakeIo({ documents: [DOCUMENT] });
  const code = await main(words.split(" "), io);
  return { code, printed: io.printed, complaints: io.complaints, requests: io.requests };
}

Deno.test("hb attribute prints one attribute, or all attributes with their kinds", async () => {
  assertEquals((await typed("attribute n1 site")).printed, ["north"]);
  assertEquals((await typed("attribute n1 pingd -t")).printed, ["100"]);
  assertEquals((await typed("attribute n1 cpu --utilization")).printed, ["4"]);
  assertEquals((await typed("attribute n1")).printed, [
    "  site   north  permanent",
    "  pingd  100    transient",
    "  cpu    4      utilization",
  ]);
});

Deno.test("hb attribute sets and deletes attributes, which are permanent by default", async () => {
  const asked = async (words: string) => (await typed(words)).requests;
  const site = { kind: "attribute", node: "n2", name: "site" };
  assertEquals(await asked("attribute n2 site south") as unknown, [
    { ...site, value: "south", scope: "forever" },
  ]);
  assertEquals(await asked("attribute n2 site -t -- -5") as unknown, [
    { ...site, value: "-5", scope: "reboot" },
  ]);
  assertEquals(await asked("attribute n2 site --delete") as unknown, [
    { ...site, value: null, scope: "forever" },
  ]);
});

Deno.test("hb attribute fails for an unknown attribute or node, and for invalid usage", async () => {
  const { code, complaints } = await typed("attribute n1 none");
  assertEquals(code, 1);
  assertStringIncludes(complaints[0]!, "no permanent attribute of this name is set");
  assertEquals((await typed("attribute n9")).code, 1);
  assertEquals((await typed("attribute n1 --delete")).code, 64);
  assertEquals((await typed("attribute n1 site south --delete")).code, 64);
});

Deno.test("the command hb tool passes its arguments unchanged to the imitated tool, and rejects an unknown tool name", async () => {
  assertEquals((await typed("tool crm_node -l")).printed, ["1 n1 member", "2 n2 member"]);
  assertEquals((await typed("tool crm_attribute -N n1 -n site -Gq")).printed, ["north"]);
  const set = await typed("tool crm_attribute -N n1 -n db -l reboot -v -INFINITY");
  assertEquals(set.requests as unknown, [
    { kind: "attribute", node: "n1", name: "db", value: "-INFINITY", scope: "reboot" },
  ]);
  assertEquals((await typed("tool crm_nothing -1")).code, 64);
  assertStringIncludes((await typed("tool --help")).printed.join(), "Usage: hb tool NAME");
});
