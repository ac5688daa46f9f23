/** A simulated cluster with the status and the page that one of its nodes would show. */
import { assertMatch } from "@std/assert";
import { guaranteesOf } from "../../../../src/config/mod.ts";
import { isNodeUp } from "../../../../src/engine/node/mod.ts";
import type { NodeName } from "../../../../src/model/mod.ts";
import type { EventWithRecordingNode } from "../../../../src/views/status/events/timeline.ts";
import {
  type ActiveNodeHistory,
  extendActiveNodeHistory,
  renderStatusPageUpdate,
  type StatusDocument,
  summarizeLatestIncident,
} from "../../../../src/views/status/mod.ts";
import type { ClusterShape } from "../../../support/cluster_config.ts";
import { engineOf, hb } from "../../cli/simulated_cluster.ts";
import { statusDocumentOf } from "../../views/status/documents.ts";
import type { RecordedStep } from "./rig.ts";
import { ServiceRig } from "./service_rig.ts";

export const web = (
  nodes: number = 2,
  isStateless: boolean = true,
  groups: readonly string[] = ["web: vip nginx prefer n1"],
): ClusterShape => ({
  nodes,
  groups,
  resource: {
    nginx: [
      'agent = "ocf:heartbeat:nginx"',
      `stateless = ${isStateless}`,
      'monitor = "1s"',
      ...isStateless ? ['check = { http = "http://127.0.0.1/", interval = "1s" }'] : [],
    ],
  },
});

export class PageRig extends ServiceRig {
  /** Each banner's state that the page has shown. */
  readonly states: Set<string> = new Set();
  activity: ActiveNodeHistory = [];
  readonly #history: EventWithRecordingNode[] = [];
  #news = 0;

  constructor(readonly viewer: NodeName, shape: ClusterShape = web()) {
    super(shape);
    this.boot().during(2000);
    this.states.clear();
  }

  protected override noteStep(step: RecordedStep): void {
    super.noteStep(step);
    const events = step.effects.flatMap((one) => one.kind === "report" ? one.event : []);
    this.#history.push(...events.map((event) => ({ wall: step.now, node: step.name, event })));
    if (step.name !== this.viewer || !this.daemons.has(step.name)) return;
    const engine = engineOf(this, this.viewer);
    if (engine.news === this.#news && events.length === 0) return;
    this.#news = engine.news;
    const snapshot = engine.snapshot(this.now);
    this.activity = extendActiveNodeHistory(this.activity, snapshot, this.now, 1e9);
    this.states.add(renderStatusPageUpdate(statusDocumentOf(snapshot, this.#fields), null).state);
  }

  get #fields(): Partial<StatusDocument> {
    const { activity, now: madeAt, viewer: madeBy, config: { deadtime } } = this;
    const events = this.#history.filter(({ node }) => node === madeBy);
    return { madeAt, madeBy, activity, deadtime, events };
  }

  get document(): StatusDocument {
    return { ...this.status(this.viewer), ...this.#fields, promises: guaranteesOf(this.config) };
  }

  /** The text of the page's parts. Its incident has the events of the reachable nodes. */
  get page(): Readonly<Record<"title" | "all" | "banner" | "warnings" | "incident", string>> {
    const { document } = this;
    const missing = document.snapshot.nodes.filter((node) => !isNodeUp(node))
      .map(({ name }) => ({ node: name, problem: "" }));
    const events = this.#history.filter(({ node }) => missing.every((one) => one.node !== node));
    const timeline = { self: this.viewer, events, sources: [], missing };
    const { title, main } = renderStatusPageUpdate(
      document,
      summarizeLatestIncident(timeline as never),
    );
    const textOf = (pattern: RegExp): string =>
      pattern.exec(main)?.[0].replaceAll(/<.*?>/g, " ").replaceAll(/ +/g, " ") ?? "";
    return {
      title,
      all: textOf(/.*/s),
      banner: textOf(/<header.*?<\/header>/),
      warnings: textOf(/<section id="warnings".*?<\/section>/),
      incident: textOf(/<section id="incident".*?<\/section>/),
    };
  }

  async hb(line: string): Promise<void> {
    assertMatch(await hb(this, this.viewer, line), /^\[0\]/);
    this.during(3000);
  }
}
