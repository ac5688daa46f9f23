import { assertEquals } from "@std/assert";
import { createControlApp, createStatusHttpApp } from "../../../../src/views/status/mod.ts";
import type { AdminOrAgentRequest } from "../../../../src/engine/node/mod.ts";
import { statusDocumentOf } from "./documents.ts";

interface Answer {
  readonly status: number;
  readonly problem: string | null;
  readonly asked: readonly AdminOrAgentRequest[];
}

const INSIDE = { config: () => "", clusterState: () => null, uid: 7 };

async function post(path: string, body: string, refusal: string | null = null): Promise<Answer> {
  const asked: AdminOrAgentRequest[] = [];
  const app = createControlApp(() => statusDocumentOf(), (request) => {
    asked.push(request);
    return Promise.resolve(refusal);
  }, INSIDE);
  const response = await app.request(`/control/${path}`, { method: "POST", body });
  const { problem } = await response.json();
  return { status: response.status, problem, asked };
}

Deno.test("each POST route of the control socket turns its JSON body into the matching operator request", async () => {
  const table: readonly (readonly [string, unknown, unknown])[] = [
    ["standby", { node: "n2" }, [{ kind: "standby", node: "n2", on: true }]],
    ["standby", { node: "n2", lasts: 60_000 }, [
      { kind: "standby", node: "n2", on: true, lasts: 60_000 },
    ]],
    ["online", { node: "n2" }, [{ kind: "standby", node: "n2", on: false }]],
    ["move", { resource: "web" }, [{ kind: "move", unit: "web", to: null }]],
    ["move", { resource: "web", node: "n2" }, [{ kind: "move", unit: "web", to: "n2" }]],
    ["cleanup", {}, [{ kind: "cleanup", resource: null, node: null }]],
    ["cleanup", { resource: "vip", node: "n1" }, [
      { kind: "cleanup", resource: "vip", node: "n1" },
    ]],
    ["attribute", { node: "n1", name: "master-db", value: "10", scope: "reboot" }, [
      { kind: "attribute", node: "n1", name: "master-db", value: "10", scope: "reboot" },
    ]],
    ["fence", { node: "n2", action: "off" }, [{ kind: "fence", node: "n2", action: "off" }]],
    ["fence-confirm", { node: "n2" }, [{ kind: "fenceConfirm", node: "n2" }]],
    ["property", { name: "db_REPL_INFO", value: null }, [
      { kind: "property", name: "db_REPL_INFO", value: null },
    ]],
  ];
  for (const [path, body, requests] of table) {
    const answer = await post(path, JSON.stringify(body));
    assertEquals(answer, {
      status: 200,
      problem: null,
      asked: requests as readonly AdminOrAgentRequest[],
    });
  }
});

Deno.test("if a request body is invalid, the control socket returns 400 and describes the required JSON fields", async () => {
  for (
    const body of [
      "",
      "{",
      "[]",
      "{}",
      '{"node":7}',
      '{"node":"n1","nodee":"n2"}',
      '{"node":"n1","lasts":0}',
    ]
  ) {
    const { status, problem, asked } = await post("standby", body);
    assertEquals([status, asked], [400, []]);
    assertEquals(
      problem,
      'the body must be JSON of the form {"node": "NODE", "lasts": MILLISECONDS (optional)}',
    );
  }
});

Deno.test("an operator request that the daemon refuses returns 409 with the reason", async () => {
  const answer = await post("cleanup", '{"resource":"wbe"}', "There is no resource wbe");
  assertEquals([answer.status, answer.problem], [409, "There is no resource wbe"]);
});

Deno.test("only root or the daemon's user may replace cluster.toml", async () => {
  const app = createControlApp(() => statusDocumentOf(), () => Promise.resolve(null), INSIDE);
  const body = JSON.stringify({ id: "1", text: "[cluster]", base: "0", what: "apply" });
  const statusFor = async (uid: number | null) =>
    (await app.request("/control/change-config", { method: "POST", body }, { by: null, uid }))
      .status;
  assertEquals([await statusFor(0), await statusFor(7)], [200, 200]);
  assertEquals([await statusFor(1000), await statusFor(null)], [403, 403]);
});

Deno.test("the control socket also serves the status routes, and rejects wrong methods", async () => {
  const app = createControlApp(() => statusDocumentOf(), () => Promise.resolve(null), INSIDE);
  assertEquals((await app.request("/active/web")).status, 200);
  assertEquals((await app.request("/control/move")).status, 405);
  assertEquals((await app.request("/", { method: "POST" })).status, 405);
});

Deno.test("only the control socket serves the active configuration", async () => {
  const source = () => statusDocumentOf();
  const app = createControlApp(source, () => Promise.resolve(null), {
    config: () => "[cluster]\n# \u001b\n",
    clusterState: () => null,
    uid: 7,
  });
  const { inForce } = await (await app.request("/control/config")).json();
  assertEquals(inForce, "[cluster]\n# \u001b\n");
  assertEquals((await createStatusHttpApp(source).request("/control/config")).status, 404);
});
