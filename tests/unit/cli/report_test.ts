/** `hb report`: the contents of the archive, which must include no secret. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { gunzipSync } from "node:zlib";
import { main } from "../../../src/cli/mod.ts";
import { ok, refuse } from "../../../src/base/mod.ts";
import { n2, statusDocumentOf } from "../views/status/documents.ts";
import type { CliIo } from "../../../src/cli/io.ts";
import { fakeIo, type FakeIoSetup } from "./fake_io.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";

const SECRETS = {
  key: "0707070707070707070707070707070707070707070707070707070707070707",
  password: "correct-horse",
  token: "tok-1234567890",
  fence: "ipmi-secret",
  mount: "smb-secret",
  user: "carol:s3cr3t",
};

const TOML = `[cluster]
name = "shop"
keys = "/keys"
[status]
listen = ":7694"
${TWO_NODES}[[resource]]
name = "db"
agent = "ocf:heartbeat:mysql"
params = { test_passwd = "${SECRETS.password}", user = "root" }
[[resource]]
name = "disk"
agent = "ocf:heartbeat:Filesystem"
params = { options = "username=x,password=${SECRETS.mount}", device = "//a/b", directory = "/b" }
[[fence]]
name = "ipmi"
agent = "fence_ipmilan"
nodes = ["n1", "n2"]
params = { ip = "10.0.0.5", password = "${SECRETS.fence}" }
`;

/** Returns the files of a tar.gz archive by path, without the top-level directory. */
function unpacked(bytes: Uint8Array): ReadonlyMap<string, string> {
  const all = new Uint8Array(gunzipSync(bytes));
  const files = new Map<string, string>();
  const text = (from: number, to: number) => new TextDecoder().decode(all.subarray(from, to));
  for (let at = 0; all[at] !== 0;) {
    const path = text(at, at + 100).replace(/\0.*/s, "");
    const size = Number.parseInt(text(at + 124, at + 135), 8);
    const blank = all.slice(at, at + 512).fill(32, 148, 156);
    assertEquals(Number.parseInt(text(at + 148, at + 154), 8), blank.reduce((a, b) => a + b, 0));
    files.set(path.slice(path.indexOf("/") + 1), text(at + 512, at + 512 + size));
    at += 512 + Math.ceil(size / 512) * 512;
  }
  return files;
}

async function report(scene: FakeIoSetup = {}) {
  const io = fakeIo({
    documents: [statusDocumentOf()],
    activeConfig: TOML,
    files: {
      "/etc/hb/cluster.toml": TOML,
      "/keys": `key-1 ${SECRETS.key}\n`,
      "/var/lib/hb/history.jsonl": `{"at":1,"event":{"kind":"left"},"text":"${SECRETS.fence}"}`,
    },
    ...scene,
    changes: {
      runTool: ([name]) =>
        Promise.resolve({
          status: 0,
          output: [
            `${name} says --token ${SECRETS.token}, https://${SECRETS.user}@hook/x`,
            `Authorization: Bearer ${SECRETS.token}`,
            `webhook_token = "${SECRETS.token}"`,
            `{"apiKey": "${SECRETS.token}"}`,
          ].join("\n"),
        }),
      getText: (url) =>
        Promise.resolve(
          url.startsWith("http://n2:7694/api/v1/status")
            ? ok(JSON.stringify({ ...statusDocumentOf(), madeBy: "n2" }))
            : refuse("no answer"),
        ),
      ...scene.changes,
    },
  });
  const code = await main(["report", "-o", "/tmp/r.tar.gz"], io);
  const bytes = io.archives.get("/tmp/r.tar.gz");
  return { code, io, files: bytes === undefined ? new Map() : unpacked(bytes) };
}

Deno.test("hb report collects every node's status, the configuration and the host's logs", async () => {
  const { code, io, files } = await report();
  assertEquals(code, 0, io.complaints.join("\n"));
  assertMatch(io.printed.join(), /^\/tmp\/r\.tar\.gz: \d+ files, with the status of n1, n2;/);
  for (const name of ["n1", "n2"]) {
    assertStringIncludes(files.get(`${name}/status.txt`) ?? "", "Cluster Summary:");
    assertEquals(JSON.parse(files.get(`${name}/status.json`) ?? "").snapshot.cluster, "shop");
  }
  assertStringIncludes(files.get("config/cluster.toml") ?? "", 'test_passwd = "****"');
  assertStringIncludes(files.get("config/in_force.toml") ?? "", 'name = "db"');
  assertStringIncludes(files.get("config/check.txt") ?? "", "Number of nodes that run a resource");
  assertStringIncludes(files.get("host/journal.txt") ?? "", "$ journalctl --unit=hb");
  const printed = files.get("README.txt") ?? "";
  for (const path of files.keys()) {
    const generic = path.replace(/^n\d\//, "NODE/").replace(/^(config|host)\/.*/, "$1/");
    assert(
      path === "README.txt" || printed.includes(`  ${generic} `),
      `${path} is not in README.txt`,
    );
  }
});

const COMMANDS = [
  "mysqladmin -uroot -pHush1 ping",
  "curl -u admin:Hush2 http://127.0.0.1/Hush3?key=Hush4",
  "redis-cli -a Hush5 ping",
  "MYSQL_PWD=Hush6 mysql",
  "/opt/login admin Hush7",
];
const WITH_COMMANDS = TOML +
  COMMANDS.map((command, at) =>
    `[[resource]]\nname = "c${at}"\nagent = "ocf:hb:check"\nparams = { command = "${command}" }\n`
  ).join("") + `[[fence]]
name = "own"
agent = "command"
command = ["/bin/ipmitool", "-P", "Hush8"]
[[run]]
name = "tunnel"
user = "root"
command = ["/opt/tunnel", "Hush9"]
[[alert]]
name = "chat"
command = "/bin/true"
recipients = ["https://127.0.0.1/services/Hush10"]
`;

for (
  const [state, file] of [
    ["valid", WITH_COMMANDS],
    ["broken", `${WITH_COMMANDS}pin = "Hush11`],
  ] as const
) {
  Deno.test(`hb report redacts command arguments and URL paths of a ${state} cluster.toml`, async () => {
    const error =
      '/etc/hb/cluster.toml:9:3: error: Cannot read pin = "Hush12: write pin = "Hush12"';
    const log = [...COMMANDS, "wrong password Hush8", SECRETS.fence, error];
    const history = log.map((text) => JSON.stringify({ at: 1, text, event: { kind: "left" } }));
    const { files } = await report({
      activeConfig: WITH_COMMANDS,
      files: { "/etc/hb/cluster.toml": file, "/var/lib/hb/history.jsonl": history.join("\n") },
      changes: { runTool: () => Promise.resolve({ status: 0, output: log.join("\n") }) },
    });
    for (const [path, text] of files) {
      assertEquals(text.match(/.*(Hush|ipmi-secret).*/g), null, path);
    }
    assertStringIncludes(files.get("config/in_force.toml"), 'command = "redis-cli ****"');
    assertStringIncludes(files.get("host/journal.txt"), "cluster.toml:9:3: error: ****");
    assertEquals(files.get("n1/history.jsonl").split("\n").map(JSON.parse).length, log.length);
    assert(files.has("n2/status.txt"));
  });
}

Deno.test("hb report fetches another node's data by SSH, even if its daemon is stopped", async () => {
  for (const documents of [[statusDocumentOf({}, { madeBy: n2 })], []]) {
    const asked: unknown[] = [];
    const runTool: CliIo["runTool"] = ([name]) =>
      Promise.resolve({ status: 0, output: `${name} on n1` });
    const run = async () => {
      const there = fakeIo({
        documents,
        files: { "/etc/hb/cluster.toml": TOML, "/keys": `key-1 ${SECRETS.key}\n` },
        changes: {
          hostname: () => "n2",
          runTool: ([tool]) =>
            Promise.resolve({ status: 0, output: `${tool} on n2\n\u001b[1mé ${SECRETS.fence}` }),
        },
      });
      assertEquals(await main(["report", "--here"], there), 0);
      return { status: 0, stderr: "", stdout: `Welcome to n2!\n${there.printed.join("\n")}` };
    };
    const openRootShell: CliIo["openRootShell"] = (...args) => {
      asked.push(...args);
      return Promise.resolve(ok({ run, close: () => Promise.resolve(void asked.push("closed")) }));
    };
    const { io, files } = await report({ changes: { runTool, openRootShell } });
    assertEquals(asked, ["n2", { isBatch: true }, "closed"]);
    assertStringIncludes(files.get("host/network.txt") ?? "", "ip on n1");
    assertStringIncludes(files.get("n2/host/network.txt") ?? "", "ip on n2\n\u001b[1mé ****");
    const isThere = documents.length > 0;
    assertEquals(files.has("n2/status.txt"), isThere);
    assertStringIncludes(io.printed.join(), isThere ? "status of n1, n2;" : "status of n1;");
    if (!isThere) assertMatch(files.get("missing.txt") ?? "", /^n2: .*n2\/missing\.txt$/m);
  }
});

Deno.test("hb report redacts secrets in the configuration, the history and tool output", async () => {
  const { files } = await report();
  for (const [path, text] of files) {
    for (const [name, secret] of Object.entries(SECRETS)) {
      assert(!text.includes(secret), `${path} has the ${name}`);
    }
  }
});

Deno.test("hb report succeeds and lists what is missing if there is no daemon, configuration or history", async () => {
  const { code, files } = await report({ documents: [], files: {} });
  assertEquals(code, 0);
  assertMatch(files.get("missing.txt") ?? "", /n1: Cannot talk to the daemon/);
  assertMatch(files.get("config/check.txt") ?? "", /there is no such file/);
});

Deno.test("hb report keeps its files' names on a host with a long name", async () => {
  const [usual, long] = [
    await report(),
    await report({ changes: { hostname: () => "h".repeat(63) } }),
  ];
  const endings = ({ files }: typeof usual) =>
    new Set([...files.keys()].map((one) => one.replace(/.*\//, "")));
  assertEquals(endings(usual).difference(endings(long)), new Set());
});
