/** Checks that every command that prints the configuration redacts the same set of secrets. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { gunzipSync } from "node:zlib";
import { parseAgentMetadataXml } from "../../../src/engine/executor/mod.ts";
import { main } from "../../../src/cli/mod.ts";
import {
  formatConfigAsToml,
  parseConfig,
  redactConfig,
  redactToml,
} from "../../../src/config/mod.ts";
import { ok } from "../../../src/base/mod.ts";
import {
  addConfigRevisionRoutes,
  CONFIG_REVISIONS_URL_PATH,
  createStatusHttpApp,
} from "../../../src/views/status/mod.ts";
import { EMPTY, METADATA, parsed, TOML } from "./secret_config.ts";
import { HistoryRig, revisionOf } from "../daemon/history_rig.ts";
import { Rig } from "../engine/node/rig.ts";
import { n1, statusDocumentOf } from "../views/status/documents.ts";
import { exitedOutcome, type FakeIo, fakeIo, type FakeIoSetup } from "./fake_io.ts";

const secretsIn = (text: string): readonly string[] => [...new Set(text.match(/Hush\w*/g))].sort();

const OF_DB = ["HushMount", "HushPrivate", "HushSecondUrl", "HushTemplate", "HushUrl"];
const OF_IPMI = ["HushFence", "HushFencePrivate"];

async function hb(line: string, scene: FakeIoSetup = {}): Promise<string> {
  const io = fakeIo({
    documents: [statusDocumentOf()],
    activeConfig: TOML,
    files: { "/etc/hb/cluster.toml": TOML, "/c.toml": TOML },
    changes: {
      queryAgent: () => Promise.resolve(exitedOutcome(0, METADATA)),
      queryFenceMetadata: () => Promise.resolve(parseAgentMetadataXml(METADATA)),
      runTool: () => Promise.resolve({ status: 0, output: "" }),
    },
    ...scene,
  });
  using rig = new HistoryRig();
  const history = rig.open();
  history.record(revisionOf(1), EMPTY);
  history.record(revisionOf(2), TOML);
  await history.idle();
  const app = createStatusHttpApp(() => statusDocumentOf());
  addConfigRevisionRoutes(app, history, 0);
  const request: FakeIo["request"] = async (socket, method, path, body) => {
    if (!path.startsWith(CONFIG_REVISIONS_URL_PATH)) {
      return await io.request(socket, method, path, body);
    }
    const response = await app.request(path, {}, { by: null, uid: 0 });
    return ok({ status: response.status, body: await response.text() });
  };
  assertEquals(
    await main(line.split(" "), { ...io, request }),
    0,
    `${line}: ${io.complaints.join("\n")}`,
  );
  const archives = [...io.archives.values()].map((bytes) => gunzipSync(bytes).toString());
  return [...io.printed, ...io.complaints, ...archives].join("\n");
}

/**
 * The commands to test, each with the secret values that it must print if --show-secrets is given.
 */
const TOOLS: readonly (readonly [string, readonly string[]])[] = [
  ["pcs config", [...OF_IPMI, ...OF_DB]],
  ["pcs resource config", OF_DB],
  ["pcs stonith config", OF_IPMI],
  ["crm_resource -r db --query-xml", OF_DB],
  ["pcs cluster cib", ["HushArgument", ...OF_IPMI, ...OF_DB]],
  ["cibadmin --query", ["HushArgument", ...OF_IPMI, ...OF_DB]],
  ["crm configure show", ["HushArgument", ...OF_IPMI, ...OF_DB]],
];

Deno.test("pcs, crm, cibadmin and crm_resource redact secrets unless --show-secrets is given", async () => {
  for (const [line, secrets] of TOOLS) {
    assertEquals(secretsIn(await hb(`tool ${line}`)), [], line);
    const shown = await hb(`tool ${line} --show-secrets`);
    for (const secret of secrets) assertStringIncludes(shown, secret, line);
  }
});

Deno.test("the Pacemaker tools print unredacted parameters if a resource agent or DRBD handler calls them", async () => {
  for (const variable of ["OCF_RESOURCE_INSTANCE", "DRBD_RESOURCE"]) {
    for (const [line, secrets] of TOOLS) {
      const shown = await hb(`tool ${line}`, { environment: { [variable]: "db" } });
      for (const secret of secrets) assertStringIncludes(shown, secret, line);
    }
  }
});

Deno.test("crm_resource --get-parameter prints the real value", async () => {
  const activeConfig = TOML.replaceAll('"db"', '"nginx"');
  assertEquals(
    await hb("tool crm_resource -r nginx -g password", { activeConfig }),
    "HushTemplate",
  );
});

Deno.test("hb config and its diff redact secrets unless --secrets is given", async () => {
  for (
    const [line, activeConfig] of [
      ["config", TOML],
      ["config diff", EMPTY],
      ["config diff 1 2", TOML],
    ] as const
  ) {
    assertEquals(secretsIn(await hb(line, { activeConfig })), [], line);
    assertEquals(secretsIn(await hb(`${line} --secrets`, { activeConfig })), secretsIn(TOML), line);
  }
});

Deno.test("hb config diff prints comments only with --secrets", async () => {
  const commented = EMPTY.replace('name = "shop"', 'name = "shop" # was HushAfter') + `
# Until March, we logged in with HushProse.
# pin = "HushPin"
# headers = { X-Id = "HushHeader" }
# command = ["mysqladmin", "-pHushOption"]
`;
  for (const [activeConfig, file] of [[EMPTY, commented], [commented, EMPTY]] as const) {
    const scene = { activeConfig, files: { "/c.toml": file } };
    const diff = await hb("config diff", scene);
    assertEquals(secretsIn(diff), []);
    assertStringIncludes(diff, 'name = "shop" # ****');
    assertEquals(secretsIn(await hb("config diff --secrets", scene)), secretsIn(commented));
  }
});

Deno.test("the status, the history and the HTTP API contain no secret", async () => {
  const rig = new Rig(parsed(TOML));
  for (const name of rig.names) rig.start(name);
  rig.run(3000);
  const events = rig.reports(n1).map((event) => ({ wall: 0, event }));
  const document = statusDocumentOf(rig.daemons.get(n1)?.node.snapshot(rig.now), { events });
  for (
    const line of [
      "status",
      "status --json",
      "resource list",
      "config history",
      "tool crm_mon -1",
      "tool crm_mon --output-as=xml",
      "tool pcs status --full",
    ]
  ) assertEquals(secretsIn(await hb(line, { documents: [document] })), [], line);
  const app = createStatusHttpApp(() => document);
  let bodies = "";
  for (const { path } of app.routes.filter(({ path }) => !/[:*]/.test(path))) {
    bodies += await (await app.request(path, {}, { by: null, uid: null })).text();
  }
  assertStringIncludes(bodies, "heartbeat:Mail::--password::****");
  assertEquals(secretsIn(bodies), []);
});

Deno.test("the archive of hb report contains no secret", async () => {
  const report = await hb("report -o /tmp/report.tar.gz");
  assertStringIncludes(report, 'name = "ipmi"');
  assertEquals(secretsIn(report), []);
});

Deno.test("hb check --against reports a change to any secret without printing the secret", async () => {
  for (const secret of secretsIn(TOML)) {
    const activeConfig = TOML.replace(new RegExp(`${secret}\\b`), "HushOld");
    const preview = await hb("check /etc/hb/cluster.toml --against running", { activeConfig });
    assertStringIncludes(preview, "Applied on each node as soon as it reloads:", secret);
    assertEquals(secretsIn(preview), []);
  }
});

Deno.test("redactConfig and redactToml redact the same values", () => {
  assertEquals(
    formatConfigAsToml(parsed(redactToml(TOML, new Map()))),
    formatConfigAsToml(redactConfig(parsed(TOML))),
  );
});

Deno.test("hb reports an error if the redaction placeholder **** is used as a configuration value", async () => {
  const { problems } = parseConfig(await hb("config"), "cluster.toml");
  assertStringIncludes(
    problems.map(({ message }) => message).join(),
    "Redacted secret: **** occurs in",
  );
  const io = fakeIo({ documents: [statusDocumentOf()], activeConfig: TOML });
  for (
    const line of ["pcs resource update db", "crm configure primitive new ocf:heartbeat:Dummy"]
  ) {
    io.complaints.length = 0;
    assertEquals(await main(["tool", ...line.split(" "), "options=password=****"], io), 1);
    assertStringIncludes(io.complaints.join(), "options contains a redacted secret", line);
  }
});
