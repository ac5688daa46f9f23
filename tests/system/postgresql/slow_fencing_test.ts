/**
 * Tests both sides of the replication timeouts in the PostgreSQL guide. The agent lets a primary
 * commit alone as soon as its WAL sender has ended, so that must happen, but not before fencing.
 */
import { assert, assertEquals } from "@std/assert";
import type { LabNode } from "../../../src/cli/demo/lab/mod.ts";
import { eventually, warns } from "../databases/pair.ts";
import { POSTGRES_REQUIRED_PROGRAMS } from "../e2e/postgres.ts";
import { scenario } from "../e2e/scenario.ts";
import { PostgresPair } from "./pair.ts";

const FENCING_SECONDS = 60;

const incoming = (rule: string): string =>
  `chain in { type filter hook input priority 0; iifname eth0 ${rule}; }\n`;
const DROP_OUTGOING = "chain out { type filter hook output priority 0; oifname eth0 drop; }\n";

/** The standby's packet filters. The client still reaches the primary. */
const PARTITIONS: Readonly<Record<string, string>> = {
  "full": incoming("drop") + DROP_OUTGOING,
  "one-way": incoming("drop"),
};

const filter = (node: LabNode, chains: string): Promise<string> =>
  node.shell(`nft 'table ip fault { ${chains} }'`);

const removeFilter = (node: LabNode): Promise<string> => node.shell("nft delete table ip fault");

function onPair(
  name: string,
  play: (primary: LabNode, standby: LabNode, pair: PostgresPair) => Promise<void>,
): void {
  const needs = { ...POSTGRES_REQUIRED_PROGRAMS, nft: "nftables" };
  scenario(name, { needs, rootOnly: true }, async (lab) => {
    const pair = await PostgresPair.start(lab, "automatic");
    try {
      const nodes = await pair.ready();
      pair.writer.takeLongestGap();
      await play(...nodes, pair);
      console.log(`commits waited ${Math.round(pair.writer.takeLongestGap() / 1000)} s`);
      assertEquals(await pair.writer.lost(), []);
    } finally {
      await pair.writer.stop();
    }
  });
}

for (const [kind, chains] of Object.entries(PARTITIONS)) {
  onPair(`slow fencing in a ${kind} partition loses no commit`, async (primary, standby, pair) => {
    const { command } = pair.power;
    await primary.shell(`mount --bind /bin/false ${command}`);
    await standby.shell(`set -e
      sed '1a sleep ${FENCING_SECONDS};' ${command} | install /dev/stdin ${command}.slow
      mount --bind ${command}.slow ${command}`);
    pair.withoutPower.add(primary);
    await filter(standby, chains);
    await eventually("the primary is fenced", () => primary.isOff);
    await removeFilter(standby);
    assertEquals((await pair.serving())[0].name, standby.name);
  });
}

onPair("commits resume if only replication fails", async (primary, standby, pair) => {
  await filter(standby, incoming(`tcp sport ${pair.port} drop`));
  await eventually("the status warns", () => warns(primary, "Replication broken"));
  assertEquals((await pair.serving())[0].name, primary.name);
  assert(await warns(primary, "Failover not possible"));
  await removeFilter(standby);
  await pair.ready();
  assertEquals(pair.power.calls.filter(({ action }) => action === "reboot"), []);
});
