/** The backend that both hosts share. `/set?delay=MILLIS&status=CODE` changes its responses. */
import { sleepMillis } from "../../../src/cli/demo/lab/until.ts";

let settings = new URLSearchParams();

Deno.serve({ hostname: Deno.args[0], port: 8080, onListen: () => {} }, async (request) => {
  const { pathname, searchParams } = new URL(request.url);
  if (pathname === "/set") {
    settings = searchParams;
    return new Response();
  }
  await sleepMillis(Number(settings.get("delay") ?? 0));
  return new Response("shared\n", { status: Number(settings.get("status") ?? 200) });
});
