/** Mixed hb versions in every status view. The label MIXED-VERSION comes from crm_mon. */
import { conditionOf } from "../../../../src/model/mod.ts";
import { assertEquals, assertNotMatch, assertStringIncludes } from "@std/assert";
import type { NodeView } from "../../../../src/engine/node/mod.ts";
import {
  createStatusHttpApp,
  nagiosResultOf,
  renderStatusPageHtml,
  statusWarningsOf,
} from "../../../../src/views/status/mod.ts";
import { localNodeView, n3, peerView, statusDocumentOf, statusTextOf } from "./documents.ts";
import { assertGolden } from "./golden.ts";

const hb = (version: string | null, lowest = 1, highest = 1, understood = true) => ({
  version,
  lowest,
  highest,
  understood,
});
const documentWith = (peer: Partial<NodeView>, third: Partial<NodeView> = {}) =>
  statusDocumentOf({ nodes: [localNodeView(), peerView(peer), peerView({ name: n3, ...third })] });

const MIXED = documentWith({ hb: hb("0.11.0", 1, 2) });
const APART = documentWith({
  standing: "offline",
  because: "silent",
  heardAgo: 12_000,
  hb: hb("3.0.0", 3, 4, false),
});
const MIXED_WARNING =
  "MIXED-VERSION: hb 0.10.0 on n1 and n3; hb 0.11.0 on n2. Upgrade all nodes to the same " +
  "version";

Deno.test("the text status matches its golden file during a rolling upgrade", async () => {
  const about = "hb status: a rolling upgrade is in progress";
  await assertGolden("mixed_version", about, statusTextOf(MIXED, {}, { zone: "UTC" }));
});

Deno.test("if nodes run different hb versions, the status page, Nagios check, JSON status and metrics all report the mismatch", async () => {
  const expected = [conditionOf("mixed_versions", MIXED_WARNING)];
  assertEquals(statusWarningsOf(MIXED), expected);
  const page = renderStatusPageHtml(MIXED, "UTC");
  assertStringIncludes(page, MIXED_WARNING);
  assertStringIncludes(page, "MIXED-VERSION partition");
  assertEquals(nagiosResultOf(MIXED).code, 1);
  const app = createStatusHttpApp(() => MIXED);
  const json = await (await app.request("/api/v1/status")).json();
  assertEquals(json.warnings, expected);
  assertEquals(json.snapshot.nodes[1].hb, hb("0.11.0", 1, 2));
  const metrics = await (await app.request("/metrics")).text();
  assertStringIncludes(metrics, "\nhb_mixed_version 1\n");
  assertStringIncludes(metrics, '\nhb_node_version{node="n2",version="0.11.0"} 1\n');
});

Deno.test("offline nodes and unknown versions cause no mixed-version warning", async () => {
  const calm = [
    statusDocumentOf(),
    documentWith({ hb: null }),
    documentWith({ hb: hb("0.11.0"), standing: "offline", because: "left" }),
    documentWith({ hb: hb("0.11.0"), standing: "offline", because: "silent" }),
  ];
  for (const document of calm) {
    assertNotMatch(statusTextOf(document), /MIXED-VERSION/);
    const metrics = await (await createStatusHttpApp(() => document).request("/metrics")).text();
    assertStringIncludes(metrics, "\nhb_mixed_version 0\n");
  }
});

Deno.test("the status of an older daemon without version fields is still rendered", () => {
  const { hb: _, ...own } = localNodeView();
  const { hb: __, ...peer } = peerView();
  const { level: ___, ...snapshot } = statusDocumentOf().snapshot;
  const nodes = [own, peer] as NodeView[];
  const document = {
    ...statusDocumentOf(),
    snapshot: { ...snapshot, nodes },
  } as unknown as typeof MIXED;
  assertNotMatch(statusTextOf(document, { attributes: true, inactive: true }), /MIXED|undefined/);
});

Deno.test("if a peer supports none of this node's protocol versions, the status shows a critical warning", () => {
  const [first] = statusWarningsOf(APART);
  assertEquals(first, {
    code: "incompatible_versions",
    severity: "critical",
    node: "n2",
    resource: null,
    remedy: "Upgrade the older node",
    text: "Incompatible versions: n2 runs hb 3.0.0 (protocol levels 3 to 4) and cannot " +
      "communicate with this node. Upgrade the older node",
  });
  assertNotMatch(statusTextOf(APART), /MIXED-VERSION/);
});
