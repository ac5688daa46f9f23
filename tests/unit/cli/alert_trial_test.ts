/** `hb alert test`, through the control routes and the daemon's dispatcher. */
import { assertEquals, assertMatch } from "@std/assert";
import { ok, refuse } from "../../../src/base/mod.ts";
import { main } from "../../../src/cli/mod.ts";
import { AlertDispatcher } from "../../../src/daemon/alert/alerts.ts";
import { type AlertConfig, asNodeName } from "../../../src/model/mod.ts";
import { alertForTest, createControlApp } from "../../../src/views/status/mod.ts";
import { alert, onListen } from "../daemon/alerts_rig.ts";
import { statusDocumentOf } from "../views/status/documents.ts";
import { fakeIo } from "./fake_io.ts";
import { fakeShell } from "./fake_shell.ts";

/** @param peer the reply of n2 to the test, or null if SSH fails. */
async function run(
  line: string,
  target: AlertConfig,
  peer: string | number | null = null,
): Promise<string> {
  const dispatcher = new AlertDispatcher(() => {});
  const app = createControlApp(() => statusDocumentOf(), () => Promise.resolve(null), {
    config: () => "",
    clusterState: () => null,
    uid: 0,
    testAlert: (name, id) =>
      name === target.name
        ? dispatcher.test(alertForTest("web", asNodeName("n1")), target, id)
        : null,
  });
  const io = fakeIo({
    changes: {
      pause: () => new Promise((resolve) => setTimeout(resolve, 5)),
      request: async (_socket, method, path, body) => {
        const response = await app.request(path, { method, body: JSON.stringify(body) });
        return ok({ status: response.status, body: await response.text() });
      },
      openRootShell: () =>
        Promise.resolve(
          peer === null
            ? refuse("no route")
            : ok(fakeShell("2", { "uname -n": "n2", "hb alert test --local": peer })),
        ),
    },
  });
  const status = await main(`alert test ${line}`.split(" "), io);
  await dispatcher.close();
  return [`[${status}]`, ...io.printed, ...io.complaints].join("\n");
}

Deno.test("hb alert test posts once, and reports the webhook's answer", async () => {
  const kinds: string[] = [];
  let status = 503;
  await using server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen }, async (request) => {
    kinds.push((await request.json()).kind);
    return new Response("", { status });
  });
  const target = alert(null, { name: "chat", webhook: `http://127.0.0.1:${server.addr.port}/` });
  assertMatch(await run("chat --local", target), /^\[1\]\nn1: FAILED: .*503$/);
  status = 200;
  assertMatch(await run("chat --local", target), /^\[0\]\nn1: the webhook accepted[^\n]*$/);
  assertMatch(await run("other", target), /^\[1\].*there is no alert other$/s);
  assertEquals(kinds, ["test", "test"]);
});

Deno.test("hb alert test succeeds only if every node has delivered the alert", async () => {
  const [good, bad] = [alert("/bin/true"), alert("/bin/false")];
  assertMatch(await run("mail", good, "n2: done"), /^\[0\]\nn1: the command.*\nn2: done$/);
  assertMatch(await run("mail", bad, "n2: done"), /^\[1\].*n2: done.*n1: FAILED/s);
  assertMatch(await run("mail", good, 1), /^\[1\]/);
  assertMatch(await run("mail", good), /^\[1\].*no route.*Not tested: n2/s);
  assertMatch(await run("mail", good, 64), /^\[1\].*too old.*Not tested: n2/s);
});
