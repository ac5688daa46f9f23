/** The example files in config/ must be valid and place their resources as intended. */
import { assert, assertEquals } from "@std/assert";
import {
  formatConfigAsToml,
  formatConfigProblem,
  guaranteesOf,
  parseConfig,
} from "../../../src/config/mod.ts";
import { main } from "../../../src/cli/mod.ts";
import type { ClusterConfig } from "../../../src/model/mod.ts";
import { fakeIo } from "../cli/fake_io.ts";

const folder = new URL("../../../config/", import.meta.url);
const examples = [...Deno.readDirSync(folder)].map(({ name }) => name).filter((name) =>
  name.endsWith(".toml")
);

const WEB = ["vip node1, nginx node1", "vip node2, nginx node2"] as const;

/**
 * The expected placement of each example, before and after node1 fails. Witnesses and stopped
 * resources are omitted.
 */
const RUNS: Readonly<Record<string, readonly [string, string]>> = {
  "address.toml": ["vip node1", "vip node2"],
  "arbiter.toml": WEB,
  "cluster.toml": WEB,
  "constraints.toml": [
    "web-shop node1, db-files node1, db-address node1, postgresql node1, web-admin node2, " +
    "backup node3, connected, Started [node1 node2 node3]",
    "web-shop node2, db-files node3, db-address node3, postgresql node3, web-admin node3, " +
    "backup node2, connected, Started [node2 node3]",
  ],
  "fencing.toml": WEB,
  "floating-ip.toml": [
    "vip node1, nginx node1, floating-ip node1",
    "vip node2, nginx node2, floating-ip node2",
  ],
  "haproxy.toml": [
    "vip1 node1, vip2 node2, balancers, Started [node1 node2]",
    "vip1 node2, vip2 node2, balancers, Started [node2]",
  ],
  "heartbeat.toml": WEB,
  "load-balancer.toml": ["nginx node1", "nginx node2"],
  "mariadb-drbd.toml": [
    "files node1, mariadb node1, vip node1, disk, Promoted [node1], Unpromoted [node2]",
    "files node2, mariadb node2, vip node2, disk, Promoted [node2]",
  ],
  "minimal.toml": [
    "vip node1, nginx-clone, Started [node1 node2]",
    "vip node2, nginx-clone, Started [node2]",
  ],
  "nfs.toml": [
    "files node1, server node1, export node1, vip node1",
    "files node2, server node2, export node2, vip node2",
  ],
  "nginx-on-both.toml": [
    "vip node1, web, Started [node1 node2]",
    "vip node2, web, Started [node2]",
  ],
  "postgresql.toml": [
    "db-address node1, db-cluster, Promoted [node1], Unpromoted [node2 node3]",
    "db-address node2, db-cluster, Promoted [node2], Unpromoted [node3]",
  ],
  "redis.toml": [
    "redis-address node1, redis-cluster, Promoted [node1], Unpromoted [node2]",
    "redis-address node2, redis-cluster, Promoted [node2]",
  ],
  "routed.toml": [
    "vip node1, nginx node1, bgp-clone, Started [node1 node2]",
    "vip node2, nginx node2, bgp-clone, Started [node2]",
  ],
  "shared-disk.toml": [
    "files node1, vip node1, nginx node1",
    "files node2, vip node2, nginx node2",
  ],
  "sbd.toml": WEB,
  "three-nodes.toml": [
    "web-address node1, nginx node1, database-files node2, database-address node2, postgresql node2",
    "web-address node3, nginx node3, database-files node2, database-address node2, postgresql node2",
  ],
  "witness.toml": WEB,
};

/** Matches the split-brain warning, which every example with two nodes and no fencing produces. */
const TWO_NODE_WARNING = /Two nodes without fencing/;
/** Examples that have only one link, because redundancy is not their topic. */
const SINGLE_LINK_EXAMPLES = ["minimal.toml", "heartbeat.toml"];

for (const name of examples) {
  const text = Deno.readTextFileSync(new URL(name, folder));

  Deno.test(`config/${name} is valid and has no avoidable warning`, () => {
    const { config, problems } = parseConfig(text, name);
    const found = problems.map(formatConfigProblem).filter((line) =>
      !TWO_NODE_WARNING.test(line) &&
      !(SINGLE_LINK_EXAMPLES.includes(name) && /No redundant link/.test(line))
    );
    assertEquals(found, []);
    assert(config !== null);
    assertEquals(parseConfig(formatConfigAsToml(config), "").config, config);
  });

  Deno.test(`hb simulate places the resources of config/${name} on the nodes listed in the test, before and after node1 fails`, async () => {
    assertEquals([
      await simulatePlacement(text),
      await simulatePlacement(text, "--node-down", "node1"),
    ], RUNS[name]);
  });
}

/**
 * Returns the placement that `hb simulate` predicts, such as `vip node1, web, Started [node1
 * node2]`.
 */
async function simulatePlacement(text: string, ...supposed: readonly string[]): Promise<string> {
  const io = fakeIo({ files: { "/cluster.toml": withAgentAttributes(text) } });
  const status = await main(["simulate", "/cluster.toml", ...supposed], io);
  assertEquals([status, io.complaints], [0, []]);
  const [, after = ""] = io.printed.join("\n").split("Full List of Resources:").slice(-2);
  const found = after.matchAll(
    /\* ([\w-]+)\s+\(.*Started (\w+)|Clone Set: ([\w-]+)|(Promoted|Unpromoted|Started): \[ (.*) \]/g,
  );
  return [...found].map(([, name, node, clone, role, nodes]) =>
    name === undefined ? clone ?? `${role} [${nodes}]` : `${name} ${node}`
  ).join(", ");
}

/**
 * Returns the cluster.toml with the node attributes that agents would set at run time, such as
 * promotion scores and ping connectivity.
 */
const withAgentAttributes = (text: string): string =>
  /promotable = true/.test(text)
    ? text.replaceAll(/^name = "node(\d)".*$/gm, (line, number) => {
      const score = 100 - Number(number);
      const scores = ["drbd", "postgresql", "redis"].map((id) => `master-${id} = ${score}`);
      return `${line}\nattributes = { ${scores.join(", ")} }`;
    })
    : /not_defined bgp/.test(text)
    ? text.replaceAll(/^name = "node\d".*$/gm, "$&\nattributes = { bgp = 1 }")
    : text.replaceAll("attributes = {", "attributes = { pingd = 100,");

for (const name of ["fencing.toml", "witness.toml", "arbiter.toml"]) {
  Deno.test(`config/${name} has no warning, and guarantees exactly one active node during a network partition`, () => {
    const text = Deno.readTextFileSync(new URL(name, folder));
    const { config, problems } = parseConfig(text, name);
    assertEquals(problems.map(formatConfigProblem), []);
    const cut = guaranteesOf(config as ClusterConfig).find(({ fault }) => fault === "cut");
    assertEquals([cut?.atMostOne, cut?.atLeastOne], [true, true]);
  });
}

Deno.test("tests/README.md lists every example", () => {
  const page = Deno.readTextFileSync(new URL("../tests/README.md", folder));
  const listed = [...page.matchAll(/^\| `([\w-]+\.toml)`/gm)].map(([, name]) => name);
  assertEquals(listed.toSorted(), examples.toSorted());
});

Deno.test("config/README.md lists every example", () => {
  const page = Deno.readTextFileSync(new URL("README.md", folder));
  const listed = [...page.matchAll(/[`[]([\w-]+\.toml)/g)].map(([, name]) => name);
  assertEquals(listed.toSorted(), examples.toSorted());
});

Deno.test("minimal.toml has at most 26 lines of settings", () => {
  const lines = Deno.readTextFileSync(new URL("minimal.toml", folder)).split("\n");
  assert(lines.filter((line) => /^[^#]/.test(line)).length <= 26);
});

const SHOWN = [
  [
    "cluster.toml",
    "warntime|initdead|udpport|auto_failback|keys|no_quorum|port|stickiness|monitor",
  ],
  [
    "constraints.toml",
    "symmetric_cluster|stop_all_resources|maintenance_mode|enable_startup_probes|" +
    "start_failure_is_fatal|retry_failed|batch_limit|node_action_limit",
  ],
  [
    "fencing.toml",
    "wait_for_all|enabled|action|startup|priority_delay|panic|random_delay|level|timeout|retries|" +
    "verify|monitor|from",
  ],
  ["witness.toml", "no_quorum|votes|device|require_quorum"],
  ["arbiter.toml", "key|ttl|timeout|interval|deadping"],
  ["heartbeat.toml", "udpport|authkeys|legacy_failback|lines"],
] as const;

for (const [name, keys] of SHOWN) {
  Deno.test(`the commented-out default values in config/${name} match hb's actual defaults`, () => {
    const text = Deno.readTextFileSync(new URL(name, folder));
    const shown = text.replaceAll(new RegExp(`^# (${keys}) =`, "gm"), "$1 =");
    assert(shown !== text);
    assertEquals(parseConfig(shown, "").config, parseConfig(text, "").config);
  });
}
