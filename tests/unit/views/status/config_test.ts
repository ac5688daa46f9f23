/** Warnings about a configuration that differs between nodes or is not active yet. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import type { ClusterStatusSnapshot } from "../../../../src/engine/node/mod.ts";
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
  statusDocumentOf,
  statusTextOf,
} from "./documents.ts";
import { assertGolden } from "./golden.ts";

const texts = (document: StatusDocument): readonly string[] =>
  statusWarningsOf(document).map(({ text }) => text);

const nextOf = (
  next: ClusterStatusSnapshot["config"]["next"],
  changes: Partial<ClusterStatusSnapshot> = {},
) => statusDocumentOf({ config: { outdated: false, next, keyless: [] }, ...changes });

const CHANGES = ["nodes", "deadtime"];
const UNREAD = "the node has not loaded the new configuration. Run there: systemctl reload hb";

const waiting = nextOf(
  { changes: CHANGES, awaited: [{ node: n3, why: UNREAD }] },
  { coordinator: n1, nodes: [localNodeView(), peerView(), peerView({ name: n3 })] },
);

Deno.test("if a configuration change is pending, the DC's status shows which nodes have not loaded it and the command to run", async () => {
  assertEquals(texts(waiting), [`Configuration change pending (nodes, deadtime): n3: ${UNREAD}`]);
  assertEquals(nagiosResultOf(waiting).code, 1);
  const marked = UNREAD.replace("systemctl reload hb", "<code>$&</code>");
  assertStringIncludes(renderStatusPageHtml(waiting, "UTC"), `(nodes, deadtime): n3: ${marked}`);
  await assertGolden(
    "new_configuration",
    "n1 and n2 have read a new configuration, n3 has not",
    statusTextOf(waiting, {}, { zone: "UTC" }),
  );
});

Deno.test("if a configuration change is pending because there is no DC, the warning gives that reason and names no node", () => {
  const awaited = [{ node: null, why: "this partition has no DC" }];
  assertEquals(texts(nextOf({ changes: ["votes"], awaited })), [
    "Configuration change pending (votes): this partition has no DC",
  ]);
});

Deno.test('if a configuration change is pending but no node still has to load it, the DC\'s status shows "about to take effect"', () => {
  assertEquals(texts(nextOf({ changes: CHANGES, awaited: [] }, { coordinator: n2 })), [
    "Configuration change pending (nodes, deadtime): this node has loaded it. To see which " +
    "nodes have not, run hb status on the DC, n2",
  ]);
  assertEquals(texts(nextOf({ changes: CHANGES, awaited: [] }, { coordinator: n1 })), [
    "Configuration change pending (nodes, deadtime): it is about to take effect",
  ]);
});

Deno.test("a node whose configuration is older than its peers' shows a critical warning", () => {
  const document = statusDocumentOf({ config: { outdated: true, next: null, keyless: [] } });
  assertEquals(texts(document), [
    "Configuration outdated: other nodes use a newer configuration, so this node's vote " +
    "does not count. Copy their cluster.toml to this node, then run: systemctl reload hb",
  ]);
  assertEquals(nagiosResultOf(document).code, 2);
});

Deno.test("if a peer's cluster.toml differs, the status warning shows whether the difference affects quorum", () => {
  const differing = (changes: Parameters<typeof peerView>[0]) =>
    statusDocumentOf({ nodes: [localNodeView(), peerView({ sameConfig: false, ...changes })] });
  assertEquals(texts(differing({ sameTerms: false })), [
    "Quorum configuration mismatch: n2 has different nodes, votes, links, timers or " +
    "arbiter in its cluster.toml, so the two nodes ignore each other's votes. Make the " +
    "files identical, then reload hb on both",
  ]);
  assertEquals(texts(differing({})), [
    "Configuration mismatch: cluster.toml on n2 differs from this node's. Make the files " +
    "identical",
  ]);
  const shown = (document: StatusDocument) => `${statusTextOf(document, { attributes: true })}\n`;
  assertStringIncludes(
    shown(differing({ sameTerms: false })),
    ": DIFFERENT (quorum configuration)\n",
  );
  assertStringIncludes(shown(differing({})), ": DIFFERENT\n");
});

Deno.test("/metrics reports a pending and an outdated configuration", async () => {
  const metrics = async (document: StatusDocument) =>
    await (await createStatusHttpApp(() => document).request("/metrics")).text();
  assertStringIncludes(await metrics(waiting), "\nhb_config_waits 1\n");
  assertStringIncludes(await metrics(statusDocumentOf({})), "\nhb_config_waits 0\n");
  const behind = statusDocumentOf({ config: { outdated: true, next: null, keyless: [] } });
  assertStringIncludes(await metrics(behind), "\nhb_config_outdated 1\n");
});

Deno.test("if a key rotation is pending, the status warning names the node that does not accept the new key yet", () => {
  const document = statusDocumentOf({ config: { outdated: false, next: null, keyless: [n2] } });
  assertEquals(texts(document), [
    "Key rotation pending: n2 does not accept the new key yet, so messages are still " +
    "signed with the old key. Copy the keys file to n2 and run there: systemctl reload hb",
  ]);
});
