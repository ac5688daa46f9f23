/** Tests how a webhook request ends, and that it leaves nothing in memory. */
import { Session } from "node:inspector/promises";
import { assertEquals, assertNotEquals } from "@std/assert";
import { WebhookSender } from "../../../src/daemon/alert/webhook.ts";
import type { AlertConfig } from "../../../src/model/mod.ts";

const serve = (handler: () => Response | Promise<Response>) =>
  Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, handler);

const alertTo = ({ port }: Deno.NetAddr): AlertConfig =>
  ({ webhook: `http://127.0.0.1:${port}`, headers: {}, timeout: 600_000 }) as AlertConfig;

/** Counts the objects of each class in a heap snapshot, which follows a full garbage collection. */
async function countReachable(...classes: readonly string[]): Promise<Record<string, number>> {
  const session = new Session();
  let text = "";
  session.connect();
  session.on("HeapProfiler.addHeapSnapshotChunk", ({ params }) => text += params.chunk);
  const taken = session.post("HeapProfiler.takeHeapSnapshot");
  // Deno 2.4's inspector answers in a turn of the event loop, and aborts if it is used in that turn.
  await nextTurn();
  await taken;
  await nextTurn();
  session.disconnect();
  const { snapshot: { meta }, nodes, strings } = JSON.parse(text);
  const counts = Object.fromEntries(classes.map((name) => [name, 0]));
  for (let at = 0; at < nodes.length; at += meta.node_fields.length) {
    const [type, name] = [meta.node_types[0][nodes[at]], strings[nodes[at + 1]]];
    if (type === "object" && classes.includes(name)) counts[name]! += 1;
  }
  return counts;
}

const nextTurn = () => new Promise((resolve) => setTimeout(resolve));

Deno.test("finished webhook requests leave no signals and no references to them", async () => {
  await using server = serve(() => new Response());
  const sender = new WebhookSender({ authorities: [] });
  const post = async () => assertEquals(await sender.post(alertTo(server.addr), "{}"), null);
  const count = () => countReachable("AbortSignal", "WeakRef");
  await post();
  const before = await count();
  for (let sent = 0; sent < 50; sent++) await post();
  let grown: readonly string[] = [];
  // The runtime drops its own weak references only after a collection.
  for (let collections = 0; collections < 5; collections++) {
    grown = Object.entries(await count()).filter(([name, now]) => now > before[name]!)
      .map(([name, now]) => `${name}: from ${before[name]} to ${now}`);
    if (grown.length === 0) break;
  }
  await sender.close();
  assertEquals(grown, []);
});

Deno.test("closing the webhook sender ends a request in flight, and every later one", async () => {
  const [arrived, answer] = [Promise.withResolvers<void>(), Promise.withResolvers<Response>()];
  await using server = serve(() => {
    arrived.resolve();
    return answer.promise;
  });
  const sender = new WebhookSender({ authorities: [] });
  const inFlight = sender.post(alertTo(server.addr), "{}");
  await arrived.promise;
  await sender.close();
  assertNotEquals(await inFlight, null);
  answer.resolve(new Response());
  assertNotEquals(await sender.post(alertTo(server.addr), "{}"), null);
  await sender.close();
});
