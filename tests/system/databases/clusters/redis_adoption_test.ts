/** Tests a new cluster whose Redis servers have data from their time without replication. */
import { assertEquals } from "@std/assert";
import { scenario } from "../../e2e/scenario.ts";
import { hb } from "../pair.ts";
import { REDIS_PROGRAMS, RedisPair } from "../redis_pair.ts";

const rowOf = (node: string): number => 1_000_000 + Number(node.slice(1));

const saveRow = (node: string): string =>
  `cd /var/lib/redis
./redis-server redis.conf &
until redis-cli -e sadd written ${rowOf(node)}; do kill -0 $!; sleep 0.1; done
redis-cli shutdown save
wait
chown -R nobody .`;

for (const appendOnly of [false, true]) {
  const files = appendOnly ? "append-only file" : "dump";
  scenario(`the first synchronization keeps the replica's ${files}`, {
    needs: REDIS_PROGRAMS,
    rootOnly: true,
  }, async (lab) => {
    const pair = await RedisPair.start(lab, "two", appendOnly, saveRow);
    const [primary, replica] = await pair.ready();
    assertEquals(new Set(await pair.keptOn(replica)), new Set([rowOf(replica.name)]));

    await pair.run(replica, "deleteCopies");
    for (const command of ["standby", "online"]) await hb(primary, command, replica.name);
    await pair.ready();
    assertEquals(await pair.keptOn(replica), [], "a later start needs no copy");
    await pair.writer.stop();
  });
}
