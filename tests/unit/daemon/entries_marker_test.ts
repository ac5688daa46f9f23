/** Node entries on the disk are trusted only if the last write of the state succeeded. */
import { assert, assertEquals } from "@std/assert";
import { openState } from "../../../src/daemon/state/state.ts";
import { nodeName } from "../../../src/model/mod.ts";
import type { SavedState } from "../../../src/engine/node/mod.ts";

const N1 = nodeName("n1");
const stateOf = (nodes: SavedState["nodes"]): SavedState => ({
  boot: "boot",
  generation: 1,
  epoch: 1,
  settings: {},
  cleaned: {},
  resources: {},
  attributes: {},
  fencing: [],
  nodes,
});

Deno.test("a failed write invalidates the saved node entries until the next successful one", async () => {
  const directory = await Deno.makeTempDir();
  const left = { [N1]: { generation: 5, ending: "left" } } as const;
  const returned = { [N1]: { generation: 6 } };
  /** Returns the entries that the daemon read, and whether it saved the new ones. */
  const runDaemon = async (nodes: SavedState["nodes"]) => {
    const opened = await openState(directory, Date.now());
    assert(opened.ok);
    const { store, saved } = opened.value;
    const isSaved = await store.save(stateOf(nodes)) === null;
    await store.close();
    assertEquals(store.marker.mayExist, isSaved);
    return [saved?.nodes, isSaved];
  };
  try {
    assertEquals(await runDaemon(left), [undefined, true]);
    await Deno.mkdir(`${directory}/state.json.new/obstacle`, { recursive: true });
    assertEquals(await runDaemon(returned), [left, false]);
    await Deno.remove(`${directory}/state.json.new`, { recursive: true });
    assertEquals(await runDaemon(returned), [{}, true]);
    assertEquals(await runDaemon(returned), [returned, true]);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});
