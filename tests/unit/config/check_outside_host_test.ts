/**
 * Tests the checks that this host provides what the [[alert]], [[run]] and [status] tables need.
 */
import { assertEquals } from "@std/assert";
import { checkConfigAgainstHost, type HostFacts, parseConfig } from "../../../src/config/mod.ts";
import { asNodeName } from "../../../src/model/mod.ts";

const TEXT = `[cluster]
name = "shop"
[[node]]
name = "node1"
[[alert]]
name = "chat"
webhook = "https://chat.example.org/hooks/x"
[[alert]]
name = "ops"
mail = ["ops@example.org"]
[[run]]
command = ["/opt/watch"]
user = "root"
[status]
tls = { certificate = "/c", key = "/k" }
token_file = "/t"
`;

const GOOD: HostFacts = {
  hostname: "node1",
  interfaces: [],
  keysFile: { exists: true, mode: 0o600, owner: 0, problem: null },
  fileExists: () => true,
  wayTo: (path) => [{ path, mode: 0o600, uid: 0, gid: 0 }],
  self: { uid: 0, gid: 0 },
  commandPath: () => null,
};

const check = (facts: Partial<HostFacts>): readonly string[] =>
  checkConfigAgainstHost(parseConfig(TEXT, "f"), asNodeName("node1"), { ...GOOD, ...facts }, "f")
    .map(({ severity, line, message }) => `${line} ${severity}: ${message}`);

Deno.test("checkConfigAgainstHost reports a missing sendmail, [[run]] program, TLS file or token file", () => {
  assertEquals(check({}), []);
  assertEquals(check({ fileExists: () => false }), [
    "10 warning: Alert ops cannot send mail from this host: /usr/sbin/sendmail does not " +
    "exist; install a mail server such as postfix",
    "12 warning: watch cannot run on this host: cannot find /opt/watch; copy it to this " +
    "host, or correct the name",
    "15 error: Cannot use /c in [status]: there is no such file; copy it to this host",
    "15 error: Cannot use /k in [status]: there is no such file; copy it to this host",
    "16 error: Cannot use /t in [status]: there is no such file; copy it to this host",
  ]);
});

Deno.test("checkConfigAgainstHost reports secrets that other users can read, and programs run as root that other users can modify", () => {
  const open = check({ wayTo: (path) => [{ path, mode: 0o646, uid: 0, gid: 0 }] });
  assertEquals(open.slice(2), [
    "7 warning: Non-root users can read the webhook of chat: chmod 600 f",
    "12 warning: Non-root users can modify the command of [[run]] watch: /opt/watch is " +
    "world-writable (mode 0646); chmod o-w /opt/watch",
    "15 warning: Non-root users can read /k: chmod 600 /k",
    "16 error: Cannot use /t in [status]: its mode is 0646, which is too permissive for a " +
    "secret; chmod 600 /t",
  ]);
});
