/** Tests how all status views show the protections against split brain, both working and failed. */
import {
  assert,
  assertEquals,
  assertMatch,
  assertNotMatch,
  assertStringIncludes,
} from "@std/assert";
import { asPingNodeName } from "../../../../src/model/mod.ts";
import {
  createStatusHttpApp,
  nagiosResultOf,
  renderStatusPageHtml,
  type StatusDocument,
  statusWarningsOf,
} from "../../../../src/views/status/mod.ts";
import {
  localNodeView,
  n1,
  n2,
  n3,
  peerView,
  reportOnNode,
  statusDocumentOf,
  statusTextOf,
  unitViewOf,
  webResourcesOn,
} from "./documents.ts";
import { fenceAttemptOf, FENCING } from "./fencing.ts";
import {
  ARBITER,
  STATUS_WITH_FAILING_SAFEGUARDS,
  STATUS_WITH_HEALTHY_SAFEGUARDS,
} from "./guarded.ts";

const unclean = peerView({
  standing: "unclean",
  because: "silent",
  heardAgo: 12_300,
  unclean: "it stopped sending heartbeats",
});

/** Fencing is enabled, but no attempt has been made yet. */
const waiting = { ...FENCING, devices: [], history: [], pending: [] };

const critical = (document: StatusDocument): readonly string[] => texts(document, "critical");

const texts = (document: StatusDocument, wanted: string): readonly string[] =>
  statusWarningsOf(document).filter(({ severity }) => severity === wanted).map(({ text }) => text);

Deno.test("the critical warning for an unclean node shows why it must be fenced, the last fencing error and hb fence confirm", () => {
  const nodes = [localNodeView(), unclean];
  assertEquals(critical(statusDocumentOf({ nodes, fencing: waiting })), [
    "Node UNCLEAN: n2 must be fenced because it stopped sending heartbeats. If you are " +
    "sure that the node is powered off, run: hb fence confirm n2",
  ]);
  const failed = statusDocumentOf({ nodes, fencing: FENCING });
  assertMatch(
    critical(failed)[0] ?? "",
    /Fencing has FAILED so far \(ipmi-n2 on n1: no answer within 60 s\)\. If you are sure/,
  );
  assertEquals(nagiosResultOf(failed).code, 2);
  assertEquals(texts(failed, "warning").filter((text) => text.includes("dead")), []);
});

Deno.test("a node other than the DC shows a fencing failure, which it reads from the fencing history", () => {
  const history = [fenceAttemptOf(2, { state: "failed", why: "no route" }), fenceAttemptOf(1)];
  const document = statusDocumentOf({
    nodes: [localNodeView(), unclean],
    fencing: { ...waiting, history },
  });
  assertStringIncludes(critical(document)[0] ?? "", "FAILED so far (ipmi-n2 on n1: no route)");
});

Deno.test("a reachable node that must be fenced is shown as UNCLEAN (online), as in crm_mon", () => {
  const pending = [{
    node: n2,
    action: "off" as const,
    because: "nginx could not be stopped there",
    problem: null,
  }];
  const document = statusDocumentOf({ fencing: { ...waiting, pending } });
  const text = statusTextOf(document);
  assertStringIncludes(text, "* Node n2: UNCLEAN (online)");
  assertStringIncludes(text, "* off of n2, because nginx could not be stopped there");
  assertNotMatch(text, /hb fence confirm/);

  const history = [
    fenceAttemptOf(1, { state: "underWay", because: "nginx could not be stopped there" }),
  ];
  const elsewhere = statusDocumentOf({ fencing: { ...waiting, pending: [], history } });
  assertStringIncludes(statusTextOf(elsewhere), "* Node n2: UNCLEAN (online)");
});

Deno.test("while an unclean node may be running a resource, the status shows the resource's state as unknown", () => {
  const units = [unitViewOf(webResourcesOn(reportOnNode(n1, "stopped")), { holder: null })];
  const waits = statusDocumentOf({ nodes: [localNodeView(), unclean], fencing: waiting, units });
  assertStringIncludes(statusTextOf(waits), "unknown: n2 may be running it and must be fenced");
  const off = peerView({ standing: "offline", because: "silent", heardAgo: 12_300 });
  const over = statusTextOf(statusDocumentOf({ nodes: [localNodeView(), off], units }), {
    inactive: true,
  });
  assertStringIncludes(over, "Stopped");
});

Deno.test("the status shows a failed fencing attempt until fencing succeeds, the target restarts or an administrator confirms that it is off", () => {
  const failed = fenceAttemptOf(2, { state: "failed", why: "no route", wall: 2000 });
  const done = fenceAttemptOf(3, { device: failed.device, wall: 3000 });
  const shown = (
    nodes: readonly ReturnType<typeof localNodeView>[],
    history: typeof FENCING.history,
  ) =>
    statusTextOf(statusDocumentOf({ nodes, fencing: { ...waiting, history } }))
      .includes("Failed Fencing Actions");
  assert(shown([localNodeView(), unclean], [failed]));
  assert(
    shown([localNodeView(), peerView()], [failed]),
    "the node still runs after a failed manual fence",
  );
  assert(!shown([localNodeView(), unclean], [done, failed]));
  assert(
    !shown([localNodeView(), peerView({ generation: 10 })], [failed]),
    "the node has a new generation",
  );
  const off = peerView({ standing: "offline", because: "silent" });
  assert(!shown([localNodeView(), off], [failed]), "an operator confirmed that the node is off");
});

Deno.test("the quorum status names the nodes that wait_for_all waits for", () => {
  const document = statusDocumentOf({ quorum: { held: false, votes: 1, of: 2, waitsFor: [n2] } });
  const message = "1 of 2 votes, wait_for_all waits for n2";
  assertEquals(critical(document), [`No quorum: this partition has ${message}`]);
  assertStringIncludes(statusTextOf(document), "(1 of 2 votes, wait_for_all waits for n2)");
});

Deno.test("if wait_for_all waits for an offline node, the warning is critical and says how to proceed", () => {
  const alone = { phase: "starting" as const, coordinator: null, units: [] };
  const quorum = { held: false, votes: 0, of: 2, waitsFor: [n2] };
  const unseen = { because: "unseen" as const, heardAgo: null, links: [] };
  const waits = (nodeState: "pending" | "offline") =>
    statusDocumentOf({
      ...alone,
      quorum,
      nodes: [localNodeView(), peerView({ ...unseen, standing: nodeState })],
    });
  assertEquals(critical(waits("pending")), []);
  assertEquals(critical(waits("offline")), [
    "Waiting for all nodes (wait_for_all): resources cannot start without n2. Start hb " +
    "there. If you are sure that a missing node is powered off, run: hb fence confirm n2",
  ]);
});

Deno.test("the no-quorum warning explains why the arbiter's vote is missing", () => {
  const quorum = { held: false, votes: 1, of: 3, waitsFor: [] };
  const message = (arbiter: Partial<typeof ARBITER>) =>
    critical(statusDocumentOf({ quorum, arbiter: { ...ARBITER, held: false, ...arbiter } }));
  const without = "No quorum: this partition has 1 of 3 votes";
  assertEquals(message({ holder: n2 }), [`${without}; n2 has the arbiter's vote`]);
  assertEquals(message({ holder: null }), [without]);
  assertEquals(message({ problem: "connection refused" }), [
    `${without}; the arbiter is unreachable`,
  ]);
});

Deno.test("a failed arbiter, watchdog or fence device causes a warning", () => {
  const document = statusDocumentOf({
    arbiter: { ...ARBITER, problem: "connection refused" },
    nodes: [
      localNodeView({
        watchdog: { armed: false, timeout: 0, problem: "there is no /dev/watchdog" },
      }),
      peerView(),
    ],
    fencing: { ...FENCING, history: [], pending: [] },
  });
  assertEquals(texts(document, "warning"), [
    "Fence device failed: ipmi-n2 on n3: no route",
    "Arbiter unreachable: connection refused",
    "Watchdog not armed on n1: there is no /dev/watchdog",
  ]);
  assertEquals(nagiosResultOf(document).code, 1);
});

Deno.test("the status warns 'Connectivity lost' if a node reaches no ping node, and 'Ping node unreachable' if it reaches only some", () => {
  const [gateway, dns] = [asPingNodeName("gateway"), asPingNodeName("dns")];
  const of = (...pings: readonly (readonly [boolean, boolean])[]) =>
    texts(
      statusDocumentOf({
        nodes: [localNodeView(), peerView(), peerView({ name: n3 })].map((node, index) => {
          const [one, other] = pings[index] ?? [true, true];
          return { ...node, pings: { [gateway]: one, [dns]: other } };
        }),
      }),
      "warning",
    );
  assertEquals(of([true, true]), []);
  assertEquals(of([false, false]), [
    "Connectivity lost: n1 cannot reach any ping node (gateway and dns). Check its network " +
    "connection",
  ]);
  assertEquals(of([true, false], [true, false], [false, false]), [
    "Connectivity lost: n3 cannot reach any ping node (gateway and dns). Check its network " +
    "connection",
    "Ping node unreachable: dns from n1 and n2",
  ]);
});

Deno.test("the status has no warnings if all protections against split brain are working", () => {
  assertEquals(statusWarningsOf(STATUS_WITH_HEALTHY_SAFEGUARDS), []);
  assertEquals(nagiosResultOf(STATUS_WITH_HEALTHY_SAFEGUARDS).code, 0);
});

Deno.test("/metrics exports the state of votes, fencing, the arbiter, watchdogs and ping nodes", async () => {
  const text =
    await (await createStatusHttpApp(() => STATUS_WITH_FAILING_SAFEGUARDS).request("/metrics"))
      .text();
  for (
    const line of [
      'hb_node_votes{node="n1"} 2',
      'hb_node_unclean{node="n1"} 0',
      'hb_node_unclean{node="n2"} 1',
      "hb_fencing_enabled 1",
      'hb_fence_device_up{device="ipmi-n2",node="n1"} 1',
      'hb_fence_device_up{device="ipmi-n2",node="n3"} 0',
      'hb_fence_attempts{device="pdu",result="underWay"} 1',
      'hb_fence_attempts{device="ipmi-n2",result="failed"} 1',
      "hb_arbiter_held 1",
      "hb_arbiter_lease_seconds 6.2",
      "hb_arbiter_reachable 1",
      'hb_watchdog_armed{node="n1"} 1',
      'hb_watchdog_armed{node="n3"} 0',
      'hb_ping_reached{node="n1",ping="gateway"} 1',
      'hb_ping_reached{node="n3",ping="gateway"} 0',
    ]
  ) assertStringIncludes(text, `\n${line}\n`);
  assertNotMatch(
    text,
    /hb_watchdog_armed\{node="n2"\}/,
    "an unreachable node has no current watchdog state",
  );
  assertMatch(text, /\nhb_fence_last_timestamp_seconds\{node="n3"\} \d+/);
});

Deno.test("the HTML status page shows unclean nodes, the witness, the arbiter, pending fencing and whether split brain is possible", () => {
  const page = renderStatusPageHtml(STATUS_WITH_FAILING_SAFEGUARDS, "UTC");
  assertStringIncludes(page, '<b class="bad">UNCLEAN (offline)</b>');
  assertStringIncludes(page, "<small>witness</small>");
  assertStringIncludes(page, "Arbiter (etcd /hb/shop): this node has its vote");
  assertStringIncludes(page, "<h2>Pending Fencing Actions</h2>");
  assertStringIncludes(page, '<b class="moving">split brain possible</b>');
});

Deno.test("/health returns 503 on an unclean node, and /standby returns 503 on a witness", async () => {
  const ask = async (document: StatusDocument, path: string) => {
    const response = await createStatusHttpApp(() => document).request(path);
    return [response.status, (await response.text()).split("\n")[1]];
  };
  const doomed = statusDocumentOf({
    nodes: [localNodeView({ unclean: "a stop failed" }), peerView()],
  });
  assertEquals(await ask(doomed, "/health"), [503, "this node must be fenced: a stop failed"]);
  const idle = [
    unitViewOf(webResourcesOn(reportOnNode(n1, "stopped"), reportOnNode(n2, "started")), {
      holder: n2,
    }),
  ];
  const witness = statusDocumentOf({
    nodes: [localNodeView({ witness: true }), peerView()],
    units: idle,
  });
  assertEquals((await ask(witness, "/health"))[0], 200);
  assertEquals(await ask(witness, "/standby/web"), [
    503,
    "this node is a witness and cannot take over",
  ]);
});
