/** Deliberate acts on Redis, after which no operator may be needed. */
import { assertEquals } from "@std/assert";
import type { LabNode } from "../../../src/cli/demo/lab/mod.ts";
import { loseSite, restoreSite } from "./events.ts";
import { eventually, type Pair } from "./pair.ts";
import { DROPPED_PACKETS } from "./states.ts";
import { lostRows, type Rows, type Trial, violation } from "./verdicts.ts";

/** Empties all servers, which are still empty at the fault. Returns the deleted rows. */
const flushBefore = (fault: () => Promise<void>, primary: LabNode, pair: Pair): Promise<Rows> =>
  pair.writer.whilePaused(async () => {
    for (const node of pair.dataNodes) await node.shell("redis-cli -e save");
    const replicas = pair.replicasOf(primary).length;
    const reply = await primary.shell(`printf 'flushall\\nwait ${replicas} 60000\\n' | redis-cli`);
    assertEquals(reply, `OK\n${replicas}\n`);
    await fault();
    return new Set(pair.writer.committed.splice(0));
  });

async function* judgeFlush(pair: Pair, mustStayDeleted: Rows): AsyncGenerator<string> {
  const [primary] = await pair.ready();
  const rows = new Set(await pair.storedOn(primary));
  yield* violation("flushed rows returned", rows.intersection(mustStayDeleted));
  yield* violation("acknowledged writes lost", await lostRows(pair));
}

export const REDIS_TRIALS: Readonly<Record<string, Trial>> = {
  "flush-and-failover": {
    only: "redis",
    async *play(primary, _, pair) {
      yield* judgeFlush(pair, await flushBefore(() => pair.killServer(primary), primary, pair));
    },
  },
  "flush-and-blackout": {
    only: "redis",
    async *play(primary, _, pair) {
      const isDurable = (await primary.shell("redis-cli -e config get appendonly")).includes("yes");
      const flushed = await flushBefore(() => loseSite(pair, primary, 0), primary, pair);
      restoreSite(pair, 0);
      yield* judgeFlush(pair, isDurable ? flushed : new Set());
    },
  },
  // The command comes within seconds, while the replica still counts as current.
  "switch-to-stuck-replica": {
    only: "redis",
    async *play(primary, _, pair) {
      const replicas = pair.replicasOf(primary);
      for (const node of replicas) await DROPPED_PACKETS.begin(primary, node, pair);
      const wanted = pair.writer.committed.length + 2;
      await eventually("the replica lacks a write", () => pair.writer.committed.length >= wanted);
      const { code, output } = await primary.hb("move", "db-cluster", "--timeout", "40s");
      if (code === 0) yield `hb move exited with 0: ${output.trim()}`;
      if ((await pair.serving())[0] !== primary) yield `${primary.name} is no longer the primary`;
      for (const node of replicas) await DROPPED_PACKETS.end?.(primary, node, pair);
      await pair.ready();
      yield* violation("acknowledged writes lost", await lostRows(pair));
    },
  },
};
