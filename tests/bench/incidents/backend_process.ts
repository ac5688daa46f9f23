/** The backend that both hosts share. `/set?delay=MILLIS&status=CODE&rate=SHARE` changes its responses. */
import { Random } from "../../../src/base/random.ts";
import { sleepMillis } from "../../../src/cli/demo/lab/until.ts";

const random = new Random(1);
let settings = new URLSearchParams();

Deno.serve({ hostname: Deno.args[0], port: 8080, onListen: () => {} }, async (request) => {
  const { pathname, searchParams } = new URL(request.url);
  if (pathname === "/set") {
    settings = searchParams;
    return new Response();
  }
  await sleepMillis(Number(settings.get("delay") ?? 0));
  const isHit = random.chance(Number(settings.get("rate") ?? 1));
  return new Response("shared\n", { status: Number(isHit && settings.get("status") || 200) });
});
