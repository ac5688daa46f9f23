/**
 * The guarantee tables in docs/operate/split-brain.md must match `guaranteesOf`. To regenerate
 * them, run this test file with `deno test -A FILE -- --rewrite`, then `deno fmt`.
 */
import { assertEquals } from "@std/assert";
import {
  FAILURE_SCENARIO_DESCRIPTIONS,
  FAILURE_SCENARIO_KINDS,
  type FailureScenarioKind,
  guaranteesOf,
  summarizeGuarantee,
} from "../../../src/config/mod.ts";
import type { ClusterConfig } from "../../../src/model/mod.ts";
import { clusterConfig } from "../../support/cluster_config.ts";

const IPMI = '[[fence]]\nname = "ipmi"\nagent = "fence_ipmilan"\nrandom_delay = "5s"';
const ETCD = '[arbiter]\nkind = "etcd"\nendpoints = ["http://10.9.0.1:2379"]';

function columnsFor(agent: string): Readonly<Record<string, ClusterConfig>> {
  const resource = { it: [`agent = "${agent}"`] };
  const of = (nodes: number, ...more: readonly string[]): ClusterConfig =>
    clusterConfig({ nodes, alone: ["it"], resource, more, needsProof: true });
  return {
    "two nodes": of(2),
    "two, fencing": of(2, IPMI),
    "two, arbiter": of(2, ETCD),
    "three nodes, or two and a witness": of(3),
    "three, watchdog": of(3, "[watchdog]"),
    "three, fencing": of(3, IPMI),
  };
}

function cell(config: ClusterConfig, fault: FailureScenarioKind): string {
  const found = guaranteesOf(config).find((promise) => promise.fault === fault);
  return found === undefined ? "" : summarizeGuarantee(found);
}

const row = (cells: readonly string[]): string => `| ${cells.join(" | ")} |`;

/** Merges the items that have the same cells, and joins their names. */
const merged = <T>(
  items: readonly (readonly [name: string, item: T])[],
  cellsOf: (item: T) => readonly string[],
): readonly (readonly [name: string, item: T])[] =>
  [...Map.groupBy(items, ([, item]) => cellsOf(item).join()).values()]
    .map((same) => [same.map(([name]) => name).join("; "), same[0]![1]]);

/** For a resource that must run once, and for one that may overlap. */
const tables = ["systemd:mariadb", "systemd:nginx"].map(columnsFor).map((clusters) => {
  const configs = Object.values(clusters);
  // The page describes the arbiter's own outage in its text.
  const faults = FAILURE_SCENARIO_KINDS.filter((fault) => configs.every((one) => cell(one, fault)));
  const columns = merged(Object.entries(clusters), (one) => faults.map((kind) => cell(one, kind)));
  const cellsOf = (fault: FailureScenarioKind) => columns.map(([, one]) => cell(one, fault));
  return [
    row(["Fault", ...columns.map(([name]) => name)]),
    ...merged(faults.map((fault) => [FAILURE_SCENARIO_DESCRIPTIONS[fault], fault]), cellsOf)
      .map(([name, fault]) => row([name, ...cellsOf(fault)])),
  ];
});

/** Normalizes a Markdown table: removes the cell padding and the separator row. */
const plain = (lines: readonly string[]): readonly string[] =>
  lines.filter((line) => !/^\| -/.test(line)).map((line) =>
    line.replaceAll(/ +\|/g, " |").replaceAll(/\| +/g, "| ")
  );

const file = new URL("../../../docs/operate/split-brain.md", import.meta.url);
const TABLE = /^\| Fault[^\n]*\n(\|[^\n]*\n)+/gm;
if (Deno.args.includes("--rewrite")) {
  const texts = tables.map(([head = "", ...rows]) =>
    `${[head, head.replaceAll(/[^|]+/g, " --- "), ...rows].join("\n")}\n`
  );
  Deno.writeTextFileSync(file, Deno.readTextFileSync(file).replace(TABLE, () => texts.shift()!));
}
Deno.test("the guarantee tables in docs/operate/split-brain.md match guaranteesOf", () => {
  const shown = Deno.readTextFileSync(file).match(TABLE) ?? [];
  assertEquals(shown.map((text) => plain(text.trimEnd().split("\n"))), tables.map(plain));
});
