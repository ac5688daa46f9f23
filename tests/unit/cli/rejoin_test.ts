import { assertEquals, assertMatch } from "@std/assert";
import { ok } from "../../../src/base/mod.ts";
import { main } from "../../../src/cli/mod.ts";
import type { ResourceStatusOnNode } from "../../../src/engine/node/mod.ts";
import type { StatusDocument } from "../../../src/views/status/mod.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";
import { copy } from "../../support/data_copies.ts";
import { PROMOTABLE_CLONE_VIEW } from "../views/status/clones.ts";
import {
  localNodeView,
  n1,
  n2,
  peerView,
  reportOnNode,
  resourceViewOf,
  statusDocumentOf,
} from "../views/status/documents.ts";
import { fakeIo } from "./fake_io.ts";
import { fakeShell } from "./fake_shell.ts";

const config = (mode: string): string => `[cluster]
name = "shop"
${TWO_NODES}[[resource]]
name = "db"
agent = "ocf:heartbeat:pgsql"
params = { rep_mode = "${mode}", master_ip = "10.0.0.5" }
[[clone]]
name = "dbs"
of = "db"
promotable = true
`;

const STOPPED = reportOnNode(n1, "stopped");
const PRIMARY = reportOnNode(n2, "started", { promoted: true });

const status = (
  changes: Partial<StatusDocument["snapshot"]> = {},
  on: ResourceStatusOnNode[] = [STOPPED, PRIMARY],
): StatusDocument =>
  statusDocumentOf({
    units: [{
      ...PROMOTABLE_CLONE_VIEW,
      resources: [resourceViewOf("db", "ocf:heartbeat:pgsql", on)],
    }],
    ...changes,
  });

const marked = (transient = {}, permanent = {}) => ({
  nodes: [localNodeView({ attributes: { transient, permanent, utilization: {} } }), peerView()],
});

const REPLICATING = status(marked({ "db-status": "HS:sync" }), [
  reportOnNode(n1, "started"),
  PRIMARY,
]);
const NO_PRIMARY = status({}, [STOPPED, reportOnNode(n2, "started")]);
const DIVERGED = status({
  outdatedReplicas: [{
    unit: PROMOTABLE_CLONE_VIEW.name,
    node: n1,
    cause: "diverged",
    primary: n2,
    since: null,
  }],
});

/** Runs the command on n1. `steps` lists its requests and the tool that it ran, in order. */
async function rejoin(
  documents: [StatusDocument, ...StatusDocument[]],
  { flag = "--timeout=2s", mode = "sync", toolStatus = 0 } = {},
) {
  const steps: string[] = [];
  const scripts: string[] = [];
  const noteRequests = () => steps.push(...io.requests.splice(0).map(({ kind }) => kind));
  const run = (_: string, input: unknown) => {
    const tool = /bin\/(pg_rewind|pg_basebackup)/.exec(String(input))?.[1];
    noteRequests();
    scripts.push(String(input));
    if (tool) steps.push(tool);
    return Promise.resolve({ status: tool ? toolStatus : 0, stdout: "t", stderr: "disk full" });
  };
  const io = fakeIo({
    documents: [documents[0], ...documents],
    activeConfig: config(mode),
    changes: { openRootShell: () => Promise.resolve(ok({ ...fakeShell("1", {}), run })) },
  });
  const code = await main(["rejoin", "db", flag], io);
  noteRequests();
  return { result: [code, ...steps], script: scripts.join(), errors: io.complaints.join("\n") };
}

Deno.test("hb rejoin changes the data only under a ban, and nothing on a standby", async () => {
  const { result } = await rejoin([status(), status(), REPLICATING]);
  assertEquals(result, [0, "ban", "pg_rewind", "cleanup", "clear"]);
  assertEquals((await rejoin([REPLICATING])).result, [0]);
});

Deno.test("hb rejoin discards commits only with a proof for this primary, or with consent", async () => {
  const verified = (node: typeof n1) =>
    status({ verifiedReplicas: [{ unit: PROMOTABLE_CLONE_VIEW.name, node }] });
  for (
    const [document, flag, mayDiscard] of [
      [status(), undefined, false],
      [verified(n1), undefined, false],
      [verified(n2), undefined, true],
      [status(), "--discard-commits", true],
    ] as const
  ) {
    const { script } = await rejoin([document, document, REPLICATING], { flag });
    assertEquals(/may_discard_commits=(\w+)/.exec(script)?.[1], `${mayDiscard}`);
  }
});

Deno.test("hb rejoin skips the rewind only if the primary has all WAL of the stopped server", async () => {
  for (
    const [own, checkpoint, skips] of [
      ["a50", "1 0/9", true],
      ["a51", "1 0/9", false],
      ["a50", undefined, false],
    ] as const
  ) {
    const nodes = [
      localNodeView({ databases: { db: { copy: copy(own), checkpoint } } }),
      peerView({ databases: { db: { copy: copy("a50 b90") } } }),
    ];
    const { script } = await rejoin([status({ nodes }), status({ nodes }), REPLICATING]);
    assertEquals(script.includes("No rewind is required"), skips);
  }
});

Deno.test("hb rejoin refuses on the wrong node", async () => {
  const promoted = status({}, [{ ...PRIMARY, node: n1 }]);
  const cases = [
    [promoted, /n1 is the primary/, { flag: "--discard-commits" }],
    [NO_PRIMARY, /no primary is running/, { flag: "--base-backup" }],
    [status({}, [STOPPED, { ...PRIMARY, state: "failed" }]), /no primary is running/, {}],
    [status({ nodes: [localNodeView(), peerView({ maintenance: true })] }), /maintenance/, {}],
    [DIVERGED, /an outdated replica was promoted/, {}],
    [status(marked({}, { "db-data-status": "LATEST" })), /is LATEST/, {}],
    [status(), /asynchronous/, { mode: "async" }],
  ] as const;
  for (const [document, reason, options] of cases) {
    const { result, errors } = await rejoin([document], options);
    assertMatch(errors, reason);
    assertEquals(result, [1]);
  }
});

Deno.test("a node with newer data rejoins if that data is kept or explicitly discarded", async () => {
  for (
    const [flag, tool] of [["--base-backup", "pg_basebackup"], ["--discard-commits", "pg_rewind"]]
  ) {
    const { result } = await rejoin([DIVERGED, DIVERGED, REPLICATING], { flag });
    assertEquals(result, [0, "ban", tool, "cleanup", "clear"]);
  }
});

Deno.test("hb rejoin does not rewind during a retry, or after the primary has gone", async () => {
  for (const next of [status({}, [{ ...STOPPED, busy: "start" }, PRIMARY]), NO_PRIMARY]) {
    assertEquals((await rejoin([status(), next])).result, [1, "ban"]);
  }
});

Deno.test("hb rejoin reports a failed rewind, and a standby that does not replicate", async () => {
  const { result, errors } = await rejoin([status()], { toolStatus: 1 });
  assertEquals(result, [1, "ban", "pg_rewind"]);
  assertMatch(errors, /disk full\n.*hb clear dbs --id rejoin-dbs-on-n1$/);
  assertMatch((await rejoin([status()])).errors, /does not replicate yet/);
});
