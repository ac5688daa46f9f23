/** Tests which answers of a site reject a deployment, against servers on loopback. */
import { assertEquals, assertMatch } from "@std/assert";
import { retestSites } from "../../../src/cli/deploy/sites.ts";
import type { Site } from "../../../src/model/mod.ts";

const IO = { pause: () => Promise.resolve() };
const address = "127.0.0.1";

/** Each site answers with its statuses in turn, and repeats the last. */
async function retest(...statuses: number[][]): ReturnType<typeof retestSites> {
  await using server = Deno.serve({ hostname: address, port: 0, onListen() {} }, ({ url }) => {
    const next = statuses[Number(new URL(url).hostname.slice(1))]!;
    return new Response(null, { status: next.length > 1 ? next.shift() : next[0] });
  });
  const { port } = server.addr;
  const sites = statuses.map((_, at): Site => ({ scheme: "http", name: `s${at}`, address, port }));
  return await retestSites(sites, IO);
}

Deno.test("a site that denies access is reported, and is not broken", async () => {
  const { broken, denied } = await retest([403], [200], [401], [400], [503, 403]);
  assertEquals(broken, null);
  assertMatch(denied.join(), /^http:..s0:[^,]* 403,http:..s3:[^,]* 400,http:..s4:[^,]* 403$/);
});

Deno.test("an access rule hides no broken site", async () => {
  for (const status of [404, 500, 502, 503]) {
    assertMatch((await retest([403], [status])).broken ?? "", RegExp(`s1.* ${status}$`));
  }
  assertEquals(await retest([502, 200]), { broken: null, denied: [] });
});

Deno.test("a zone is broken if its server fails, but not if it refuses the query", async () => {
  const [SERVFAIL, REFUSED] = [2, 5];
  for (const code of [SERVFAIL, REFUSED]) {
    const socket = Deno.listenDatagram({ transport: "udp", hostname: address, port: 0 });
    const served = (async () => {
      for await (const [packet, from] of socket) {
        packet.set([0x80, code], 2);
        await socket.send(packet, from);
      }
    })();
    const { port } = socket.addr as Deno.NetAddr;
    const zone: Site = { scheme: "dns", name: "lab.test", address, port };
    const { broken, denied } = await retestSites([zone], IO).finally(() => socket.close());
    await served;
    assertEquals([broken !== null, denied.length], code === REFUSED ? [false, 1] : [true, 0]);
  }
});
