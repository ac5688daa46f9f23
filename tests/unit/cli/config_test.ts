/** `hb config`: prints the active configuration as a cluster.toml, with its secrets redacted. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import { statusDocumentOf } from "../views/status/documents.ts";
import { exitedOutcome, fakeIo } from "./fake_io.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";

const ACTIVE_CONFIG = `[cluster]
name = "shop"
${TWO_NODES}[[resource]]
name = "db"
agent = "ocf:heartbeat:Dummy"
params = { password = "x", pin = "4711", url = "http://u:sesame@h/", user = "u" }
[[resource]]
name = "old"
agent = "heartbeat:Mail::--password hunter2"
[[fence]]
name = "power"
agent = "command"
command = ["/usr/bin/power", "--token=abcdef"]
params = { api_key = "k1" }
[[resource]]
name = "site"
agent = "lsb:site"
check = { http = "http://h/up?id=sesame", headers = { X-Id = "sesame" } }
[[resource]]
name = "cache"
agent = "lsb:cache"
check = { command = ["ping-cache", "--password", "sesame"] }
preflight = ["test-cache", "--password", "sesame"]
[[alert]]
name = "chat"
webhook = "https://chat.example.org/hooks/sesame"
headers = { X-Token = "t1" }
`;

const METADATA = `<resource-agent name="Dummy"><parameters>
<parameter name="pin" private="1"><content type="string"/></parameter>
</parameters></resource-agent>`;

async function config(...more: readonly string[]) {
  const io = fakeIo({
    documents: [statusDocumentOf()],
    activeConfig: ACTIVE_CONFIG,
    changes: { queryAgent: () => Promise.resolve(exitedOutcome(0, METADATA)) },
  });
  const code = await main(["config", ...more], io);
  return { code, text: io.printed.join("\n"), complaints: io.complaints };
}

Deno.test("hb config prints the active configuration with defaults and redacts secrets", async () => {
  const { code, text } = await config();
  assertEquals(code, 0);
  assertStringIncludes(text, '\nkeepalive = "1s"\n');
  assertStringIncludes(
    text,
    'params = { password = "****", pin = "****", url = "http://u:****@h/", user = "u" }',
  );
  assertStringIncludes(text, 'agent = "heartbeat:Mail::--password ****"');
  assertStringIncludes(text, 'command = ["/usr/bin/power", "--token=****"]');
  assertStringIncludes(text, 'params = { api_key = "****" }');
  assertEquals(text.split("\n").filter((line) => /^(check|preflight) .*sesame/.test(line)), []);
  assertStringIncludes(text, 'http = "http://h/up?****"');
  assertStringIncludes(text, 'webhook = "https://chat.example.org/****"');
  assertStringIncludes(text, 'headers = { X-Token = "****" }');
});

Deno.test("hb config --secrets prints a file that is equivalent to the active configuration", async () => {
  const { text } = await config("--secrets");
  assertStringIncludes(text, 'password = "x", pin = "4711", url = "http://u:sesame@h/"');
  const io = fakeIo({ files: { "/c.toml": text } });
  assertEquals(await main(["check", "/c.toml", "--print", "--node", "n1"], io), 0);
  assertEquals(io.printed.join("\n"), text);
});

Deno.test("hb config fails and prints no configuration if the active configuration has a key that this version does not support", async () => {
  const io = fakeIo({
    documents: [statusDocumentOf()],
    activeConfig: `${ACTIVE_CONFIG}tomorrow = 1\n`,
  });
  assertEquals(await main(["config"], io), 1);
  assertEquals(io.printed, []);
  assertStringIncludes(
    io.complaints.join(),
    "Cannot print the active configuration: this version of hb cannot",
  );
});
