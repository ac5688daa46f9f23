/** Tests the cluster.toml text that hb's editing commands send to the daemon. */
import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import { listConfigObjects, parseConfig, readTomlValue } from "../../../src/config/mod.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";
import { statusDocumentOf } from "../views/status/documents.ts";
import { fakeIo } from "./fake_io.ts";

const EMPTY = `# The shop.\n[cluster]\nname = "shop"\n${TWO_NODES}`;
const AGENT = "ocf:heartbeat:Dummy";
const resource = (name: string): string => `\n[[resource]]\nname = "${name}"\nagent = "${AGENT}"\n`;
const ABC = EMPTY + ["a", "b", "c"].map(resource).join("");

interface Outcome {
  readonly code: number;
  readonly output: string;
  readonly sent: string | undefined;
}

async function hb(activeConfig: string, args: readonly string[]): Promise<Outcome> {
  const io = fakeIo({ documents: [statusDocumentOf()], activeConfig });
  const code = await main(args, io);
  const [sent] = io.requests.flatMap((request) => "text" in request ? String(request.text) : []);
  return { code, output: [...io.printed, ...io.complaints].join("\n"), sent };
}

async function after(
  text: string,
  ...commands: readonly (string | readonly string[])[]
): Promise<string> {
  for (const command of commands) {
    const args = typeof command === "string" ? command.split(" ") : command;
    const { output, sent } = await hb(text, [...args, "--timeout=1ms"]);
    if (sent === undefined) throw new Error(`hb ${args.join(" ")}: ${output}`);
    text = sent;
  }
  return text;
}

const namesIn = (text: string): string => listConfigObjects(text).map(({ name }) => name).join(" ");

Deno.test("the add commands build a cluster.toml, and the matching remove commands restore the original text", async () => {
  const built = await after(
    EMPTY,
    `resource add app ${AGENT} port=080 --group web --set operation.start.timeout=1m`,
    `resource add db.1 ${AGENT} --promotable --set priority=5`,
    "constraint add location web n2 --score -INFINITY",
    "constraint add order db.1-clone:promote web --name db-first",
    "fence add pdu fence_apc ip=10.0.1.1 --set nodes=n1,n2",
  );
  assertEquals(
    built,
    `${EMPTY}${resource("app")}params = { port = "080" }

[[resource.operation]]
name = "start"
timeout = "1m"
${resource("db.1")}priority = 5

[[group]]
name = "web"
members = ["app"]

[[clone]]
name = "db.1-clone"
of = "db.1"
promotable = true

[[location]]
name = "location-web-n2"
resource = "web"
node = "n2"
score = "-INFINITY"

[[order]]
name = "db-first"
first = "db.1-clone:promote"
then = "web"

[[fence]]
name = "pdu"
agent = "fence_apc"
params = { ip = "10.0.1.1" }
nodes = ["n1", "n2"]
`,
  );
  assertEquals(
    await after(built, "fence remove pdu", "resource remove app web db.1-clone"),
    EMPTY,
  );
});

Deno.test("adding or removing a group or clone does not delete the resources in it", async () => {
  const grouped = await after(
    ABC,
    "group add old c",
    "group add g a b",
    "group add g c --before b",
  );
  assertEquals(readTomlValue(grouped, ["group"]), [{ name: "g", members: ["a", "c", "b"] }]);
  const moved = await after(grouped, "group add g a --after b", "group remove g c", "clone add g");
  assertEquals(readTomlValue(moved, ["group", "g", "members"]), ["b", "a"]);
  assertStringIncludes(
    (await hb(moved, ["group", "remove", "g"])).output,
    "remove the clone g-clone first",
  );
  assertEquals(namesIn(await after(moved, "resource remove a b")), "c");
  assertEquals(await after(moved, "clone remove g", "group remove g"), ABC);
});

Deno.test("hb resource remove also removes the resource from tags and resource sets", async () => {
  const text = await after(
    `order = [{ sets = [["a"], { resources = ["b", "c"] }] }]
tag = [{ name = "one", members = ["a"] }, { name = "two", members = ["a", "b"] }]
location = [{ resource = "one", node = "n1", score = 1 }]
${ABC}`,
    "resource remove a",
  );
  assertEquals(namesIn(text), "b c two order-a-to-c");
  assertEquals(readTomlValue(text, ["order", 0, "sets"]), [{ resources: ["b", "c"] }]);
  assertEquals(namesIn(await after(text, "resource remove b")), "c");
});

Deno.test("if one of two similar constraints is removed, the remaining constraint keeps its generated name", async () => {
  const location = (score: number): string =>
    `[[location]]\nresource = "a"\nnode = "n1"\nscore = ${score}\n`;
  const text = await after(
    ABC + location(1) + location(2),
    "set location.location-a-n1-2.score -7",
    "constraint remove location-a-n1",
  );
  assertEquals((await hb(text, ["constraint", "list"])).output.split("\n"), [
    "NAME             KIND      SETTINGS",
    'location-a-n1-2  location  resource="a" node="n1" score=-7',
  ]);
  assertEquals(JSON.parse((await hb(text, ["constraint", "list", "--json"])).output).constraints, [
    {
      name: "location-a-n1-2",
      kind: "location",
      settings: { resource: "a", node: "n1", score: -7 },
    },
  ]);
  assertEquals((await hb(text, ["completion", "constraints"])).output, "location-a-n1-2");
});

Deno.test("parameter values that contain quotes, newlines or TOML syntax are stored as plain strings", async () => {
  const values = [
    "1 }\npriority = 9\nutilization = { a = 1",
    "1, y = 2",
    '"a" # b',
    "1.10",
    "0x10",
    "it's \\ $&",
    "2026-01-31",
    "",
  ];
  for (const value of values) {
    const text = await after(
      EMPTY,
      ["resource", "add", "a", AGENT, `p=${value}`],
      ["set", "resource.a.params.q", value],
    );
    assertEquals(parseConfig(text, "").config?.resources[0]?.params, { p: value, q: value });
  }
  const { code, sent } = await hb(ABC, ["set", "resource.a.priority", "1\nmanaged = false"]);
  assertEquals([code, sent], [78, undefined]);
});

Deno.test("hb set can address a resource by its position in cluster.toml, and accepts a list as the value", async () => {
  const text = await after(ABC, "set resource.2.priority 700", 'set resource.a.prefer ["n2"]');
  assertEquals(readTomlValue(text, ["resource", "b", "priority"]), 700);
  assertEquals(readTomlValue(text, ["resource", "a", "prefer"]), ["n2"]);
});

Deno.test("an invalid edit command reports the cause, sends nothing and prints no password", async () => {
  const cases: readonly (readonly [string, number, string])[] = [
    ["resource create x", 64, "subcommands: list, add, remove"],
    [`resource add a ${AGENT} password=hunter2`, 1, "resource a already exists"],
    [`resource add x ${AGENT} hunter2`, 64, "parameter 1 must have the form KEY=VALUE"],
    [`resource add x ${AGENT} p=1 p=2`, 64, "p is specified twice"],
    [`resource add x ${AGENT} --set monitr=5s`, 78, "monitor"],
    [`resource add x ${AGENT} --before a`, 64, "require --group"],
    ["fence add x password=hunter2", 64, "the agent must precede"],
    ["resource remove a x", 1, "there is no resource, group or clone x"],
    ["group add g a --after b", 1, "b is not another member"],
    ["group add a b", 1, "resource a already exists"],
    ["clone remove a", 1, "there is no clone a"],
    ["constraint remove a", 1, "the name belongs to resource a"],
    ["constraint add location a", 64, "either a node or --rule"],
    ["constraint add location a n9", 78, "no such node"],
    ["constraint add order a b --score 5", 64, "no score"],
    ["set clone.x.max 2", 1, "there is no clone x"],
  ];
  for (const [command, status, cause] of cases) {
    const { code, output, sent } = await hb(ABC, command.split(" "));
    assertEquals([code, sent], [status, undefined], command);
    assertStringIncludes(output, cause);
    assertNotMatch(output, /hunter2/);
  }
});

Deno.test("hb clone add transfers a resource's constraints and preferred nodes to the clone, and hb clone remove transfers them back", async () => {
  const plain = await after(ABC, "set resource.a.prefer n2", "constraint add order a:start b");
  const cloned = await after(
    plain,
    "clone add a all --promotable",
    "constraint add colocation c all:promoted",
  );
  assertEquals(readTomlValue(cloned, ["order", 0, "first"]), "all:start");
  assertEquals(readTomlValue(cloned, ["clone", 0, "prefer"]), ["n2"]);
  assertEquals(await after(cloned, "clone remove all"), plain);
});

Deno.test("hb fence add warns about a parameter that the fence agent does not support", async () => {
  const { output } = await hb(EMPTY, [
    "fence",
    "add",
    "pdu",
    "fence_apc",
    "colour=red",
    "--dry-run",
  ]);
  assertMatch(output, /warning: .*colour/);
});

Deno.test("if a resource becomes a clone, hb check --against shows the node on which a new instance would start", async () => {
  const before = `${EMPTY}${resource("a")}prefer = ["n2"]\n`;
  const files = { "/old.toml": before, "/new.toml": await after(before, "clone add a") };
  const io = fakeIo({ files });
  await main(["check", "/new.toml", "--against", "/old.toml"], io);
  assertMatch(io.printed.join("\n"), /a:\d: start n1/);
});

Deno.test("hb clone remove also deletes the resource's operations that apply only to a promoted instance", async () => {
  const text = await after(
    `${EMPTY}${resource("db")}operation = [
  { name = "monitor", role = "promoted", interval = "9s" },
  { name = "monitor", role = "unpromoted", interval = "11s" },
  { name = "promote", timeout = "1m" },
]
[[clone]]
name = "dbs"
of = "db"
promotable = true
`,
    "clone remove dbs",
  );
  assertEquals(readTomlValue(text, ["resource", "db", "operation"]), [
    { name: "monitor", interval: "11s" },
  ]);
});

const addIpmi = (node: number): string =>
  `fence add ipmi${node} fence_ipmilan ip=10.0.1.${node} --set nodes=n${node}`;

Deno.test("hb fence add adds the devices one node at a time", async () => {
  const { sent = "", output } = await hb(EMPTY, `${addIpmi(1)} --timeout=1ms`.split(" "));
  assertEquals(namesIn(sent), "ipmi1 manual-n2");
  assertMatch(output, /n2 has no fence device yet.*hb fence remove manual-n2/s);
  assertEquals(namesIn(await after(sent, addIpmi(2), "fence remove manual-n2")), "ipmi1 ipmi2");
  assertEquals(await after(sent, "fence remove ipmi1 manual-n2"), EMPTY);
});

Deno.test("hb fence remove leaves no node without a device while another has one", async () => {
  const text = await after(EMPTY, addIpmi(1));
  for (const device of ["manual-n2", "ipmi1"]) {
    const { code, sent } = await hb(text, ["fence", "remove", device]);
    assertEquals([code, sent], [78, undefined], device);
  }
});
