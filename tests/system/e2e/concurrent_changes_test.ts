/**
 * Runs `hb set` concurrently on different nodes and checks their files. `PAIRS=100` extends the
 * run.
 */
import { assert, assertEquals, assertNotEquals } from "@std/assert";
import { type LabNode, sleepMillis, until } from "../../../src/cli/demo/lab/mod.ts";
import { ChangeLedger } from "../../support/lab/change_ledger.ts";
import { awaitAllReportActive, EVENTUAL_TIMEOUT_MS, scenario } from "./scenario.ts";

const PAIRS = Number(Deno.env.get("PAIRS") ?? 12);
/**
 * The delays between two concurrent `hb set` commands, in milliseconds. They vary so that the
 * second command arrives during each phase of the first.
 */
const OFFSETS = [0, 0, 10, 30, 60, 100, 200];

const fileOf = (node: LabNode): Promise<string> =>
  Deno.readTextFile(`${node.directory}/cluster.toml`);

scenario(
  `if two nodes run hb set concurrently, every change that succeeded is in each node's cluster.toml (${PAIRS} rounds)`,
  {
    nodes: 3,
    cluster: { deadtime: "10s", initdead: "20s" },
  },
  async (lab) => {
    lab.nodes.forEach((node) => node.start());
    await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
    const ledger = new ChangeLedger();

    for (let pair = 0; pair < PAIRS; pair += 1) {
      const results = await Promise.all([
        ledger.set(lab.node(1 + pair % 3)),
        sleepMillis(OFFSETS[pair % OFFSETS.length] ?? 0)
          .then(() => ledger.set(lab.node(1 + (pair + 1 + pair % 2) % 3))),
      ]);
      const output = results.map((each) => `${each.marker}: ${each.output}`).join("");
      assert(results.some(({ code }) => code === 0), output);
      assertEquals(
        ledger.markers("unknown"),
        [],
        `no definite result in a healthy cluster: ${output}`,
      );
      for (const node of lab.nodes) {
        assertEquals(ledger.mismatch(node.name, await fileOf(node)), null, output);
      }
    }
    console.log(`${ledger.markers("acknowledged").length} of ${2 * PAIRS} changes acknowledged`);

    // Force hb to reject a change by making one node's directory read-only. A conflict between
    // changes would not cause a rejection, because hb retries them.
    const n3 = lab.node(3);
    await n3.shell(
      `mount --bind ${n3.directory} ${n3.directory} && mount -o remount,bind,ro ${n3.directory}`,
    );
    for (const { code, output } of await Promise.all(lab.nodes.map((node) => ledger.set(node)))) {
      assertNotEquals(code, 0, output);
      assertEquals(ledger.markers("unknown"), [], output);
    }
    await n3.shell(`umount --lazy ${n3.directory}`);

    let problem: string | null = null;
    await until(
      "no file has a refused change",
      EVENTUAL_TIMEOUT_MS,
      async () => {
        const stored = await n3.shell(
          `grep -rsao --exclude=hb.log 'change_[0-9]*' ${
            lab.nodes.map(({ directory }) => directory).join(" ")
          } || :`,
        );
        problem = stored.split("\n").map((line) => ledger.refusedIn(line, line)).find(Boolean) ??
          null;
        return problem === null;
      },
      () => `${problem}`,
      200,
    );

    const last = await ledger.set(n3);
    assertEquals(last.code, 0, last.output);
    assertEquals(await ledger.divergence(lab.nodes, fileOf), null);
  },
);
