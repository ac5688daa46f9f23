/** The wait of `hb setup` and `hb node add` names what is missing. */
import { assertMatch } from "@std/assert";
import { withControlCharsEscapedInOutput } from "../../../src/cli/io.ts";
import { awaitNodesJoined } from "../../../src/cli/setup/verify.ts";
import type { NodeView } from "../../../src/engine/node/mod.ts";
import * as views from "../views/status/documents.ts";
import { fakeIo } from "./fake_io.ts";

async function timeoutBeside(peer: Partial<NodeView>) {
  const { snapshot } = views.statusDocumentOf({
    nodes: [views.localNodeView(), views.peerView(peer)],
  });
  const io = withControlCharsEscapedInOutput(fakeIo());
  return await awaitNodesJoined(["n1", "n2"], () => Promise.resolve(snapshot), 1000, io)
    .then(() => "joined", String);
}

Deno.test("a node without heartbeats points to the firewall", async () => {
  assertMatch(await timeoutBeside({ standing: "offline" }), /n2 is offline\. Check .* firewalls/);
});

Deno.test("a slow preflight does not", async () => {
  const readiness = { verified: false, failed: [], inconclusive: [], excluded: [] };
  assertMatch(await timeoutBeside({ readiness }), /1s: n2 has not verified .* longer --timeout$/);
});
