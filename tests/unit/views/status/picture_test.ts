import { assertEquals } from "@std/assert";
import { asNodeName, type ClusterState } from "../../../../src/model/mod.ts";
import { CLUSTER_STATE_URL_PATH, createControlApp } from "../../../../src/views/status/mod.ts";
import { Rig, WEB } from "../../engine/node/rig.ts";
import { statusDocumentOf } from "./documents.ts";

async function served(path: string, state: ClusterState | null): Promise<ClusterState | null> {
  const inside = { config: () => "", clusterState: () => state, uid: 0 };
  const app = createControlApp(() => statusDocumentOf(), () => Promise.resolve(null), inside);
  return (await (await app.request(path)).json()).picture;
}

Deno.test("a field that is not public reaches hb's commands, but not the picture", async () => {
  const rig = Rig.settled({ nodes: 2, ...WEB });
  const state = rig.daemons.get(asNodeName("n1"))!.node.clusterState(rig.now);
  const extended = JSON.parse(JSON.stringify(state));
  for (const part of [extended, extended.nodes[0], extended.nodes[0].resources.vip]) part.added = 1;
  assertEquals(await served(CLUSTER_STATE_URL_PATH, extended), extended);

  const picture = await served("/control/picture", extended);
  assertEquals(picture, await served("/control/picture", state));
  assertEquals(
    picture?.nodes.map(({ resources }) => Object.values(resources!).map(({ state }) => state)),
    [["started", "started"], ["stopped", "stopped"]],
  );
});

Deno.test("the picture is null on a node that has no planner", async () => {
  assertEquals(await served("/control/picture", null), null);
});
