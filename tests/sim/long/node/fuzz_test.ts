/**
 * Fuzz tests with malformed but correctly signed messages, and with corrupt saved state. hb may
 * count, reject or log such input, but must never crash. Afterwards, the node's status must still
 * render, and its peers must still be able to parse its messages.
 */
import "../../../support/pure.ts";
import { assert } from "@std/assert";
import fc from "fast-check";
import { readSavedState, serializeSavedState } from "../../../../src/daemon/state/saved_state.ts";
import type { NodeName } from "../../../../src/model/mod.ts";
import type { SavedState } from "../../../../src/engine/node/mod.ts";
import { createStatusHttpApp } from "../../../../src/views/status/mod.ts";
import { type DecodedPeerMessage, encodeAndSignDatagram } from "../../../../src/engine/wire/mod.ts";
import { nodes } from "../../../support/cluster_config.ts";
import { fuzzRuns, mutatedData, mutatedText } from "../../../support/fuzz.ts";
import { TEST_KEYS, TEST_LINK } from "../../cluster/cluster.ts";
import { MessageSniffer } from "../../cluster/message_sniffer.ts";
import { FIXTURE_TIME, statusDocumentOf } from "../../../unit/views/status/documents.ts";
import { anyMessage } from "../../../unit/engine/wire/arbitrary_message.ts";
import { Rig } from "../../../unit/engine/node/rig.ts";

const [N1, N2] = nodes(3) as [NodeName, NodeName];

const FENCED = [
  '[[fence]]\nname = "pdu"\nagent = "fence_apc"\nparams = { ip = "10.0.0.9" }',
  '[[ping]]\naddress = "10.0.0.1"',
];

const settled = () =>
  Rig.settled({ nodes: 3, groups: ["web: vip nginx prefer n1"], alone: ["db"], more: FENCED });

/** Returns sample messages that the nodes of a small cluster have sent. */
function sampleMessages(): readonly DecodedPeerMessage[] {
  const rig = new Rig(settled().config);
  for (const name of rig.names) rig.start(name);
  rig.run(1000);
  rig.sendRequest(N1, {
    kind: "attribute",
    node: N2,
    name: "master-db",
    value: "5",
    scope: "reboot",
  });
  rig.sendRequest(N1, {
    kind: "attribute",
    node: N1,
    name: "master-db",
    value: "5",
    scope: "forever",
  });
  rig.sendRequest(N1, { kind: "standby", node: N1, on: true });
  rig.sendRequest(N1, { kind: "fence", node: N2, action: "off" });
  rig.run(3000);
  const kinds = new Map(
    rig.names.flatMap((name) => rig.messagesSentBy(name)).map((
      one,
    ) => [JSON.stringify(one).length, one]),
  );
  return [...kinds.values()];
}

/** The header fields of every message. */
const HEADER = { level: 1, to: null, at: 1000 };

/**
 * Serializes a message. If it contains a node's report, the node name in that report is replaced by
 * `from`.
 */
const serializeAs = (from: NodeName, message: unknown): string =>
  (typeof message === "string" ? message : JSON.stringify(withHeader(message))).replace(
    /"report":\{"node":"n\d"/,
    `"report":{"node":"${from}"`,
  );

const withHeader = (message: unknown): unknown =>
  typeof message === "object" && message !== null ? { ...HEADER, ...message } : message;

const key = TEST_KEYS[0];
const utf8 = new TextEncoder();

/** Builds a signed datagram from the current generation of `from`. */
function forged(rig: Rig, from: NodeName, seq: number, text: string): Uint8Array {
  const { generation } = rig.host(from).disk;
  const body = utf8.encode(text);
  return encodeAndSignDatagram(
    { cluster: "test", from, generation, seq, part: 0, parts: 1, body },
    key,
  );
}

/**
 * Asserts that the node is running, that its messages can be parsed, and that its status pages
 * render.
 */
async function assertHealthy(rig: Rig, name: NodeName): Promise<void> {
  const daemon = rig.daemons.get(name);
  assert(daemon !== undefined, "the daemon has exited");
  const stranger = new MessageSniffer();
  for (const { datagram } of rig.effects(name, "send")) {
    assert(stranger.read(datagram) !== null, "a sent datagram cannot be parsed");
  }
  const events = rig.reports(name).map((event) => ({ wall: FIXTURE_TIME, event }));
  const document = { ...statusDocumentOf(), snapshot: daemon.node.snapshot(rig.now), events };
  const app = createStatusHttpApp(() => document);
  for (const path of ["/", "/metrics", "/api/v1/status", "/api/v1/events", "/cluster"]) {
    const answer = await app.request(path, { headers: { accept: "text/html" } });
    assert(answer.status !== 500, `${path}: ${await answer.text()}`);
  }
}

const messages = sampleMessages();
/** Picks each message kind with equal probability, regardless of how often it was sent. */
const anySample = fc.oneof(
  ...Map.groupBy(messages, ({ kind }) => kind).values().map((some) => fc.constantFrom(...some)),
);
/** The names that mutated messages use: those that exist in the cluster, and n9, which does not. */
const KNOWN_NAMES = [
  "n1",
  "n2",
  "n3",
  "n9",
  "web",
  "vip",
  "nginx",
  "db",
  "pdu",
  "10.0.0.1",
  "cleanup/vip/n1",
];

Deno.test("a node keeps working if it receives malformed messages that have a valid signature", async () => {
  let [sent, read] = [0, 0];
  const data = fc.oneof(
    { weight: 4, arbitrary: anySample.chain((one) => mutatedData(one, KNOWN_NAMES)) },
    { weight: 1, arbitrary: anyMessage as fc.Arbitrary<unknown> },
  );
  const texts = anySample.chain((one) => mutatedText(JSON.stringify({ ...HEADER, ...one })));
  const bodies = fc.oneof({ weight: 9, arbitrary: data }, { weight: 1, arbitrary: texts });
  await fc.assert(
    fc.property(fc.boolean(), fc.array(bodies, { minLength: 10, maxLength: 30 }), async (
      fromCoordinator,
      bodies,
    ) => {
      const rig = settled();
      const [from, to] = fromCoordinator ? [N1, N2] : [N2, N1];
      for (const [at, body] of bodies.entries()) {
        const bytes = forged(rig, from, 1_000_000 + at * 10, serializeAs(from, body));
        rig.sendInput(to, { kind: "datagram", link: TEST_LINK, bytes });
        rig.run(5);
        // Stop here if the daemon is gone, because a forged message can legitimately get the node
        // fenced. This hides no crash: a crash throws and fails the test.
        if (!rig.daemons.has(to)) return;
      }
      sent += bodies.length;
      const { counters } = rig.daemons.get(to)!.node.snapshot(rig.now);
      read += bodies.length - (counters["junk.malformed"] ?? 0);
      rig.run(700);
      if (rig.daemons.has(to)) await assertHealthy(rig, to);
    }),
    fuzzRuns(40),
  );
  assert(read > sent / 4, `of ${sent} messages only ${read} were well-formed`);
});

Deno.test("if the saved state is corrupted at random, hb either rejects the state or starts and works normally", async () => {
  const rig = settled();
  rig.sendRequest(N1, {
    kind: "attribute",
    node: N1,
    name: "master-db",
    value: "5",
    scope: "reboot",
  });
  rig.sendRequest(N1, {
    kind: "attribute",
    node: N1,
    name: "master-db",
    value: "5",
    scope: "forever",
  });
  rig.sendRequest(N1, { kind: "cleanup", resource: null, node: null });
  rig.sendRequest(N1, { kind: "fence", node: N2, action: "off" });
  rig.run(3000);
  const text = serializeSavedState(rig.host(N1).disk.saved as SavedState);
  const names = [...KNOWN_NAMES, "attribute/n1/x", "fence/n2", "confirmed/n9", "move/web", "off 1"];
  const states = fc.oneof(
    mutatedText(text),
    ...[1, 2, 3].map(() =>
      mutatedData(JSON.parse(text), names).map((state) => JSON.stringify(state))
    ),
  );
  let good = 0;
  await fc.assert(
    fc.property(states, async (text) => {
      const saved = readSavedState(text);
      if (!saved.ok) return assert(saved.problem !== "");
      good += 1;
      const next = new Rig(rig.config);
      next.host(N1).disk.saved = saved.value;
      next.start(N1);
      next.start(N2);
      next.run(2000);
      await assertHealthy(next, N1);
    }),
    fuzzRuns(200),
  );
  assert(good > 0);
});
