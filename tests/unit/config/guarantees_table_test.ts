/**
 * The guarantee table in docs/operate/split-brain.md must match `guaranteesOf`. To regenerate it,
 * run this test file with `deno test -A FILE -- --rewrite`, then `deno fmt`.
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

const of = (nodes: number, ...more: readonly string[]): ClusterConfig =>
  clusterConfig({ nodes, alone: ["vip"], more });

const COLUMNS: Readonly<Record<string, ClusterConfig>> = {
  "two nodes": of(2),
  "two, fencing": of(2, IPMI),
  "two, arbiter": of(2, ETCD),
  "three nodes, or two and a witness": of(3),
  "three, watchdog": of(3, "[watchdog]"),
  "three, fencing": of(3, IPMI),
};

function cell(config: ClusterConfig, fault: FailureScenarioKind): string {
  const found = guaranteesOf(config).find((promise) => promise.fault === fault);
  return found === undefined ? "" : summarizeGuarantee(found);
}

const row = (cells: readonly string[]): string => `| ${cells.join(" | ")} |`;

const table = [
  row(["Fault", ...Object.keys(COLUMNS)]),
  ...FAILURE_SCENARIO_KINDS.map((fault) =>
    row([
      FAILURE_SCENARIO_DESCRIPTIONS[fault],
      ...Object.values(COLUMNS).map((config) => cell(config, fault)),
    ])
  ),
];

/** Normalizes a Markdown table: removes the cell padding and the separator row. */
const plain = (lines: readonly string[]): readonly string[] =>
  lines.filter((line) => !/^\| -/.test(line)).map((line) =>
    line.replaceAll(/ +\|/g, " |").replaceAll(/\| +/g, "| ")
  );

const file = new URL("../../../docs/operate/split-brain.md", import.meta.url);
const shown = () => /^\| Fault[^\n]*\n(\|[^\n]*\n)+/m.exec(Deno.readTextFileSync(file));
if (Deno.args.includes("--rewrite")) {
  const [head = "", ...rows] = table;
  const columns = Object.keys(COLUMNS).map(() => "---");
  const written = `${[head, row(["---", ...columns]), ...rows].join("\n")}\n`;
  const text = Deno.readTextFileSync(file);
  Deno.writeTextFileSync(file, text.replace(shown()?.[0] ?? "\0", written));
}
Deno.test("the guarantee table in docs/operate/split-brain.md matches guaranteesOf", () => {
  assertEquals(plain((shown()?.[0] ?? "").trimEnd().split("\n")), plain(table));
});
