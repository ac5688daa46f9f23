/** The last step of `hb setup` claims a request only if it sent one. */
import { assertEquals } from "@std/assert";
import { sendFinalRequest } from "../../../src/cli/setup/final_request.ts";
import { RootShellHost } from "../../../src/cli/ssh/host.ts";
import { asNodeName } from "../../../src/model/mod.ts";
import { fakeShell } from "./fake_shell.ts";

Deno.test("the final request distinguishes an answer, a failure and a mere connection", async () => {
  const [dns, https] = [{ dns: "10.0.0.9:53" }, { http: "https://10.0.0.9/" }];
  const client = { command: ["mysqladmin", "ping"] };
  const cases = [
    ["named", dns, { "/dev/udp": " 104 98 132 0 0 1 0 0 0 0 0 0\n" }, "answered"],
    ["unbound", dns, { "/dev/udp": "", "/dev/tcp": 0 }, "failed"],
    ["postfix", { smtp: "10.0.0.9:25" }, { QUIT: 0 }, "answered"],
    ["postfix", { smtp: "10.0.0.9:25" }, { QUIT: 124, "/dev/tcp": 0 }, "failed"],
    ["nginx", https, { "command -v curl": 0, "--connect-to": "HTTP/2 200\r\n" }, "answered"],
    ["nginx", https, { "command -v curl": 0, "--connect-to": "HTTP/2 502\r\n" }, "failed"],
    ["nginx", https, { "command -v curl": 1, "/dev/tcp": 0 }, "untested"],
    ["mariadb", client, { "hb-request": 0 }, "answered"],
    ["mariadb", client, { "hb-request": 1, "/dev/tcp": 0 }, "failed"],
    ["mariadb", client, { "hb-request": 127, "/dev/tcp": 0 }, "untested"],
    ["app", { tcp: "10.0.0.9:1" }, { "/dev/tcp": 0 }, "untested"],
    ["app", undefined, { "ping -n": 0 }, "untested"],
  ] as const;
  for (const [unit, keys, replies, expected] of cases) {
    const check = keys && { ...keys, interval: 1000, timeout: 1000, rise: 1, fall: 2 };
    const host = new RootShellHost(asNodeName("n2"), fakeShell("2", replies));
    const result = await sendFinalRequest(host, { vip: "10.0.0.9", unit, check, port: keys && 1 });
    const outcome = !result.ok ? "failed" : result.value.untested ? "untested" : "answered";
    assertEquals(outcome, expected, `${unit} ${JSON.stringify(replies)}`);
  }
});
