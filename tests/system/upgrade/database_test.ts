/** Upgrades a fenced database pair from the last release, while a client writes. */
import { assert, assertEquals } from "@std/assert";
import type { DemoLab, LabNode } from "../../../src/cli/demo/lab/mod.ts";
import { eventually, type Pair } from "../databases/pair.ts";
import { REDIS_PROGRAMS, RedisPair } from "../databases/redis_pair.ts";
import { POSTGRES_REQUIRED_PROGRAMS } from "../e2e/postgres.ts";
import { awaitIdle, scenario, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { addressStamp } from "../../support/lab/address_stamp.ts";
import { PostgresPair } from "../postgresql/pair.ts";
import { NEW, OLD } from "./options.ts";

async function install(node: LabNode, executable: string): Promise<void> {
  const path = `${node.directory}/hb`;
  await Deno.copyFile(executable, `${path}.new`);
  await Deno.rename(`${path}.new`, path);
  node.executable = [path];
}

async function upgrade(node: LabNode, pair: Pair): Promise<void> {
  await install(node, NEW);
  node.signal("SIGHUP");
  const { ino } = Deno.statSync(node.executable[0]);
  await eventually(
    "the new hb runs",
    () => Deno.statSync(`/proc/${node.daemon.pid}/exe`).ino === ino,
  );
  await awaitIdle(pair.nodes);
  // These writes outlast the monitors' intervals and the deadtime.
  const wanted = pair.writer.committed.length + 75;
  await eventually("the client writes", () => pair.writer.committed.length >= wanted);
}

/** A restart, a promotion or fencing changes this. It throws if no server listens. */
const instanceOn = async (node: LabNode, { port }: Pair) => [
  await node.shell(`ss -Hltne 'sport = ${port}' | grep -o 'ino:[0-9]*' | sort | grep .`),
  await addressStamp(node.space, SERVICE_ADDRESS),
];

async function upgradeAndFailOver(lab: DemoLab, start: () => Promise<Pair>): Promise<void> {
  for (const node of lab.nodes) await install(node, OLD);
  const pair = await start();
  try {
    await eventually("the standby follows", async () => pair.replicates(...await pair.serving()));
    const [primary, standby] = await pair.serving();
    const readInstances = () => Promise.all(lab.nodes.map((node) => instanceOn(node, pair)));
    const before = await readInstances();
    // Each database tests one order.
    for (const node of pair.service === "redis" ? [primary, standby] : [standby, primary]) {
      await upgrade(node, pair);
    }
    await pair.ready();
    assertEquals(await readInstances(), before);

    // Redis replicates asynchronously, so it may lose a write that is in flight.
    if (pair.service === "pgsql") await pair.crash(primary);
    else {
      await pair.writer.whilePaused(async () => {
        const last = pair.writer.committed.at(-1)!;
        await eventually(
          "the replica is current",
          async () => (await pair.storedOn(standby)).includes(last),
        );
        await pair.crash(primary);
      });
    }
    assert((await pair.serving())[0] === standby);
    await eventually("the fenced node returns", async () => await primary.status() !== null);
    await pair.ready();
    assertEquals(await pair.writer.lost(), []);
  } finally {
    await pair.writer.stop();
  }
}

scenario(
  "a PostgreSQL pair upgrades from the last release",
  { needs: POSTGRES_REQUIRED_PROGRAMS, rootOnly: true },
  (lab) => upgradeAndFailOver(lab, () => PostgresPair.start(lab, "automatic")),
);

scenario(
  "a Redis pair upgrades from the last release",
  { needs: REDIS_PROGRAMS, rootOnly: true },
  (lab) => upgradeAndFailOver(lab, () => RedisPair.start(lab, "two", false)),
);
