/** The format of the metrics, and their use by the bundled alert rules and Grafana dashboard. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { createStatusHttpApp, type StatusDocument } from "../../../../src/views/status/mod.ts";
import { ALL_METRICS as full } from "./all_metrics.ts";
import { PROMOTABLE_CLONE_VIEW, THREE_NODE_VIEWS } from "./clones.ts";
import { statusDocumentOf } from "./documents.ts";

async function metrics(document: StatusDocument, query = ""): Promise<string> {
  return await (await createStatusHttpApp(() => document).request(`/metrics${query}`)).text();
}

/** Maps each metric name to its label names. */
function labelsIn(text: string): ReadonlyMap<string, ReadonlySet<string>> {
  const rows = text.split("\n").filter((line) => line !== "" && !line.startsWith("#"));
  return new Map(rows.map((row) => [
    row.match(/^\w+/)![0],
    new Set([...row.matchAll(/(\w+)="/g)].map(([, label = ""]) => label)),
  ]));
}

Deno.test("every metric has its HELP and TYPE, once and before its samples", async () => {
  for (const text of [await metrics(full), await metrics(full, "?names=ha_cluster")]) {
    const blocks = text.trimEnd().split(/^(?=# HELP )/m);
    const names = blocks.map((block) => {
      const [help = "", type = "", ...rows] = block.trimEnd().split("\n");
      const [, name = ""] = /^# HELP (\w+) [A-Z0-9].*\.$/.exec(help) ?? [];
      assertEquals(type, `# TYPE ${name} ${name.endsWith("_total") ? "counter" : "gauge"}`);
      assert(rows.length > 0 && rows.every((row) => /^\w+/.exec(row)?.[0] === name), block);
      return name;
    });
    assertEquals(names.length, new Set(names).size);
    assert(names.every((name) => !/_(ms|millis|minutes)(_|$)/.test(name)));
  }
});

Deno.test("/metrics?names=ha_cluster uses the names and labels of ha_cluster_exporter", async () => {
  const text = await metrics(statusDocumentOf(), "?names=ha_cluster");
  for (
    const line of [
      'ha_cluster_pacemaker_nodes{node="n2",type="member",status="dc"} 1',
      'ha_cluster_pacemaker_resources{node="n1",resource="nginx",role="started",managed="true",' +
      'agent="lsb:nginx",group="web",clone="",status="active"} 1',
      'ha_cluster_corosync_quorum_votes{type="quorum"} 2',
      "ha_cluster_corosync_quorate 1",
    ]
  ) assertStringIncludes(text, `\n${line}\n`);
  assertEquals(/^hb_/m.test(text), false);
});

/** The labels that Prometheus adds when it scrapes. */
const ADDED = ["instance", "job"];

for (const file of ["prometheus-alerts.yml", "grafana.json"]) {
  Deno.test(`config/${file} uses only metrics and labels that /metrics provides`, async () => {
    const clones = statusDocumentOf({ nodes: THREE_NODE_VIEWS, units: [PROMOTABLE_CLONE_VIEW] });
    const known = labelsIn(await metrics(clones) + await metrics(full));
    const text = await Deno.readTextFile(new URL(`../../../../config/${file}`, import.meta.url));
    const expressions = file.endsWith(".json")
      ? [...text.matchAll(/"expr": ("(?:[^"\\]|\\.)*")/g)].map(([, found]) => JSON.parse(found!))
      : [...text.matchAll(/^( +)expr: (.+(?:\n\1 .*)*)/gm)].map(([, , found]) => found!);
    // A recorded series has the labels of hb_info, at most.
    const withoutRecorded = (expression: string) => expression.replace(/\w+:\w+:\w+/g, "hb_info");
    assert(expressions.length >= 10);
    for (const expression of expressions.map(withoutRecorded)) {
      const names: readonly string[] = expression.match(/\b(hb_\w+|up)\b/g) ?? [];
      const labels = new Set([...ADDED, ...names.flatMap((name) => [...known.get(name) ?? []])]);
      assertEquals(
        [expression, names.filter((name) => name !== "up" && !known.has(name))],
        [expression, []],
      );
      const asked = [...expression.matchAll(/\b(?:by|on) \(([^)]*)\)/g)]
        .flatMap(([, list = ""]) => list.split(", "));
      const chosen = [...expression.matchAll(/(\w+)(?:=|=~|!~)"/g)].map(([, label = ""]) => label);
      assertEquals(
        [expression, [...asked, ...chosen].filter((label) => !labels.has(label))],
        [expression, []],
      );
    }
  });
}
