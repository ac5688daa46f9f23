/** Tests that commands refuse to configure a fence device that would power off the wrong node. */
import { assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";
import { statusDocumentOf } from "../views/status/documents.ts";
import { fakeIo } from "./fake_io.ts";

const EMPTY = `[cluster]\nname = "shop"\n${TWO_NODES}`;
const withPlugs = (second: number): string =>
  `${EMPTY}[[fence]]\nname = "pdu"\nagent = "fence_apc"\nnodes = { n1 = 7, n2 = ${second} }\n`;
const ADD = "fence add pdu fence_apc --set nodes.n1=7 --set nodes.n2=7";

async function hb(activeConfig: string, command: string) {
  const io = fakeIo({
    documents: [statusDocumentOf()],
    activeConfig,
    files: { shared: withPlugs(7) },
  });
  const code = await main(command.split(" "), io);
  const sent = io.requests.filter((request) => "text" in request);
  return { code, sent, output: [...io.printed, ...io.complaints].join("\n") };
}

Deno.test("hb refuses a configuration change that would give two nodes the same fence plug or management controller", async () => {
  for (
    const [text, command] of [
      [EMPTY, ADD],
      [EMPTY, "fence add bmc fence_ipmilan ip=10.0.1.1"],
      [EMPTY, "apply shared --force"],
      [withPlugs(8), "set fence.pdu.nodes.n2 7 --force"],
    ] as const
  ) {
    const { code, output, sent } = await hb(text, command);
    assertEquals([code, sent], [78, []], command);
    assertMatch(output, /Wrong fence target: .* allow_shared_plug = true/);
  }
});

Deno.test("a shared fence plug does not block a configuration change if allow_shared_plug is set or the plug was already shared", async () => {
  assertNotEquals((await hb(EMPTY, `${ADD} --set allow_shared_plug=true --timeout=1ms`)).sent, []);
  assertNotEquals((await hb(withPlugs(7), "set defaults.stickiness 5 --timeout=1ms")).sent, []);
});

Deno.test("hb fence test fails if two nodes share one fence plug", async () => {
  const { code, output } = await hb(EMPTY, "fence test pdu --config shared");
  assertEquals(code, 1);
  assertMatch(output, /status of n2 .* failed: Wrong fence target/);
});
