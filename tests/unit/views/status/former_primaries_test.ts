import { assertEquals, assertMatch } from "@std/assert";
import type { ResourceOnNode } from "../../../../src/engine/node/mod.ts";
import { warningsOf } from "../../../../src/views/status/warnings/warnings.ts";
import { DBS } from "./clones.ts";
import { documentOf, entry, FAILED_MONITOR, n1, n2, on, resource } from "./documents.ts";

const REFUSED_START = entry({
  status: 1,
  reason: "My data may be inconsistent. You have to remove /tmp/PGSQL.lock file to force start.",
});
const DEMOTED = { lastFailure: FAILED_MONITOR, history: [entry(), entry({ action: "demote" })] };
const LOCKED = { lastFailure: REFUSED_START, history: [REFUSED_START] };

function adviceFor(former: ResourceOnNode, promoted = true, agent = "pgsql"): string {
  const db = resource("db", `ocf:heartbeat:${agent}`, [former, on(n2, "started", { promoted })]);
  return warningsOf(documentOf({ units: [{ ...DBS, resources: [db] }] })).map(({ text }) => text)
    .filter((text) => text.startsWith("Former primary")).join("\n");
}

Deno.test("the status advises resynchronizing a demoted or locked PostgreSQL primary", () => {
  for (const report of [DEMOTED, LOCKED]) {
    assertMatch(
      adviceFor(on(n1, "stopped", report)),
      /^Former primary not rejoined: .* from n2 with pg_rewind .* hb cleanup db --node n1$/,
    );
  }
});

Deno.test("the status does not advise resynchronizing while no node is promoted", () => {
  assertMatch(adviceFor(on(n1, "stopped", LOCKED), false), /^Former primary locked: .* only if /);
});

Deno.test("the status gives no resynchronization advice for a crashed standby, a rejoined node or another agent", () => {
  const history = [entry({ action: "demote" }), entry()];
  assertEquals(adviceFor(on(n1, "stopped", { lastFailure: FAILED_MONITOR, history })), "");
  assertEquals(adviceFor(on(n1, "started", LOCKED)), "");
  assertEquals(adviceFor(on(n1, "stopped", DEMOTED), true, "mysql"), "");
});
