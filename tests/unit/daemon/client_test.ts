/** Tests the TCP and HTTP client helpers against a local server. */
import { assertEquals, assertMatch } from "@std/assert";
import { acceptsTcpConnection, fetchUrlAsText } from "../../../src/host/mod.ts";
import { freePort } from "./free_port.ts";

Deno.test("the TCP and HTTP client helpers distinguish a successful request, status 503 and a refused connection", async () => {
  const port = freePort();
  const server = Deno.serve(
    { hostname: "127.0.0.1", port, onListen: () => {} },
    ({ url }) => new Response("héllo", { status: url.endsWith("/no") ? 503 : 200 }),
  );
  const url = `http://127.0.0.1:${port}`;
  assertEquals(await acceptsTcpConnection("127.0.0.1", port, 60_000), true);
  assertEquals(await fetchUrlAsText(`${url}/`, 60_000), { ok: true, value: "héllo" });
  assertEquals(await fetchUrlAsText(`${url}/no`, 60_000), {
    ok: false,
    problem: "the server returned HTTP status 503",
  });
  await server.shutdown();
  assertEquals(await acceptsTcpConnection("127.0.0.1", port, 60_000), false);
  const refused = await fetchUrlAsText(`${url}/`, 60_000);
  assertMatch(refused.ok ? "" : refused.problem, /refused/i);
});
