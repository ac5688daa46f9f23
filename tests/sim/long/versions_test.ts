/**
 * Checks that the simulator workload named `versions` really runs two versions of hb in one
 * cluster. `spread_test.ts` runs that workload with more random seeds.
 */
import { assert, assertEquals } from "@std/assert";
import { Random } from "../../../src/base/mod.ts";
import { asNodeName } from "../../../src/model/mod.ts";
import { clusterConfig } from "../../support/cluster_config.ts";
import { CURRENT_RELEASE, IDEAL_HARDWARE, SimulatedCluster } from "../cluster/cluster.ts";
import { NEWER_RELEASE, releaseOf } from "../cluster/versions.ts";

const RELIABLE_NETWORK = { loss: 0, doubling: 0, slowest: 1 };
const AGENT_PROFILE = { slowestStart: 50, slowestStop: 50, startFails: 0 };

Deno.test("the simulator assigns an older or a newer hb version to each daemon run, reproducibly for a given seed", () => {
  const assigned = Array.from(
    { length: 200 },
    (_, at) => releaseOf(7, asNodeName(`n${1 + at % 5}`), 1 + Math.floor(at / 5)),
  );
  const newer = assigned.filter((release) => release === NEWER_RELEASE).length;
  assert(newer > 50 && newer < 150, `${newer}`);
  assertEquals(releaseOf(7, asNodeName("n1"), 1), releaseOf(7, asNodeName("n1"), 1));
});

Deno.test("a mixed-version cluster uses the highest common protocol level and ignores unknown messages", () => {
  const config = clusterConfig({ nodes: 3, groups: ["web: vip nginx prefer n1"] });
  const cluster = new SimulatedCluster(config, new Random(1), RELIABLE_NETWORK, AGENT_PROFILE, {
    ...IDEAL_HARDWARE,
    versions: 3,
  });
  const levels = new Set<number>();
  const seen = { mixed: 0, unknownKind: 0, unknownLevel: 0 };
  for (const name of cluster.names) cluster.start(name);
  for (let round = 0; round < 40; round += 1) {
    cluster.run(4000);
    const views = [...cluster.daemons.values()].map(({ node }) => node.snapshot(cluster.now));
    const releases = cluster.names.map((name) =>
      releaseOf(3, name, cluster.host(name).disk.generation)
    );
    // Every node must use the highest protocol version that all running daemons support.
    const expected = (releases.includes(CURRENT_RELEASE) ? CURRENT_RELEASE : NEWER_RELEASE).highest;
    assertEquals(views.map(({ level }) => level), [expected, expected, expected]);
    levels.add(expected);
    for (const { counters, nodes } of views) {
      seen.unknownKind += counters["junk.unknownKind"] ?? 0;
      seen.unknownLevel += counters["junk.unknownLevel"] ?? 0;
      seen.mixed += Number(new Set(nodes.map(({ hb }) => hb?.version)).size > 1);
      assertEquals(counters["junk.malformed"], undefined);
    }
    const running = cluster.names.flatMap((name) => [...cluster.host(name).running]);
    assertEquals(running.sort(), ["nginx", "vip"]);
    const next = cluster.names[round % 3]!;
    cluster.kill(next);
    cluster.start(next);
  }
  assertEquals([...levels].sort(), [CURRENT_RELEASE.highest, NEWER_RELEASE.highest]);
  assert(Object.values(seen).every((times) => times > 0), JSON.stringify(seen));
});
