/**
 * Runs notify scripts as real processes, triggered by changes in the node's status snapshot. The
 * expected sequences of calls are those of keepalived 2.2.7.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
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

type Step = readonly [
  ResourceState,
  Readonly<Record<string, string>>,
  ClusterStatusSnapshot["phase"]?,
];

class Fixture {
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

const UP = { up: "1" };

Deno.test("notify scripts receive the same state names and effective priority as under keepalived", async () => {
  const fixture = new Fixture();
  fixture.start();
  await fixture.play(
    ["unknown", {}],
    ["stopped", {}],
    ["started", UP],
    ["stopped", { up: "0" }],
    ["started", { ...UP, fast: "1" }],
    ["stopped", {}, "leaving"],
  );
  await fixture.logged(6);
  assertEquals(
    await fixture.finish(),
    "BACKUP 120, MASTER 120, FAULT 120, BACKUP 140, MASTER 140, STOP 140",
  );
});

Deno.test("notify scripts receive BACKUP before MASTER even if the resource starts immediately", async () => {
  const fixture = new Fixture();
  fixture.start();
  fixture.report("start");
  await fixture.play(["started", UP]);
  await fixture.logged(2);
  assertEquals(await fixture.finish(), "BACKUP 120, MASTER 120, STOP 120");
});

Deno.test("after a daemon restart, hb does not run a notify script again if the resource's state is unchanged", async () => {
  const fixture = new Fixture();
  fixture.start();
  await fixture.play(["started", UP]);
  await fixture.logged(1);
  fixture.start();
  await fixture.play(["unknown", {}], ["started", UP]);
  assertEquals(await fixture.finish(), "MASTER 120, STOP 120");
});

Deno.test("a notify script that hangs or fails is logged, and the next one runs", async () => {
  const fixture = new Fixture();
  fixture.start(
    [
      'command = ["sleep", "600"]\ntimeout = "1s"',
      'command = ["sh", "-c", "echo broken; exit 3"]',
      'command = ["true"]\nuser = "no-such-user"',
      'command = ["false"]\nnodes = ["n2"]',
    ].map((keys) => `[[notify]]\nresource = "web"\non = ["MASTER"]\n${keys}\n`).join(""),
  );
  await fixture.play(["started", UP]);
  await fixture.logged(4);
  assertEquals(await fixture.finish(), "MASTER 120, STOP 120");
  ["killed after 1 s", "exit status 3; broken", "no-such-user", "completed"]
    .forEach((text, index) => assertStringIncludes(fixture.log[index] ?? "", text));
});

Deno.test("if hb shuts down in maintenance mode and leaves a resource running, notify scripts do not receive STOP", async () => {
  for (const maintenance of ["node", "resource"] as const) {
    const fixture = new Fixture();
    fixture.start();
    await fixture.play(["started", UP]);
    await fixture.logged(1);
    fixture.maintenance = maintenance;
    await fixture.play(["started", UP, "leaving"]);
    assertEquals(await fixture.finish(), "MASTER 120");
  }
});

Deno.test("the winner of a split brain runs only the scripts that ask for it, and only once", async () => {
  const fixture = new Fixture();
  fixture.start(`[[notify]]
resource = "web"
on = ["MASTER_RX_LOWER_PRI"]
command = ["sh", "-c", "echo won >>${fixture.directory}/calls"]`);
  await fixture.play(["started", UP]);
  fixture.report("announce");
  fixture.report("announce");
  await fixture.play(["started", UP], ["started", UP]);
  fixture.report("announce");
  await fixture.play(["stopped", UP]);
  await fixture.logged(3);
  assertEquals(await fixture.finish(), "MASTER 120, won, BACKUP 120, STOP 120");
});

Deno.test("with if_insecure, root runs no script that another user can modify", async () => {
  const fixture = new Fixture();
  const scripts = [0o755, 0o757].map((mode) => {
    const path = `${fixture.directory}/${mode.toString(8)}`;
    Deno.writeTextFileSync(path, `#!/bin/sh\necho \${0##*/} >>${fixture.directory}/calls`);
    Deno.chmodSync(path, mode);
    return `[[notify]]\nresource = "web"\non = ["BACKUP"]\ncommand = ["${path}"]
user = "root"\nif_insecure = "skip"\n`;
  });
  fixture.start(scripts.join(""));
  await fixture.play(["stopped", { up: "1" }]);
  await fixture.logged(3);
  assertStringIncludes(fixture.log[1]!, "Insecure script");
  assertEquals((await fixture.finish()).match(/75\d/g)?.join(), "755");
});
