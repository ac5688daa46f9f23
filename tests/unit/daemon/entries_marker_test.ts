/**
 * state.json records each peer's last generation and how it ended, for example by a clean shutdown.
 * These tests check that hb trusts those records only if the last write of the file succeeded.
 */
import { assert, assertEquals } from "@std/assert";
import { openStateDirectory } from "../../../src/daemon/state/state.ts";
import { asNodeName } from "../../../src/model/mod.ts";
import type { SavedState } from "../../../src/engine/node/mod.ts";

const N1 = asNodeName("n1");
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

Deno.test("if a daemon fails to write state.json, the next daemon ignores the outdated peer generations in that file", async () => {
  const directory = await Deno.makeTempDir();
  const left = { [N1]: { generation: 5, ending: "left" } } as const;
  const returned = { [N1]: { generation: 6 } };
  /**
   * Simulates one daemon run, which loads state.json and then tries to save the peer records
   * `nodes`. Returns the peer records that were loaded, and whether the save succeeded.
   */
  const runDaemon = async (nodes: SavedState["nodes"]) => {
    const opened = await openStateDirectory(directory, Date.now());
    assert(opened.ok);
    const { store, saved } = opened.value;
    const isSaved = await store.save(stateOf(nodes)) === null;
    await store.close();
    assertEquals(store.marker.mayExist, isSaved);
    return [saved?.nodes, isSaved];
  };
  try {
    assertEquals(await runDaemon(left), [undefined, true]);
    await Deno.remove(`${directory}/state.json.new`);
    await Deno.mkdir(`${directory}/state.json.new/obstacle`, { recursive: true });
    assertEquals(await runDaemon(returned), [left, false]);
    await Deno.remove(`${directory}/state.json.new`, { recursive: true });
    assertEquals(await runDaemon(returned), [{}, true]);
    assertEquals(await runDaemon(returned), [returned, true]);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});
