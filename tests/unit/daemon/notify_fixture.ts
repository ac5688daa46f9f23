/** A notifier whose status snapshots a test supplies. */
import { assert } from "@std/assert";
import { parseConfig } from "../../../src/config/mod.ts";
import { NotifyScriptDispatcher } from "../../../src/daemon/notify/notifier.ts";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import { asResourceId, type ResourceState } from "../../../src/model/mod.ts";
import type { ClusterStatusSnapshot } from "../../../src/engine/node/mod.ts";
import {
  localNodeView,
  n1,
  reportOnNode,
  resourceViewOf,
  snapshotOf,
  unitViewOf,
} from "../views/status/documents.ts";

const CLUSTER = `cluster = { name = "c" }
node = [{ name = "n1" }, { name = "n2" }]
link = [{ kind = "bcast", interface = "eth0" }]
resource = [{ name = "web", agent = "lsb:web" }]
location = [
  { resource = "web", rule = "up ne 1", score = "-INFINITY" },
  { resource = "web", rule = "fast eq 1", score = 200 },
  { resource = "web", rule = "defined #uname", score = 5000 },
]
`;

export type Step = readonly [
  ResourceState,
  Readonly<Record<string, string>>,
  ClusterStatusSnapshot["phase"]?,
];

export class Fixture {
  readonly directory = Deno.makeTempDirSync();
  readonly log: string[] = [];
  maintenance: "node" | "resource" | null = null;
  #snapshot = snapshotOf();
  #reads = 0;
  #notifier: NotifyScriptDispatcher | undefined;

  /**
   * Starts a new notifier, as a restarted daemon would. Any previous notifier is dropped without
   * running its STOP scripts.
   */
  start(tables = ""): void {
    const { config, problems } = parseConfig(
      `${CLUSTER}${tables}
[[notify]]
resource = "web"
command = ["sh", "-c", 'echo "$*" >>"$0"', "${this.directory}/calls"]
append_state = true
priority = { n1 = 120 }`,
      "",
    );
    assert(config !== null, JSON.stringify(problems));
    this.#notifier?.configure({ ...config, notifyScripts: [] });
    this.#notifier = new NotifyScriptDispatcher(n1, `${this.directory}/states`, () => {
      this.#reads += 1;
      return this.#snapshot;
    }, (_, text) => this.log.push(text));
    this.#notifier.configure(config);
  }

  async play(...steps: readonly Step[]): Promise<void> {
    for (const [state, transient, phase = "joined"] of steps) {
      this.#snapshot = snapshotOf({
        phase,
        nodes: [
          localNodeView({
            maintenance: this.maintenance === "node",
            attributes: { transient, permanent: {}, utilization: {} },
          }),
        ],
        units: [
          unitViewOf([{
            ...resourceViewOf("web", "lsb:web", [reportOnNode(n1, state)]),
            managed: this.maintenance !== "resource",
          }]),
        ],
      });
      const reads = this.#reads;
      this.#notifier?.refresh();
      await until("the notifier reads the snapshot", 30_000, () => this.#reads > reads);
    }
  }

  report(action: "start" | "announce"): void {
    const result = { good: true, meaning: "ok", reason: "", took: 1 };
    this.#notifier?.onEvent({
      kind: "operation",
      resource: asResourceId("web"),
      action,
      ...result,
    });
  }

  async logged(count: number): Promise<void> {
    await until(`${count} scripts finish`, 30_000, () => this.log.length >= count);
  }

  async finish(): Promise<string> {
    await this.#notifier?.close();
    const calls = Deno.readTextFileSync(`${this.directory}/calls`);
    Deno.removeSync(this.directory, { recursive: true });
    return calls.trim().replaceAll("\n", ", ");
  }
}
