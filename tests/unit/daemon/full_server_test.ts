/** The quick tier's slice of `tests/system/daemon/life_watch_test.ts`, which needs Python. */
import { assertEquals } from "@std/assert";
import { LifeWatch } from "../../../src/daemon/checks/probe/life_watch.ts";
import { WatchedChecks } from "../../../src/daemon/checks/probe/watched_checks.ts";
import { asResourceId } from "../../../src/model/mod.ts";
import { eventually } from "../../support/eventually.ts";
import { testInOwnProcess } from "../../support/own_process.ts";

// The search for the server's process outlasts the last attempt.
testInOwnProcess(
  import.meta,
  "a server that serves one client and accepts no other is busy",
  async () => {
    using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    using client = await Deno.connect({ hostname: "127.0.0.1", port: listener.addr.port });
    using served = await listener.accept();
    const [id, checks] = [asResourceId("web"), new WatchedChecks()];
    const check = { http: `http://127.0.0.1:${listener.addr.port}/`, timeout: 100 };
    try {
      await eventually(async () => {
        await served.write(new Uint8Array(1));
        await client.read(new Uint8Array(1));
        const result = await checks.run(id, { check, virtualIps: new Set(["127.0.0.1"]) });
        return result.verdict === "failed" && result.sign === "busy";
      });
    } finally {
      checks.forget(id);
    }
  },
  { sanitizeOps: false },
);

Deno.test("a server that answers 503 serves only while a download or upload runs", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  using client = await Deno.connect({ hostname: "127.0.0.1", port: listener.addr.port });
  using served = await listener.accept();
  const watch = new LifeWatch(listener.addr.port, new Set());
  const servesAfter = async (...hops: Deno.Conn[][]) => {
    for (const [from, to] of hops as [Deno.Conn, Deno.Conn][]) {
      await from.write(new Uint8Array(1));
      await to.read(new Uint8Array(1));
    }
    return "servesClients" in
      watch.annotate({ verdict: "failed", cause: "status", detail: "503", isTemporary: true });
  };
  const [request, response] = [[client, served], [served, client]];
  for (let n = 0; n < 3; n++) assertEquals(await servesAfter(request, response), false);
  assertEquals(await servesAfter(response), true);
  await eventually(() => servesAfter(request));
});
