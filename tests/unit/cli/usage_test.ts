import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { allCommands, main } from "../../../src/cli/mod.ts";
import { statusDocumentOf } from "../views/status/documents.ts";
import { fakeIo } from "./fake_io.ts";

Deno.test("invalid usage exits with 64 and prints the reason", async () => {
  const table: readonly (readonly [string, string])[] = [
    ["statsu", 'Cannot run hb statsu: there is no such command; did you mean "status"?'],
    ["uninstall", 'did you mean "install --uninstall"?'],
    ["xyzzy", "Cannot run hb xyzzy: there is no such command\n"],
    ["help statsu", 'Cannot run hb statsu: there is no such command; did you mean "status"?'],
    ["status --jsno", "Cannot run hb status: unknown option --jsno; did you mean --json?"],
    ["status -1x", "Cannot run hb status: unknown option -x\n"],
    ["help status web", 'Cannot run hb help: too many arguments: "web"'],
    ["help config keepaliv", 'has no table or key "keepaliv"; did you mean "keepalive"?'],
    ["help config resource_stickiness", "in hb this is stickiness"],
    ["status now", 'Cannot run hb status: too many arguments: "now"'],
    ["status --json=yes", 'Cannot run hb status: --json takes no value, but "yes" was given'],
    ["status --socket", "Cannot run hb status: --socket needs a value: --socket PATH"],
    ["status --socket --json", "Cannot run hb status: --socket needs a value: --socket PATH"],
    ["move", "Cannot run hb move: missing argument; usage: hb move RESOURCE [NODE]"],
    ["move web n1 n2", 'Cannot run hb move: too many arguments: "n2"'],
    ["agent", "Cannot run hb agent: missing argument; usage: hb agent WHAT"],
    [
      "agent run lsb:x",
      "Cannot run hb agent: unknown subcommand run; expected test, validate",
    ],
    [
      "agent test nginx",
      'Cannot run hb agent: "nginx" is not a valid agent: an agent name must begin with one of',
    ],
    ["agent test lsb:x y", 'Cannot run hb agent: "y" is not of the form NAME=VALUE'],
    ["move web --timeout 5", "Invalid timeout 5: specify a number with a unit"],
  ];
  for (const [typed, complaint] of table) {
    const io = fakeIo({ documents: [statusDocumentOf()] });
    assertEquals(await main(typed.split(" "), io), 64, typed);
    assertStringIncludes(`${io.complaints.join("\n")}\n`, complaint, typed);
    assertEquals(io.printed, [], typed);
  }
});

Deno.test("hb without arguments prints the help on standard error and exits with 64", async () => {
  const io = fakeIo();
  assertEquals(await main([], io), 64);
  assertMatch(io.complaints.join(), /Usage: hb COMMAND/);
});

Deno.test("hb help lists every command, and hb help COMMAND prints that command's usage", async () => {
  const io = fakeIo();
  assertEquals(await main(["help"], io), 0);
  for (const { name, summary } of await allCommands()) {
    assertStringIncludes(io.printed.join(), summary);
    for (const typed of [["help", name], [name, "--help"], [name, "-h"]]) {
      const asked = fakeIo();
      assertEquals(await main(typed, asked), 0, typed.join(" "));
      assertStringIncludes(asked.printed.join(), `Usage: hb ${name}`);
    }
  }
});

Deno.test("hb help config explains all configuration keys, or only the table or key given as its argument", async () => {
  const table: readonly (readonly [string, RegExp])[] = [
    [
      "",
      /\[cluster\][^]*\n {2}keepalive\n[^]*Time from 10ms to 1m\. Default: "1s"[^]*\[\[node\]\]/,
    ],
    ["[[ping]]", /^\[\[ping\]\]\n[^]*\n {2}deadping\n/],
    ["resource", /\n {2}agent\n[^]*\[\[resource\.operation\]\]/],
    ["prefer", /^\[\[group\]\], \[\[clone\]\][^]*Example: prefer = \["node1"\]$/],
    ["node.votes", /^\[\[node\]\]\n {2}votes\n/],
  ];
  for (const [topic, expected] of table) {
    const io = fakeIo();
    assertEquals(await main(["help", "config", ...topic === "" ? [] : [topic]], io), 0);
    assertMatch(io.printed.join("\n"), expected);
  }
});

Deno.test("the help fits a terminal of 100 columns", async () => {
  for (const { name } of await allCommands()) {
    const io = fakeIo();
    await main(["help", name], io);
    await main(["help"], io);
    for (const line of io.printed.join("\n").split("\n")) {
      assertNotMatch(line, /^.{101}/);
    }
  }
});

Deno.test("--help and --version work like the commands help and version", async () => {
  const io = fakeIo();
  assertEquals(await main(["--version"], io), 0);
  assertMatch(io.printed.join(), /^hb \d+\.\d+\.\d+ \(commit \w+, deno 1\.2\.3, v8 4\.5\)$/);
  assertEquals(await main(["--help", "move"], io), 0);
  assertMatch(io.printed.at(-1) ?? "", /^Usage: hb move/);
});

Deno.test("every command that needs the daemon exits with 69 if it is not running", async () => {
  for (
    const typed of [
      "status",
      "status --json",
      "standby",
      "online",
      "move web",
      "cleanup",
      "start web",
      "stop web",
      "restart web",
      "manage web",
      "unmanage web",
      "maintenance on",
      "failcount",
      "config",
    ]
  ) {
    const io = fakeIo();
    assertEquals(await main(typed.split(" "), io), 69, typed);
    assertEquals(io.complaints, ["Cannot talk to the daemon on /run/hb/hb.sock"]);
  }
});

Deno.test("the control socket is chosen by --socket, then $HB_SOCKET, then the default path", async () => {
  const environment = { HB_SOCKET: "/from/environment" };
  const documents = [statusDocumentOf()];
  const table: readonly (readonly [string[], Record<string, string>, string])[] = [
    [["status"], {}, "/run/hb/hb.sock"],
    [["status"], environment, "/from/environment"],
    [["status", "--socket", "/typed"], environment, "/typed"],
    [["status", "--socket=/typed"], environment, "/typed"],
  ];
  for (const [typed, environment, socket] of table) {
    const io = fakeIo({ documents, environment });
    assertEquals(await main(typed, io), 0);
    assertEquals([...io.sockets], [socket]);
  }
});

Deno.test("hb help opens with the eight commands of daily use", async () => {
  const io = fakeIo();
  await main(["help"], io);
  const [heading, ...rows] = io.printed.join("\n").split("\n\n")[2]!.split("\n");
  assertEquals(heading, "Daily use");
  assertEquals(
    rows.map((row) => /^ {2}([a-z]+(?: [a-z]+)?)/.exec(row)?.[1]),
    ["status", "why", "move", "standby", "online", "cleanup", "config edit", "check"],
  );
});
