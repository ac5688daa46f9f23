/** `hb fence`: manual fencing and the subcommands confirm, list and test. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import type { FenceAgentResult } from "../../../src/engine/fencing/mod.ts";
import type { FencingView, NodeView } from "../../../src/engine/node/mod.ts";
import type { StatusDocument } from "../../../src/views/status/mod.ts";
import {
  FIXTURE_TIME,
  localNodeView,
  n2,
  peerView,
  reportOnNode,
  statusDocumentOf,
  unitViewOf,
  webResourcesOn,
} from "../views/status/documents.ts";
import { n1 } from "../views/status/documents.ts";
import { fenceAttemptOf, FENCING } from "../views/status/fencing.ts";
import { fakeIo, type FakeIoSetup } from "./fake_io.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";

async function type(typed: string, scene: FakeIoSetup) {
  const io = fakeIo(scene);
  const code = await main(typed.split(" "), io);
  return { code, printed: io.printed, complaints: io.complaints, requests: io.requests };
}

const PENDING = FENCING.pending.map((one) => ({ ...one, problem: null }));

function fencing(changes: Partial<FencingView>, age = 0): StatusDocument {
  const view = { ...FENCING, pending: [], history: [fenceAttemptOf(1)], ...changes };
  return statusDocumentOf({ fencing: view }, { madeAt: FIXTURE_TIME + age });
}

const before = fencing({});

Deno.test("hb fence keeps waiting after a failed fencing attempt, and succeeds when a later attempt fences the node", async () => {
  const { code, printed, requests } = await type("fence n2 --action off", {
    documents: [
      before,
      before,
      fencing({ pending: PENDING }),
      fencing({
        pending: PENDING,
        history: [fenceAttemptOf(2, { state: "underWay" }), fenceAttemptOf(1)],
      }),
      fencing({
        pending: PENDING,
        history: [fenceAttemptOf(2, { state: "failed" }), fenceAttemptOf(1)],
      }),
      fencing({
        history: [fenceAttemptOf(4, { action: "status" }), fenceAttemptOf(3, { action: "off" })],
      }),
    ],
  });
  assertEquals(requests, [{ kind: "fence", node: n2, action: "off" }]);
  assertEquals([code, printed], [0, ["n2 is fenced (off) by ipmi-n2 on n1 after 0.2 s"]]);
});

Deno.test("hb fence ignores a successful fencing attempt that happened before the command", async () => {
  const { code, complaints } = await type("fence n2 --timeout 200ms", { documents: [before] });
  assertEquals(code, 1);
  assertEquals(complaints, [
    "Cannot fence n2 within 0.2 s: the request has not propagated yet\n" +
    "The request remains in effect; check its progress with hb status",
  ]);
});

Deno.test("hb fence reports why the fence device failed", async () => {
  const failed = fenceAttemptOf(2, { state: "failed", why: "no route" });
  const { code, complaints } = await type("fence n2", {
    documents: [before, fencing({ history: [failed, fenceAttemptOf(1)] })],
  });
  assertEquals(
    [code, complaints],
    [1, [
      "Cannot fence n2: fence device ipmi-n2 failed on n1: no route",
    ]],
  );
});

Deno.test("hb fence fails if the cluster could not call any fence device", async () => {
  const { code, complaints } = await type("fence n2", { documents: [before, fencing({}, 5000)] });
  const why = "Cannot fence n2: no fence device could be called; check hb fence list n2";
  assertEquals([code, complaints], [1, [why]]);
});

Deno.test("if a fence plug refers to two nodes, hb fence fails and asks the administrator to correct the plug", async () => {
  const devices = FENCING.devices.map((device) => ({
    ...device,
    conflicts: [{ device: device.name, target: n2, plug: "7", victim: n1 }],
  }));
  const { code, complaints } = await type("fence n2", {
    documents: [before, fencing({ devices }, 5000)],
  });
  assertEquals(code, 1);
  assertStringIncludes(complaints.join(), "also refers to n1. Correct the plug");
});

Deno.test("hb fence fails immediately if the node's only fence device is manual", async () => {
  const devices = FENCING.devices.map((device) => ({
    ...device,
    agent: { kind: "manual" } as const,
  }));
  const { code, complaints, requests } = await type("fence n2", {
    documents: [fencing({ devices })],
  });
  assertEquals([code, requests], [1, []]);
  assertStringIncludes(complaints.join(), "ipmi-n2 is manual");
  assertStringIncludes(complaints.join(), "hb fence confirm n2");
});

const unclean = (changes: Partial<NodeView> = {}): StatusDocument =>
  statusDocumentOf({
    nodes: [
      localNodeView(),
      peerView({
        standing: "unclean",
        because: "silent",
        heardAgo: 12_300,
        unclean: "it has been silent for 10 s",
        ...changes,
      }),
    ],
    units: [
      unitViewOf(webResourcesOn(reportOnNode(n1, "stopped"), reportOnNode(n2, "started")), {
        holder: null,
      }),
    ],
  });
const offline = (changes: Partial<NodeView> = {}) =>
  unclean({ standing: "offline", state: "offline", unclean: null, ...changes });
const clean = offline({ stopEvidence: "fenced" });

Deno.test("hb fence confirm explains the consequences and sends nothing without --yes", async () => {
  const { code, complaints, requests } = await type("fence confirm n2", { documents: [unclean()] });
  assertEquals([code, requests], [64, []]);
  for (
    const part of [
      "Last heartbeat from n2: 12 s ago",
      "Resources: web.",
      "hb fence confirm n2 --yes",
    ]
  ) {
    assertStringIncludes(complaints.join(), part);
  }
});

Deno.test("hb fence confirm lists a resource that an online node has not probed yet", async () => {
  const document = statusDocumentOf({
    units: [unitViewOf(webResourcesOn(reportOnNode(n1, "stopped"), reportOnNode(n2, "unknown")))],
  });
  const { complaints } = await type("fence confirm n2", { documents: [document] });
  assertStringIncludes(complaints.join(), "Resources: web.");
});

Deno.test("hb fence confirm returns only when the status shows that the node is no longer unclean", async () => {
  const { code, printed, requests } = await type("fence confirm n2 --yes", {
    documents: [unclean(), unclean(), unclean(), clean],
  });
  assertEquals(requests, [{ kind: "fenceConfirm", node: n2 }]);
  assertEquals([code, printed], [0, ["n2 is confirmed off after 0.1 s"]]);
});

Deno.test("hb fence confirm fails if the cluster never records the node as fenced", async () => {
  const pending = [
    offline({ stopEvidence: "leaseExpired" }),
    offline({ stopEvidence: "assumed" }),
    offline({ state: "silent" }),
    offline({ standing: "pending", state: "joining", because: "unseen" }),
  ];
  for (const document of pending) {
    const { code, complaints } = await type("fence confirm n2 --yes --timeout 1s", {
      documents: [document],
    });
    assertEquals(code, 1);
    assertStringIncludes(complaints.join(), "repeat the command on the node where hb has run");
  }
});

Deno.test("hb fence confirm fails if the node sends heartbeats again before the confirmation takes effect", async () => {
  const { code, complaints } = await type("fence confirm n2 --yes", {
    documents: [unclean(), unclean(), statusDocumentOf()],
  });
  assertEquals(code, 1);
  assertStringIncludes(complaints.join(), "n2 is sending heartbeats again");
});

Deno.test("hb fence confirm fails for a node that is sending heartbeats", async () => {
  const refusal = "n2 is not off: it is heard at this moment";
  const { code, complaints } = await type("fence confirm n2 --yes", {
    documents: [statusDocumentOf()],
    refusal,
  });
  assertEquals(code, 1);
  assertStringIncludes(complaints.join(), refusal);
});

Deno.test("hb fence list shows the devices and attempts of one node or of all nodes", async () => {
  const documents = [statusDocumentOf({ fencing: FENCING })];
  const all = (await type("fence list", { documents })).printed.join();
  const own = (await type("fence list n1", { documents })).printed.join();
  for (const part of ["ipmi-n2", "reboot of n2", "off of n3"]) assertStringIncludes(all, part);
  assertStringIncludes(own, "pdu");
  assertEquals(own.includes("ipmi-n2") || own.includes("reboot of n2"), false);
  const { printed } = await type("fence list n1 --json", { documents });
  const { devices } = JSON.parse(printed.join("\n"));
  assertEquals(devices.map(({ name }: { name: string }) => name), ["pdu"]);
  const { code, complaints } = await type("fence list n9", { documents });
  assertEquals(
    [code, complaints],
    [1, [
      "Cannot show fencing for n9: there is no such node; the nodes are n1, n2",
    ]],
  );
});

const CONFIG = `
[cluster]
name = "shop"
keys = "/etc/hb/keys"
${TWO_NODES}[[fence]]
name = "ipmi"
agent = "fence_ipmilan"
nodes = { n1 = "bmc1", n2 = "bmc2" }
[[fence]]
name = "plugin"
agent = "external/libvirt"
`;

async function tryOut(device: string, answers: Readonly<Record<string, FenceAgentResult>>) {
  const asked: string[] = [];
  const result = await type(`fence test ${device} --config c.toml`, {
    files: { "c.toml": CONFIG },
    changes: {
      runFence: ({ action, target }) => {
        const step = target === null ? action : `${action} of ${target}`;
        asked.push(step);
        return Promise.resolve(answers[step] ?? { kind: "done" });
      },
    },
  });
  return { ...result, asked };
}

Deno.test("hb fence test monitors the device and queries the power state of each node", async () => {
  const { code, printed, asked } = await tryOut("ipmi", { "status of n2": { kind: "isOff" } });
  assertEquals(asked, ["monitor", "status of n1", "status of n2"]);
  assertEquals(
    [code, printed.join().split("\n").map((line) => line.trim().split(/ {2,}/))],
    [0, [
      ["STEP", "TIME", "RESULT"],
      ["monitor", "0 ms", "ok"],
      ["status of n1", "0 ms", "powered on"],
      ["status of n2", "0 ms", "powered off"],
    ]],
  );
});

Deno.test("if a query of the fence device fails, hb fence test prints the reason and exits with 1", async () => {
  const { code, printed, complaints } = await tryOut("ipmi", {
    "status of n1": { kind: "failed", why: "no route" },
  });
  assertEquals([code, complaints], [1, ["1 of 3 steps failed"]]);
  assertStringIncludes(printed.join(), "failed: no route");
});

Deno.test("if a fence device uses a STONITH plugin, hb fence test runs only the monitor action", async () => {
  assertEquals((await tryOut("plugin", {})).asked, ["monitor"]);
});

Deno.test("hb fence test rejects an unknown device and lists the configured ones", async () => {
  const { code, complaints } = await tryOut("ipmy", {});
  assertEquals(
    [code, complaints],
    [1, [
      "Cannot test ipmy: c.toml has no such [[fence]] device; configured devices: ipmi, plugin",
    ]],
  );
});

Deno.test("hb fence rejects an invalid action, a missing operand and an unknown subcommand", async () => {
  for (
    const [typed, why] of [
      ["fence n2 --action away", "--action must be reboot, off or on, not away"],
      ["fence confirm", "confirm needs the node's name"],
      ["fence test", "test needs the device's name"],
      ["fence n1 n2", "unknown subcommand n1; expected add, confirm, list, remove or test"],
    ] as const
  ) {
    const { code, complaints } = await type(typed, { documents: [before] });
    assertEquals([code, complaints], [64, [`Cannot run hb fence: ${why}\nTry: hb help fence`]]);
  }
});
