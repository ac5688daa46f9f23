/** Tests a new cluster whose Redis servers have data from their time without replication. */
import { assert, assertEquals, assertNotEquals } from "@std/assert";
import type { LabNode } from "../../../../src/cli/demo/lab/mod.ts";
import { scenario } from "../../e2e/scenario.ts";
import { eventually, hb, type Pair, within } from "../pair.ts";
import { REDIS_PROGRAMS, RedisPair } from "../redis_pair.ts";

const OPTIONS = { needs: REDIS_PROGRAMS, rootOnly: true } as const;

/** The client's own rows are positive. */
const rowOf = (node: string): number => -Number(node.slice(1));

const saveRow = (node: string): string => `cd /var/lib/redis
./redis-server redis.conf &
until redis-cli -e sadd written ${rowOf(node)}; do kill -0 $!; sleep 0.1; done
redis-cli shutdown save
wait
chown -R nobody .`;

async function assertAdopted(winner: LabNode, pair: Pair): Promise<void> {
  const [primary] = await pair.ready();
  assertEquals(primary.name, winner.name);
  for (const node of pair.dataNodes) {
    assertEquals((await pair.storedOn(node)).filter((row) => row < 0), [rowOf(winner.name)]);
  }
}

async function assertWaitsForConsent(node: LabNode, { writer }: Pair): Promise<void> {
  const serves = (): boolean => writer.committed.length > 0;
  await eventually(
    "the status names the command",
    async () => serves() || (await node.hb("status")).output.includes("hb accept-data-loss"),
  );
  assert(!await within(15_000, serves), "hb chose between two different databases");
  assertNotEquals((await node.hb("status", "--nagios")).code, 0);
}

for (const appendOnly of [false, true]) {
  const file = appendOnly ? "append-only file" : "dump";

  for (const number of [1, 2]) {
    scenario(`the only ${file} wins the first promotion on n${number}`, OPTIONS, async (lab) => {
      const full = lab.node(number);
      const prepare = (node: string): string => node === full.name ? saveRow(node) : "";
      const pair = await RedisPair.start(lab, "two", appendOnly, prepare);
      await assertAdopted(full, pair).finally(() => pair.writer.stop());
    });
  }

  scenario(`two different ${file}s wait for hb accept-data-loss`, OPTIONS, async (lab) => {
    const [chosen, other] = appendOnly ? [lab.node(1), lab.node(2)] : [lab.node(2), lab.node(1)];
    const pair = await RedisPair.start(lab, "two", appendOnly, saveRow);
    try {
      await assertWaitsForConsent(chosen, pair);
      await hb(chosen, "accept-data-loss", "db-cluster", chosen.name, "--yes");
      await assertAdopted(chosen, pair);
      assertEquals(new Set(await pair.keptOn(other)), new Set([rowOf(other.name)]));

      await pair.run(other, "deleteCopies");
      for (const command of ["standby", "online"]) await hb(chosen, command, other.name);
      await pair.ready();
      assertEquals(await pair.keptOn(other), [], "a later start needs no copy");
    } finally {
      await pair.writer.stop();
    }
  });
}
