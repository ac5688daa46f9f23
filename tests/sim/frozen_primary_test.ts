/** Tests the simulator's expectations of a frozen primary. */
import { assertEquals } from "@std/assert";
import { asNodeName, asResourceId } from "../../src/model/mod.ts";
import { IDEAL_HARDWARE } from "./cluster/cluster.ts";
import { parseConfigLines } from "./generate/config.ts";
import { clusterTable, LINK_TOML } from "./generate/shape.ts";
import { executeRun } from "./run/execute.ts";

for (const [nodes, outcome] of [[1, "keeps its role"], [2, "hands over"]] as const) {
  Deno.test(`simulator: a frozen primary with ${nodes - 1} replicas ${outcome}`, () => {
    const [node, resource] = [asNodeName("n1"), asResourceId("db")];
    const { violation, log } = executeRun(
      {
        load: "frozen",
        seed: 1,
        config: parseConfigLines([
          ...clusterTable({ nodes, units: 1, keepalive: 200, deadtime: 1000, failback: false }),
          ...["n1", "n2"].slice(0, nodes).map((name) => `[[node]]\nname = "${name}"`),
          LINK_TOML,
          '[[resource]]\nname = "db"\nagent = "ocf:sim:db"',
          'check = { tcp = "127.0.0.1:5432", interval = "1s" }',
          '[[clone]]\nname = "replicas"\nof = "db"\npromotable = true',
        ]),
        networkConditions: { loss: 0, doubling: 0, slowest: 1 },
        agentProfile: { slowestStart: 1, slowestStop: 1, startFails: 0, scores: [10] },
        hardware: IDEAL_HARDWARE,
        starts: {},
        faults: [{ at: 20_000, fault: { kind: "freezeService", node, resource } }],
      },
      { logging: true },
    );
    assertEquals(violation, null);
    assertEquals(log.some((line) => line.includes("demote db exits")), nodes > 1);
  });
}
