import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import { ok } from "../../../src/base/mod.ts";
import type { ConfigRevision } from "../../../src/model/mod.ts";
import {
  addConfigRevisionRoutes,
  CONFIG_REVISIONS_URL_PATH,
  createStatusHttpApp,
} from "../../../src/views/status/mod.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";
import { HistoryRig, revisionOf } from "../daemon/history_rig.ts";
import { statusDocumentOf } from "../views/status/documents.ts";
import { exitedOutcome, fakeIo } from "./fake_io.ts";

const textOf = (seconds: number): string =>
  `[cluster]\nname = "shop"\ndeadtime = "${seconds}s"\n${TWO_NODES}`;

type Stored = readonly [ConfigRevision, string];
const stored = (...numbers: readonly number[]): readonly Stored[] =>
  numbers.map((number) => [revisionOf(number), textOf(10 + number)]);

const METADATA =
  `<resource-agent name="Dummy"><parameters><parameter name="pin" private="1"/></parameters></resource-agent>`;

async function hb(line: string, revisions: readonly Stored[], { file = "", uid = 0 } = {}) {
  using rig = new HistoryRig();
  const history = rig.open();
  for (const [revision, text] of revisions) history.record(revision, text);
  await history.idle();
  const app = createStatusHttpApp(() => statusDocumentOf());
  addConfigRevisionRoutes(app, history, 0);
  const io = fakeIo({
    documents: [statusDocumentOf()],
    activeConfig: revisions.at(-1)?.[1],
    files: { "/c.toml": file },
  });
  const code = await main(["config", ...line.split(" ")], {
    ...io,
    queryAgent: () => Promise.resolve(exitedOutcome(0, METADATA)),
    request: async (socket, method, path, body) => {
      if (!path.startsWith(CONFIG_REVISIONS_URL_PATH)) {
        return await io.request(socket, method, path, body);
      }
      const response = await app.request(path, {}, { by: null, uid });
      return ok({ status: response.status, body: await response.text() });
    },
  });
  return { code, output: [...io.printed, ...io.complaints].join("\n") };
}

Deno.test("hb config history lists the stored revisions, and the numbers of the revisions that this node lacks", async () => {
  const { output } = await hb("history", stored(2, 3, 7));
  assertMatch(output, /^3 +2023-11-1\d \d\d:\d\d:20 +alice \(uid 1001\) +n2 +change 3$/m);
  assertStringIncludes(output, "Revisions missing on this node: 1, 4-6\n");
  assertEquals(JSON.parse((await hb("history --json", stored(3))).output), {
    revisions: [{ ...revisionOf(3), label: "3", superseded: false }],
    missing: [{ from: 1, to: 2 }],
  });
});

Deno.test("if two configuration revisions have the same number, hb config history lists the superseded revision under a label such as 2.2", async () => {
  for (const next of [2, 3]) {
    const revisions: readonly Stored[] = [...stored(1), [
      revisionOf(2, { digest: "lost" }),
      textOf(50),
    ], ...stored(next)];
    assertMatch((await hb("history", revisions)).output, /^2\.2 .*superseded/m);
    assertStringIncludes((await hb("diff 1 2.2", revisions)).output, '+deadtime = "50s"');
    assertNotMatch((await hb("diff 1 2", revisions)).output, /50s/);
  }
});

Deno.test("hb config diff compares stored revisions, the active configuration and the file on disk", async () => {
  for (
    const [line, from, to] of [
      ["diff", 13, 20],
      ["diff 1", 11, 13],
      ["diff 2 1", 12, 11],
      ["diff 1 file", 11, 20],
    ] as const
  ) {
    const { code, output } = await hb(line, stored(1, 2, 3), { file: textOf(20) });
    assertEquals(code, 0);
    assertStringIncludes(
      output,
      `@@ -1,6 +1,6 @@\n [cluster]\n name = "shop"\n-deadtime = "${from}s"\n+deadtime = "${to}s"\n [[node]]`,
    );
  }
});

const withSecrets = (secret: string): string => `${textOf(10)}[[resource]]
name = "db"
agent = "ocf:heartbeat:Dummy"
[resource.params]
# password = "${secret}0"
token = """
${secret}1
${secret}2"""
pin = '${secret}3' # ${secret}3
url = "http://u:\\u0041${secret}4@h/"
password = "${secret}5"
[[resource]]
name = "old"
agent = "heartbeat:Mail::--password::${secret}6"
check = { http = "http://h/?id=${secret}10", headers = { X-Id = "${secret}11" } }
[[fence]]
name = "power"
agent = "command"
command = ["/usr/bin/power", "--password",
  "${secret}7"]
[[alert]]
name = "chat"
webhook = "https://chat.example.org/${secret}8"
headers = { X-Id = "${secret}9" }
`;

Deno.test("hb config diff shows that a secret changed without printing it", async () => {
  const revisions: readonly Stored[] = [[revisionOf(1), withSecrets("sesame")]];
  const file = withSecrets("hunter");
  const { output } = await hb("diff", revisions, { file });
  assertNotMatch(output, /sesame|hunter/);
  assertMatch(output, /^-password = "\*{4}"$[^]*^\+password = "\*{4}"\n \[\[resource/m);
  assertStringIncludes(
    (await hb("diff --secrets", revisions, { file })).output,
    '+password = "hunter5"',
  );
  const windows = await hb("diff", revisions, { file: `\uFEFF${file.replaceAll("\n", "\r\n")}` });
  assertEquals(windows.code, 0);
  assertNotMatch(windows.output, /sesame|hunter/);
  const invalid = await hb("diff", revisions, { file: "password = hunter\n" });
  assertEquals(invalid.code, 78);
  assertStringIncludes(invalid.output, "/c.toml has an error at line 1, column");
  assertNotMatch(invalid.output, /hunter/);
});

Deno.test("hb config rollback returns to the previous revision, or to the given one", async () => {
  assertStringIncludes((await hb("rollback --dry-run", stored(1, 2, 3))).output, "13s -> 12s");
  assertStringIncludes((await hb("rollback 1 --dry-run", stored(1, 2, 3))).output, "13s -> 11s");
  assertStringIncludes((await hb("rollback --yes --dry-run", stored(1, 2))).output, "12s -> 11s");
});

Deno.test("hb config rollback and diff explain why a requested revision is unavailable", async () => {
  for (
    const [line, revisions, code, reason] of [
      ["rollback", stored(1), 1, "no earlier revision"],
      ["rollback", stored(1, 4), 1, "the revision before 4 is not stored"],
      ["rollback 2", stored(1, 4), 1, "try another node"],
      ["diff 9", stored(1), 1, "the latest revision on this node is 1"],
      ["diff last", stored(1), 64, 'not "last"'],
      ["rollback file", stored(1), 64, 'not "file"'],
    ] as const
  ) {
    const result = await hb(line, revisions);
    assertEquals(result.code, code, line);
    assertStringIncludes(result.output, reason);
  }
});

Deno.test("only root can read the text of a revision", async () => {
  assertEquals((await hb("history", stored(1, 2), { uid: 1001 })).code, 0);
  assertMatch(
    (await hb("diff 1", stored(1, 2), { uid: 1001 })).output,
    /^Cannot read revision 1: only root/,
  );
});
