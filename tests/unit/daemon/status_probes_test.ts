/** Tests that other clients of the status port cannot crowd out a load balancer's probe. */
import { assert, assertEquals } from "@std/assert";
import { StatusHttpServer } from "../../../src/daemon/http/status_endpoint.ts";

Deno.test("/active answers while other requests occupy every connection", async () => {
  const [full, release] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  let waiting = 0;
  const server = new StatusHttpServer(async ({ url }) => {
    if (url.endsWith("/active")) return new Response("active");
    if (++waiting === 8) full.resolve();
    await release.promise;
    return new Response("status");
  }, (problem) => assert(false, problem));
  await server.configure({ listen: { hostname: "127.0.0.1", port: 0 } });
  const get = (path: string) =>
    fetch(`http://127.0.0.1:${server.address()?.port}${path}`)
      .then((response) => response.text(), () => "refused");
  const busy = Array.from({ length: 8 }, () => get("/api/v1/status"));
  try {
    await full.promise;
    assertEquals([await get("/api/v1/status"), await get("/active")], ["refused", "active"]);
  } finally {
    release.resolve();
    await Promise.all(busy);
    await server.close();
  }
});
