/** A sample state, and a directory to save it in. */
import { assert } from "@std/assert";
import { openStateDirectory } from "../../../src/daemon/state/state.ts";
import {
  asFenceDeviceName,
  asNodeName,
  asResourceId,
  type Instant,
} from "../../../src/model/mod.ts";
import type { SavedState } from "../../../src/engine/node/mod.ts";
import { resource } from "../engine/executor/agents.ts";

export const WALL = 1_700_000_000_000;

export const STATE: SavedState = {
  generation: 5,
  boot: "b1",
  epoch: 7,
  settings: {
    "standby/n1": {
      value: "on",
      stamp: { counter: 5, by: asNodeName("n1") },
      user: "alice (uid 1001)",
    },
    "standby/n2": { value: null, stamp: { counter: 6, by: asNodeName("n1") } },
  },
  cleaned: { "cleanup/web/n1": 4 },
  attributes: { "master-db": "100" },
  fencing: [{
    id: { epoch: { counter: 7, node: asNodeName("n1"), generation: 3 }, serial: 2 },
    target: asNodeName("n2"),
    generation: 4,
    action: "reboot",
    device: asFenceDeviceName("ipmi2"),
    by: asNodeName("n1"),
    because: "it has fallen silent",
    state: "failed",
    why: "timed out",
    wall: WALL,
    took: 60_000,
  }],
  resources: {
    [asResourceId("vip")]: {
      failures: [
        { action: "monitor", interval: 10_000, role: "promoted", count: 1, wall: WALL },
      ],
      failedAt: 12.5 as Instant,
      lastFailure: {
        action: "monitor",
        interval: 10_000,
        role: "promoted",
        status: null,
        meaning: "timed out",
        reason: "",
        wall: WALL,
        took: 20_000,
      },
      running: {
        ...resource("heartbeat:IPaddr::10.0.0.1", { a: "b" }),
        monitors: [{ interval: 10_000, depth: 0, role: null, timeout: 5_000 }],
        timeouts: { start: 1_000 },
      },
      startedAt: null,
      promoted: true,
      migration: { kind: "from", node: asNodeName("n2") },
      meta: { clone: "1" },
    },
  },
};

export async function inDirectory(act: (directory: string) => Promise<void>): Promise<void> {
  const directory = await Deno.makeTempDir();
  try {
    await act(`${directory}/state`);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

export async function open(directory: string, wall = WALL) {
  const opened = await openStateDirectory(directory, wall);
  assert(opened.ok, opened.ok ? "" : opened.problem);
  return opened.value;
}
