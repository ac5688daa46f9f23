/**
 * Commands escape control characters in untrusted text from the daemon, files and arguments, to
 * prevent terminal injection.
 */
import { assert, assertEquals, assertNotMatch } from "@std/assert";
import fc from "fast-check";
import { main } from "../../../src/cli/mod.ts";
import { CONTROL_CHARACTERS, hostileText } from "../model/hostile_text.ts";
import { localNodeView, peerView, statusDocumentOf } from "../views/status/documents.ts";
import { exitedOutcome, fakeIo, type FakeIoSetup } from "./fake_io.ts";

async function linesOf(args: readonly string[], scene: FakeIoSetup): Promise<readonly string[]> {
  const io = fakeIo(scene);
  await main(args, io);
  return [...io.printed, ...io.complaints].join("\n").split("\n");
}

function assertPlain(lines: readonly string[]): void {
  for (const line of lines) assertNotMatch(line, CONTROL_CHARACTERS);
}

const COMMANDS = [
  ...["status", "standby", "online", "start", "stop", "restart", "move", "cleanup", "failcount"],
  ...["unmanage", "manage", "maintenance", "fence", "attribute", "check", "simulate", "explain"],
  ...["agent", "tool", "help", "fence list", "fence test", "fence confirm", "attribute n1"],
  ...["simulate --cib", "check --node", "status --timeout", "move web", "agent test"],
];

Deno.test("error messages escape control characters in command-line arguments", () => {
  return fc.assert(
    fc.property(fc.constantFrom(...COMMANDS), hostileText, async (command, text) => {
      const scene = { documents: [statusDocumentOf()], files: { "/etc/hb/cluster.toml": text } };
      assertPlain(await linesOf([...command.split(" "), text], scene));
      assertPlain(await linesOf([text, command], scene));
    }),
    { numRuns: 300 },
  );
});

Deno.test("an attribute value is printed on one line with its control characters escaped", () => {
  return fc.assert(fc.property(hostileText, async (text) => {
    const attributes = { transient: { x: text }, permanent: { x: text, [text]: text } };
    const own = localNodeView({ attributes: { ...attributes, utilization: {} } });
    const scene = { documents: [statusDocumentOf({ nodes: [own, peerView()] })] };
    const one = await linesOf(["attribute", "n1", "x"], scene);
    assertPlain(one);
    assertEquals(one.length, 1);
    assertPlain(await linesOf(["attribute", "n1"], scene));
    assertPlain(await linesOf(["status", "-A"], scene));
    const json = await linesOf(["status", "--json"], scene);
    assertPlain(json);
    const { snapshot } = JSON.parse(json.join("\n"));
    assertEquals(snapshot.nodes[0].attributes.transient.x, JSON.parse(JSON.stringify(text)));
  }));
});

Deno.test("hb prints its own colours on a terminal, but escapes the sequences in attribute values", async () => {
  const attributes = { transient: { x: "\x1b[31mred\x1b[2J" }, permanent: {}, utilization: {} };
  const nodes = [localNodeView({ attributes }), peerView()];
  const io = fakeIo({ documents: [statusDocumentOf({ nodes })], changes: { colour: true } });
  await main(["status", "-A"], io);
  const screen = io.printed.join("\n");
  assert(screen.includes("\x1b[1mNode Attributes:\x1b[0m"));
  assert(screen.includes("x                               : \\u001b[31mred\\u001b[2J"));
});

Deno.test("control characters in names from a CIB are escaped", () => {
  const xmlOf = (text: string) =>
    [...text].map((one) => `&#x${one.codePointAt(0)?.toString(16)};`).join("");
  return fc.assert(fc.property(hostileText, async (text) => {
    // Removes the characters that XML 1.0 forbids, because no CIB can contain them.
    // deno-lint-ignore no-control-regex -- these are what it is there for
    const name = xmlOf(text.toWellFormed().replace(/[\0-\x08\v\f\x0e-\x1f]/g, ""));
    const cib = `<cib validate-with="pacemaker-3.0"><configuration><crm_config/><nodes>
<node id="1" uname="${name}"/></nodes><resources><primitive id="${name}" class="ocf"
 provider="heartbeat" type="${name}"/></resources><constraints/></configuration>
<status><node_state id="1" uname="${name}" in_ccm="true" crmd="online" join="member"
 expected="member"/></status></cib>`;
    const scene = { files: { "/c.xml": cib } };
    for (const more of [[], ["--scores"], ["--json"]]) {
      const lines = await linesOf(["simulate", "--cib", "/c.xml", ...more], scene);
      // crm_simulate's output format itself contains tabs.
      assertPlain(lines.map((line) => line.replaceAll("\t", " ")));
      assert(lines.length > 10, lines.join("\n"));
    }
    assertPlain(await linesOf(["explain", "x", "--cib", "/c.xml"], scene));
  }));
});

Deno.test("control characters in an agent's output are escaped", () => {
  return fc.assert(fc.property(hostileText, async (text) => {
    const runOperation = () => Promise.resolve(exitedOutcome(1, `ocf-exit-reason:${text}`));
    const runFence = () => Promise.resolve({ kind: "failed", why: text } as const);
    const changes = { runOperation, runFence };
    assertPlain(await linesOf(["agent", "test", "ocf:x:y"], { changes }));
  }));
});
