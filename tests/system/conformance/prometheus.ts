/** Scrapes simulated clusters as Prometheus would, and evaluates the shipped rules with promtool. */
import { fileURLToPath } from "node:url";
import { Random } from "../../../src/base/mod.ts";
import { asNodeName, type ClusterConfig, type Millis } from "../../../src/model/mod.ts";
import type { AdminOrAgentRequest, EngineInput } from "../../../src/engine/node/mod.ts";
import { renderMetrics } from "../../../src/views/status/metrics/metrics.ts";
import { SimulatedCluster } from "../../sim/cluster/cluster.ts";
import { statusDocumentOf } from "../../unit/views/status/documents.ts";

export const RULES: string = fileURLToPath(
  new URL("../../../config/prometheus-alerts.yml", import.meta.url),
);

export const HAS_PROMTOOL: boolean = await new Deno.Command("promtool", { args: ["--version"] })
  .output().then(({ success }) => success, () => false);

export const MINUTE: Millis = 60_000;

/** One scrape of a node: the value of each series, such as `hb_node_up{node="n1"}`. */
type Scrape = ReadonlyMap<string, string>;

/** A simulated cluster and the history of its scrapes. */
export class ScrapedCluster {
  readonly cluster: SimulatedCluster;
  /** The scrapes of each node, oldest first. */
  readonly scrapes: ReadonlyMap<string, Scrape[]>;
  #requests = 0;

  /** Starts all nodes, and lets the cluster settle before the first scrape. */
  constructor(config: ClusterConfig, readonly interval: Millis = 15_000) {
    this.cluster = new SimulatedCluster(
      config,
      new Random(1),
      { loss: 0, doubling: 0, slowest: 0 },
      { slowestStart: 3000, slowestStop: 3000, startFails: 0 },
    );
    this.cluster.logging = false;
    this.scrapes = new Map(this.cluster.names.map((name) => [name, []]));
    for (const name of this.cluster.names) this.cluster.start(name);
    this.cluster.run(MINUTE);
  }

  /** Scrapes every node now, and then at each interval. */
  run(duration: Millis): void {
    for (let elapsed = 0; elapsed < duration; elapsed += this.interval) {
      for (const [name, scrapes] of this.scrapes) scrapes.push(this.#scrape(name));
      this.cluster.run(this.interval);
    }
  }

  deliver(node: string, input: EngineInput): void {
    const name = asNodeName(node);
    this.cluster.deliver(name, this.cluster.daemons.get(name)!, input);
  }

  request(request: AdminOrAgentRequest): void {
    this.deliver("n1", { kind: "request", id: ++this.#requests, request, wall: this.cluster.now });
  }

  #scrape(node: string): Scrape {
    const { daemons, now, config } = this.cluster;
    const madeBy = asNodeName(node);
    const snapshot = daemons.get(madeBy)?.node.snapshot(now);
    if (snapshot === undefined) return new Map([["up", "0"]]);
    const text = renderMetrics(
      statusDocumentOf({}, { snapshot, madeBy, deadtime: config.deadtime, events: [] }),
    );
    const samples = [...text.matchAll(/^(hb_.*) (\S+)$/gm)];
    return new Map([["up", "1"], ...samples.map(([, name, value]) => [name!, value!] as const)]);
  }
}

/** A cluster in the scrape configuration. Its instances are named `SITE-NODE`. */
export interface Target {
  readonly site: string;
  readonly scraped: ScrapedCluster;
  /** The target label `cluster`, if the scrape configuration sets it. */
  readonly cluster?: string;
}

/** Alerts in PromQL's notation, reduced to their name, `cluster`, `instance` and subject. */
export interface Expected {
  /** The critical alerts that fire at the last scrape. */
  readonly pages: readonly string[];
  /** The critical alerts that fired at any time. The default is `pages`. */
  readonly everPaged?: readonly string[];
  /** For each pattern of alert names, all matching alerts that fire at the last scrape. */
  readonly alerts?: Readonly<Record<string, readonly string[]>>;
}

/** Runs `promtool test rules` on the scrapes, and throws its report if the alerts differ. */
export async function assertAlerts(targets: readonly Target[], expected: Expected): Promise<void> {
  const { interval, scrapes } = targets[0]!.scraped;
  const end = `${(scrapes.get("n1")!.length - 1) * interval}ms`;
  const test = (alerts: string, firing: readonly string[]) => ({
    expr: `group by (alertname, cluster, instance, resource, node, unit, code) (${alerts})`,
    eval_time: end,
    exp_samples: firing.map((alert) => ({
      labels: alert.replace(/^(\w+)\{/, '{alertname="$1",'),
      value: 1,
    })),
  });
  const critical = 'ALERTS{alertstate="firing",severity="critical"}';
  const file = await Deno.makeTempFile({ suffix: ".yml" });
  try {
    await Deno.writeTextFile(
      file,
      JSON.stringify({
        rule_files: [RULES],
        evaluation_interval: `${interval}ms`,
        tests: [{
          interval: `${interval}ms`,
          input_series: targets.flatMap(seriesOf),
          promql_expr_test: [
            test(critical, expected.pages),
            test(`max_over_time(${critical}[${end}])`, expected.everPaged ?? expected.pages),
            ...Object.entries(expected.alerts ?? {}).map(([name, firing]) =>
              test(`ALERTS{alertstate="firing",alertname=~"${name}"}`, firing)
            ),
          ],
        }],
      }),
    );
    const { success, stdout, stderr } = await new Deno.Command("promtool", {
      args: ["test", "rules", file],
    }).output();
    if (!success) throw new Error(await new Blob([stdout, stderr]).text());
  } finally {
    await Deno.remove(file);
  }
}

/** Prometheus marks a series as stale in the first scrape that lacks it. */
function seriesOf({ site, scraped, cluster }: Target): { series: string; values: string }[] {
  return [...scraped.scrapes].flatMap(([node, scrapes]) =>
    [...new Set(scrapes.flatMap((scrape) => [...scrape.keys()]))].flatMap((series) => {
      const [, name, own] = /^(\w+)(?:\{(.*)\})?$/.exec(series)!;
      const labels = [
        `job="hb",instance="${site}-${node}"`,
        // A target label takes the place of the metric's own.
        ...cluster === undefined
          ? [own]
          : [`cluster="${cluster}"`, own?.replace(/\bcluster=/, "exported_cluster=")],
      ];
      const values = scrapes.map((scrape, index) =>
        scrape.get(series) ?? (scrapes[index - 1]?.has(series) ? "stale" : "_")
      );
      return { series: `${name}{${labels.filter(Boolean).join(",")}}`, values: values.join(" ") };
    })
  );
}
