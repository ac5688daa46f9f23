/** Exports the configuration in every format, and imports it again with and without edits. */
import { assert, assertEquals, assertMatch, assertNotEquals, assertNotMatch } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import { parseAgentMetadataXml } from "../../../src/engine/executor/mod.ts";
import { parsePcsBatchFile } from "../../../src/interop/cib/mod.ts";
import { statusDocumentOf } from "../views/status/documents.ts";
import { exitedOutcome, fakeIo } from "./fake_io.ts";
import { EMPTY, METADATA, parsed, TOML } from "./secret_config.ts";

const SHOP = `${EMPTY}
[defaults]
migration_threshold = 3
[[template]]
name = "base"
agent = "ocf:heartbeat:Dummy"
params = { size = "big" }
check = { command = ["/bin/true"] }
# See https://wiki.example.org/app
[[resource]]
\tname = "app"
template = "base"
migration_threshold = "INFINITY"
critical = false
params = { colour = "red", options = 'user=shop,password=Hush,ro', token = """Hush1
Hush2""" }
[[resource]]
name = "vip"
agent = "hb:vip"
params = { address = "10.0.0.100/24" }
[[fence]]
name = "pdu"
agent = "fence_apc"
params = { username = "admin", password = 123456 }
delay = { n1 = "17s" }
timeout = "97s"
retries = 4
monitor = "7m"
`;

const DIRECTORY = new URL("../../../config/", import.meta.url);
const CONFIGS = new Map([
  ...[...Deno.readDirSync(DIRECTORY)].filter(({ name }) => name.endsWith(".toml"))
    .map(({ name }) => [name, Deno.readTextFileSync(new URL(name, DIRECTORY))] as const),
  ["every kind of secret", TOML],
  ["a template and a fence delay", SHOP],
]);

const PROPERTIES = { "cluster-infrastructure": "hb", "symmetric-cluster": "true", db_INFO: "n1" };

/** Runs hb with `file` as /f. `text` is the configuration that results. */
async function hb(line: string, activeConfig: string, file = "", properties = PROPERTIES) {
  let saved: string | undefined;
  const io = fakeIo({
    documents: [statusDocumentOf({ properties })],
    activeConfig,
    files: { "/f": file },
    changes: {
      queryAgent: () => Promise.resolve(exitedOutcome(0, METADATA)),
      queryFenceMetadata: () => Promise.resolve(parseAgentMetadataXml(METADATA)),
      writeBytes: (_, bytes) => (saved = new TextDecoder().decode(bytes), Promise.resolve(null)),
    },
  });
  const code = await main(line.split(" "), io);
  const sent = io.requests.find((one) => one.kind === "changeConfig")?.text;
  return {
    text: sent ?? (code === 0 ? activeConfig : null),
    output: saved ?? `${io.printed.join("\n")}\n`,
    errors: io.complaints.join("\n"),
  };
}

type Route = readonly [save: string, load: string];
type Edit = readonly [from: string | RegExp, to: string];

const CRM: Route = ["tool crm configure show", "tool crm configure load update /f"];
const PUSH: Route = ["tool pcs cluster cib", "tool pcs cluster cib-push /f"];
const APPLY: Route = [PUSH[0], "apply /f"];
const RESOLVED: Route = ["config", "apply /f"];

async function reimport([save, load]: Route, text: string, ...edits: readonly Edit[]) {
  let { output } = await hb(save, text);
  for (const edit of edits) {
    assertNotEquals(output.replace(...edit), output, `${save} lacks ${edit[0]}`);
    output = output.replace(...edit);
  }
  return await hb(load, text, output);
}

async function imported(...args: Parameters<typeof reimport>): Promise<string> {
  const { text, errors } = await reimport(...args);
  assert(text !== null, `${args[0]}: ${errors}`);
  return text;
}

async function assertRefused(run: ReturnType<typeof hb>, message: RegExp): Promise<void> {
  const { text, errors } = await run;
  assertEquals(text, null);
  assertMatch(errors, message);
}

for (const [name, text] of CONFIGS) {
  Deno.test(`importing an unedited export changes nothing: ${name}`, async () => {
    for (const [save, load] of [CRM, PUSH, APPLY]) {
      for (const option of ["", " --show-secrets", ...save === CRM[0] ? [] : [" /f"]]) {
        assertEquals(await imported([save + option, load], text), text, save + option);
      }
    }
    for (const save of ["config", "config --secrets"]) {
      assertEquals(parsed(await imported([save, "apply /f"], text)), parsed(text), save);
    }
  });

  Deno.test(`redefining the listed crm primitives keeps their settings: ${name}`, async () => {
    const edit: Edit = [/^primitive \S+ \S+/gm, "$& description=edited"];
    assertEquals(parsed(await imported(CRM, text, edit)), parsed(text));
  });
}

Deno.test("every import applies an edit and keeps the redacted secrets", async () => {
  for (const route of [CRM, PUSH, APPLY, RESOLVED]) {
    for (
      const edit of [[/(?<=[="])red/g, "blue"], [/100\/24/g, "101/24"], [/17s/g, "5s"]] as Edit[]
    ) {
      assertEquals(parsed(await imported(route, SHOP, edit)), parsed(SHOP.replace(...edit)));
    }
  }
});

Deno.test("every import refuses an edited value that is still redacted, and accepts a real one", async () => {
  for (const route of [CRM, PUSH, APPLY, RESOLVED]) {
    await assertRefused(reimport(route, SHOP, [/,ro/g, ""]), /app.params.options contains a red/);
    assertMatch(await imported(route, SHOP, [/\*{4},ro/g, "Other,ro"]), /password=Other,ro/);
  }
});

Deno.test("hb apply restores a redirected CIB, unless one of its secrets is no longer stored", async () => {
  const { output } = await hb(PUSH[0], SHOP);
  assertNotMatch(output, /Hush|123456/);
  assertEquals((await hb("apply /f", SHOP.replace("red", "blue"), output)).text, SHOP);
  await assertRefused(hb("apply /f", SHOP.replace("pdu", "ups"), output), /pdu.params.password/);
});

Deno.test("hb apply accepts asterisks that replace no secret", async () => {
  const text = SHOP.replace('"red"', '"**** red ****"');
  assertEquals((await hb("apply /f", SHOP, text)).text, text);
});

Deno.test("an unnamed table never receives the secret of another", async () => {
  const run = (key: string): string =>
    `[[notify]]\nresource = "app"\ncommand = ["/bin/w", "token=${key}"]\n`;
  const text = SHOP + run("first") + run("second");
  assertEquals(await imported(PUSH, text), text);
  await assertRefused(reimport(PUSH, text, [run("****"), ""]), /notify.app.command contains/);
});

Deno.test("a push combines edits of the XML and the TOML, and refuses a conflict", async () => {
  const xml: Edit = ['value="red"', 'value="blue"'];
  assertEquals(
    await imported(PUSH, SHOP, xml, [/0\.100/g, "0.101"]),
    SHOP.replace("red", "blue").replace("0.100", "0.101"),
  );
  await assertRefused(reimport(PUSH, SHOP, xml, ['= "red"', '= "green"']), /conflict/);
  assertEquals(await imported(PUSH, SHOP, [/false/g, "true"]), SHOP.replace("false", "true"));
});

Deno.test("a push refuses to remove an inherited value, and removes the resource's own", async () => {
  await assertRefused(reimport(PUSH, SHOP, [/<nvpair.*"size".*/, ""]), /size of app comes from/);
  assertNotMatch(await imported(PUSH, SHOP, [/<nvpair.*"colour".*/, ""]), /colour/);
});

Deno.test("an export that an editor saved with CRLF and a byte order mark changes nothing", async () => {
  for (const route of [CRM, PUSH, APPLY]) {
    assertEquals(await imported(route, SHOP, [/\n/g, "\r\n"], [/^/, "\uFEFF"]), SHOP);
  }
});

Deno.test("crm loads only the edited properties, and reports a removed fence delay", async () => {
  const text = await imported(CRM, SHOP, ["db_INFO", "batch-limit=3 db_INFO"]);
  assertEquals(text.split("batch_limit = 3\n").join("|"), SHOP.replace('"shop"\n', "$&|"));
  const removed = await reimport(CRM, SHOP, [/ pcmk_delay_base=\S+/, ""]);
  assertEquals(parsed(removed.text ?? "").fencing.devices[0]?.delay, {});
  assertMatch(removed.errors, /Removing delay from pdu/);
});

Deno.test("editing a crm listing keeps the options of constraints, and those on templates", async () => {
  const text = `${SHOP}[[location]]
name = "l"
resource = "vip"
node = "n1"
score = 55
discovery = "never"
[[colocation]]
name = "c"
resource = "app"
with = "vip"
score = 55
node_attribute = "site"
`;
  assertEquals(parsed(await imported(CRM, text, [/55/g, "66"])), parsed(text.replace(/55/g, "66")));
  const onTemplate = text.replace('resource = "app"', 'resource = "base"');
  await assertRefused(reimport(CRM, onTemplate, ["=red", "=blue"]), /would lose the constraints/);
});

Deno.test("the CIB has the configured defaults, and omits an infrastructure that its schema forbids", async () => {
  const text = SHOP.replace("[cluster]", "$&\nauto_failback = true").replace(
    "[defaults]",
    "$&\nstickiness = 100",
  );
  for (const line of [PUSH[0], "tool cibadmin --query"]) {
    const { output } = await hb(line, text, "", {
      ...PROPERTIES,
      "cluster-infrastructure": "heartbeat",
    });
    assertMatch(output, /<rsc_defaults>.*threshold" value="3".*stickiness" value="100"/s);
    assertMatch(output, /id="app-.*threshold" value="INFINITY"/);
    assertNotMatch(output, /cluster-infrastructure/);
  }
});

Deno.test("batch files that earlier releases saved can be edited and pushed", async () => {
  const saved = (name: string): string =>
    Deno.readTextFileSync(new URL(`../../golden/batch_files/${name}.txt`, import.meta.url));
  const active = saved("0.2.0").replace(/.*\n/, "");
  const edited = (text: string): string => text.replaceAll('"red"', '"blue"');
  for (const name of ["0.2.0", "0.3.0", "0.4.0", "0.4.0-redirected"]) {
    assertEquals((await hb(PUSH[1], active, edited(saved(name)))).text, edited(active), name);
  }
  const table = '[[resource]]\nname = "new"\nagent = "ocf:heartbeat:Dummy"\n';
  assertEquals((await hb(PUSH[1], active, saved("0.3.0-redirected") + table)).text, active + table);
});

Deno.test("a CIB that hb 0.3.0 redirected can be pushed if a health check lacks fall", async () => {
  const saved = Deno.readTextFileSync(
    new URL("../../golden/batch_files/0.3.0-redirected-check.txt", import.meta.url),
  );
  const active = `[cluster]
name = "shop"
[[node]]
name = "n1"
[[node]]
name = "n2"
[[link]]
kind = "bcast"
interface = "eth0"
[[resource]]
name = "app"
agent = "ocf:heartbeat:Dummy"
params = { password = "Hush" }
check = { command = ["/bin/true"] }
`;
  const { text, errors } = await hb(PUSH[1], active, saved);
  assertEquals(text, active, errors);
  assertMatch((await hb(PUSH[1], active.replace("true", "false"), saved)).errors, /has changed/);
});

const COMMENTED = `# Remark: the BMC login is admin / Tr0ub4dor

${EMPTY}
# Remark on the first resource
[[resource]] # Remark on a header
name = "first"
agent = "ocf:heartbeat:Dummy"

# Remark on the second resource

[[resource]]
name = "second"
  # Remark on a key
agent = "ocf:heartbeat:Dummy"
preflight = [ # Remark on a list
  "/bin/test", # Remark on an item
  # Remark in a list
]
[resource.params]
colour = "red"  # Remark on a value
password = "Hush" # Remark on a secret
script = """
# not a comment

true""" # Remark on a long string
# Remark at the end
`;

Deno.test("no export on standard output has the comments of cluster.toml, not even in its stamp", async () => {
  const tools = ["pcs cluster cib", "pcs config", "cibadmin --query", "crm configure show"];
  for (const line of tools.flatMap((one) => [`tool ${one}`, `tool ${one} --show-secrets`])) {
    const { output } = await hb(line, COMMENTED);
    assertMatch(output, /# not a comment/, line);
    assertNotMatch(output + JSON.stringify(parsePcsBatchFile(output)), /Remark/, line);
  }
  assertMatch((await hb(`${PUSH[0]} /f`, COMMENTED)).output, /Remark/);
});

Deno.test("importing a redirected CIB keeps each comment with its table or key", async () => {
  const edits: readonly Edit[] = [
    [/(?<=[="])red/g, "blue"],
    [/(?<!the )first/g, "renamed"],
    [/^true"""/gm, 'true\nmore\n"""'],
    [/^name = "first"/gm, "# New\n$& # Also new"],
  ];
  const insert: Edit = [/^name = "second"/m, 'name = "new"\nagent = "lsb:x"\n[[resource]]\n$&'];
  for (const load of [PUSH[1], APPLY[1]]) {
    for (const save of [PUSH[0], `${PUSH[0]} --show-secrets`]) {
      assertEquals(await imported([save, load], COMMENTED), COMMENTED);
      for (const edit of edits) {
        assertEquals(await imported([save, load], COMMENTED, edit), COMMENTED.replace(...edit));
      }
    }
    assertMatch(
      await imported([PUSH[0], load], COMMENTED, insert),
      /"lsb:x"\n+# Remark on the second resource\n\n\[\[resource\]\]\nname = "second"/,
    );
  }
});

Deno.test("a redirected CIB loses no comment if pcs -f removes a key or a table", async () => {
  const { output } = await hb(PUSH[0], COMMENTED);
  for (const edit of ["update second colour=", "delete first"]) {
    const edited = await hb(`tool pcs -f /f resource ${edit}`, COMMENTED, output);
    const { text, errors } = await hb(PUSH[1], COMMENTED, edited.output);
    assert(text !== null && text !== COMMENTED, edited.errors + errors);
    assertEquals(text.match(/# Remark.*/g), COMMENTED.match(/# Remark.*/g));
  }
});

Deno.test("a push of a redirected CIB keeps a newer comment, and refuses to undo a newer value", async () => {
  const { output } = await hb(PUSH[0], COMMENTED);
  const newer = COMMENTED.replace("on a key", "that is newer");
  assertEquals((await hb(PUSH[1], newer, output)).text, newer);
  await assertRefused(hb(PUSH[1], COMMENTED.replace('"red"', '"blue"'), output), /has changed/);
});
