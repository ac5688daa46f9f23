/** Tests the page's banner and colours against a simulated cluster. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { asNodeName } from "../../../../src/model/mod.ts";
import { statusHeadlineOf } from "../../../../src/views/status/headline.ts";
import { renderStatusPageHtml } from "../../../../src/views/status/mod.ts";
import { hb } from "../../cli/simulated_cluster.ts";
import { Rig, WEB } from "../../engine/node/rig.ts";
import { statusDocumentOf, web } from "./documents.ts";

const [n1, n2] = [asNodeName("n1"), asNodeName("n2")];

async function headlineAfter(...commands: string[]) {
  const rig = Rig.settled({ nodes: 2, ...WEB });
  for (const command of commands) {
    assertMatch(await hb(rig, n1, command), /^\[0\]/);
    rig.run(2000);
  }
  return statusHeadlineOf({
    ...statusDocumentOf(),
    snapshot: rig.daemons.get(n1)!.node.snapshot(rig.now),
  });
}

Deno.test("a service is not monitored in the maintenance of its own node only", async () => {
  const first = async (command: string) => (await headlineAfter(command)).clauses[0];
  assertEquals(await first("maintenance on n1"), "web runs on n1 (not monitored)");
  assertEquals(await first("maintenance on n2"), "web runs on n1");
});

Deno.test("an unmanaged service is not OK", async () => {
  const { state, clauses } = await headlineAfter("unmanage nginx");
  assertEquals([state, clauses[0]], ["maintenance", "web runs on n1 (unmanaged)"]);
});

Deno.test("the banner names every command that a stopped service needs", async () => {
  const commandsAfter = async (command: string) =>
    (await headlineAfter("stop web", command)).commands;
  assertEquals(await commandsAfter("maintenance on"), ["hb start web", "hb maintenance off"]);
  assertEquals(await commandsAfter("unmanage web"), ["hb start web", "hb manage web"]);
});

Deno.test("neither a node that is not ready nor a duplicate address is green", () => {
  const obstacles = [{ node: n2, reason: "nginx -t fails", remedy: "" }];
  const promise = { atMostOne: false, atLeastOne: true, provided: null, strengthen: [] };
  const page = renderStatusPageHtml(
    statusDocumentOf(
      {},
      {
        failover: { units: [{ unit: web, from: n1, to: n2, state: "unready", obstacles }] },
        promises: [{ ...promise, fault: "hang", because: "it hangs", harmless: true }],
      },
    ),
  );
  assert(page.includes('id="node-n2" class="card moving"'));
  assert(page.includes('<b class="moving">duplicate virtual IP possible'));
});
