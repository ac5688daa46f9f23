import { assertEquals, assertMatch } from "@std/assert";
import {
  createStatusHttpApp,
  nagiosResultOf,
  type StatusDocument,
} from "../../../../src/views/status/mod.ts";
import { statusDocumentOf, statusTextOf } from "./documents.ts";
import { ARBITER } from "./guarded.ts";

async function metricOf(document: StatusDocument): Promise<string | undefined> {
  const response = await createStatusHttpApp(() => document).request("/metrics");
  return /^hb_arbiter_writable (.*)/m.exec(await response.text())?.[1];
}

Deno.test("if hb cannot write to the arbiter, the status, the Nagios output and the metrics show the problem", async () => {
  const unknown = statusDocumentOf({ arbiter: ARBITER });
  const healthy = { ...unknown, arbiterWriteCheck: { problem: null } };
  const full = { ...unknown, arbiterWriteCheck: { problem: "no space" } };
  assertEquals(nagiosResultOf(healthy).code, 0);
  assertMatch(nagiosResultOf(full).line, /^CLUSTER WARN: Arbiter not writable: no space/);
  assertMatch(statusTextOf(full), /Arbiter \(etcd .*NOT WRITABLE/);
  assertEquals(await Promise.all([unknown, healthy, full].map(metricOf)), [undefined, "1", "0"]);
});
