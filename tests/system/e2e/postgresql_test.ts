/**
 * Tests PostgreSQL streaming replication with the pgsql agent of Debian's resource-agents. The
 * agent publishes each standby's replication state through Pacemaker's tools, and the synchronous
 * standby takes over.
 *
 * The time limits allow for the agent. It monitors a standby every 2 s and the primary every
 * second, polls once a second while it waits, and needs three equal readings before the first
 * promotion.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { type DemoLab, type LabNode, labNow, until } from "../../../src/cli/demo/lab/mod.ts";
import {
  awaitSyncStandby,
  createDatabases,
  POSTGRES_REQUIRED_PROGRAMS,
  postgresClusterToml,
  promotedNodeSeenBy,
  RowWriter,
} from "./postgres.ts";
import { POSTGRES_BIN_DIRECTORY } from "../postgresql/bin_directory.ts";
import {
  awaitSoleActiveNode,
  DEADTIME,
  EVENTUAL_TIMEOUT_MS,
  scenario,
  SERVICE_ADDRESS,
} from "./scenario.ts";
import { monitorAddresses } from "../../support/lab/address_monitor.ts";

const INFINITY = 1_000_000;
const AGENTS = 240_000;
/**
 * The time limit for a PostgreSQL failover. It covers deadtime, two clone notifications, and a
 * promotion that the agent polls once a second.
 */
const TAKEOVER = DEADTIME + AGENTS;

scenario(
  "if the PostgreSQL primary crashes, no committed row is lost, and hb rejoin makes the crashed node a standby",
  {
    nodes: 3,
    needs: POSTGRES_REQUIRED_PROGRAMS,
    rootOnly: true,
  },
  async (lab) => {
    await createDatabases(lab);
    await lab.configure(postgresClusterToml(lab));
    lab.nodes.forEach((node) => node.start());
    const primary = await awaitPrimary(lab, lab.nodes, AGENTS);
    const successor = await awaitSyncStandby(primary, AGENTS);
    const writer = new RowWriter(lab);
    await until("rows are written", EVENTUAL_TIMEOUT_MS, () => writer.committed.length > 10);

    // Only WAL that no standby has received needs a rewind.
    const died = await writer.whilePaused(async () => {
      await primary.shell(`sql='psql -h localhost -U postgres -Atc'
        kill -STOP $($sql 'select pid from pg_stat_replication') && $sql checkpoint`);
      return await primary.crash();
    });
    const left = lab.nodes.filter((node) => node !== primary);
    const second = await awaitPrimary(lab, left, TAKEOVER);
    assertEquals(second.name, successor, "the synchronous standby has all committed rows");
    const before = writer.committed.length;
    await until("writes resume", TAKEOVER, () => writer.committed.length > before + 5);
    const took = labNow() - died;
    console.log(`postgres: writes resumed ${Math.round(took)} ms after the primary failed`);

    await primary.powerOn();
    const addressMonitor = monitorAddresses(lab);
    await until("the old primary refuses to run on its old data", AGENTS, async () => {
      const here = await databaseOn(second, primary.name);
      return here?.state === "stopped" && here.busy === null &&
        (here.lockedOut === true || here.failcount === INFINITY);
    }, () => primary.diagnostics());
    const { code, output } = await primary.hb("rejoin", "db");
    assertEquals(code, 0, output);
    assertStringIncludes(output, "rewinding from last common checkpoint");
    const kept = /The discarded WAL, from (\S+), is in (\S+);/.exec(output);
    assert(kept !== null, output);
    const records = `${POSTGRES_BIN_DIRECTORY}/pg_waldump -s ${kept[1]} $(ls -d ${
      kept[2]
    }/* | tail -1)`;
    assertStringIncludes(await primary.shell(`${records} 2>&1 || true`), "CHECKPOINT_SHUTDOWN");
    const row = writer.committed.at(-1);
    const query =
      `psql -h localhost -U postgres -Atc 'select 1 from written where number = ${row}'`;
    await until(
      "the old primary has a new row",
      AGENTS,
      async () => await primary.shell(`${query} || true`) === "1\n",
    );
    await writer.stop();
    assert(writer.committed.length > before);
    assertEquals(await writer.lost(), []);
    assertEquals(await promotedNodeSeenBy(second), second.name);
    await awaitSoleActiveNode(addressMonitor, second.name, EVENTUAL_TIMEOUT_MS);
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
);

scenario("if the primary's processes are killed, the standby takes over, and auto_rejoin follows", {
  nodes: 3,
  needs: POSTGRES_REQUIRED_PROGRAMS,
  rootOnly: true,
}, async (lab) => {
  await createDatabases(lab);
  await lab.configure(
    postgresClusterToml(lab).replace("promotable = true", "$&\nauto_rejoin = true"),
  );
  const addressMonitor = monitorAddresses(lab);
  lab.nodes.forEach((node) => node.start());
  const primary = await awaitPrimary(lab, lab.nodes, AGENTS);
  const successor = await awaitSyncStandby(primary, AGENTS);
  const writer = new RowWriter(lab);
  await until("rows are written", EVENTUAL_TIMEOUT_MS, () => writer.committed.length > 10);

  assert(primary.killAll("postgres") > 1, "there was no database to kill");
  await until("another instance is promoted", TAKEOVER, async () => {
    const now = await promotedNodeSeenBy(primary);
    return now !== null && now !== primary.name;
  }, () => primary.diagnostics());
  assertEquals((await awaitPrimary(lab, lab.nodes, EVENTUAL_TIMEOUT_MS)).name, successor);
  const before = writer.committed.length;
  await until("writes resume", TAKEOVER, () => writer.committed.length > before + 5);
  const query = "psql -h localhost -U postgres -Atc 'select max(number) from written' || true";
  const row = writer.committed.at(-1) ?? Infinity;
  await until(
    "the former primary replicates",
    AGENTS,
    async () => {
      return Number(await primary.shell(query)) >= row;
    },
    () => primary.diagnostics(),
    1000,
  );
  await writer.stop();
  assertEquals(await writer.lost(), []);
  await awaitSoleActiveNode(addressMonitor, successor, EVENTUAL_TIMEOUT_MS);
  assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
});

/** Waits until all of `nodes` report the same one of them as promoted, and returns it. */
async function awaitPrimary(
  lab: DemoLab,
  nodes: readonly LabNode[],
  bound: number,
): Promise<LabNode> {
  const [first] = nodes as [LabNode];
  const name = await until("an instance is promoted", bound, async () => {
    const seen = await Promise.all(nodes.map(promotedNodeSeenBy));
    const alive = nodes.some((node) => node.name === seen[0]);
    return alive && seen.every((each) => each === seen[0]) ? seen[0] as string : null;
  }, () => first.diagnostics());
  return lab.nodes.find((node) => node.name === name) as LabNode;
}

async function databaseOn(seenBy: LabNode, on: string) {
  const units = (await seenBy.status())?.snapshot.units ?? [];
  const db = units.flatMap(({ resources }) => resources).find(({ id }) => (id as string) === "db");
  return db?.on.find(({ node }) => (node as string) === on);
}
