/** Tests the connection limits and the eviction of idle clients. */
import { assertEquals } from "@std/assert";
import { HttpConnectionLimiter } from "../../../src/daemon/http/connections.ts";

function limitedConnections(most: number, mostOf: number) {
  const gone: string[] = [];
  const clients = new HttpConnectionLimiter({ maxTotal: most, maxPerPeer: () => mostOf });
  const come = (name: string, peer = name) => {
    const client = { peer, disconnect: () => gone.push(name) };
    return { client, isIn: clients.accept(client) };
  };
  return { clients, gone, come };
}

Deno.test("if a client exceeds its connection limit, the server closes that client's oldest idle connection", () => {
  const { clients, gone, come } = limitedConnections(10, 2);
  come("a1", "a");
  come("b1", "b");
  come("a2", "a");
  assertEquals(come("a3", "a").isIn, true);
  assertEquals(gone, ["a1"]);
  assertEquals(clients.count, 3);
  assertEquals(clients.rejected, 1);
});

Deno.test("the oldest idle connection is evicted when the total limit is exceeded", () => {
  const { gone, come } = limitedConnections(2, 2);
  for (const name of ["a", "b", "c", "d"]) come(name);
  assertEquals(gone, ["a", "b"]);
});

Deno.test("at the connection limit, the server closes only idle connections, and rejects a new client if every connection is busy", () => {
  const { clients, gone, come } = limitedConnections(2, 2);
  const [a, b] = [come("a"), come("b")];
  clients.markBusy(a.client);
  assertEquals(come("c").isIn, true);
  assertEquals(gone, ["b"]);
  clients.remove(b.client);
  const d = come("d");
  assertEquals(gone, ["b", "c"]);
  clients.markBusy(d.client);
  assertEquals(come("e").isIn, false);
  assertEquals(clients.count, 2);
  assertEquals(clients.rejected, 3);
});

Deno.test("at the connection limit, the server closes the connection that has been idle longest, not the one that was opened first", () => {
  const { clients, gone, come } = limitedConnections(2, 2);
  const a = come("a");
  come("b");
  clients.markBusy(a.client);
  clients.markIdle(a.client);
  come("c");
  assertEquals(gone, ["b"]);
});
