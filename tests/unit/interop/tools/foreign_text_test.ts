/**
 * Tests that the Pacemaker-compatible tools escape control characters in attributes and arguments,
 * which prevents terminal injection.
 */
import { assertEquals, assertNotMatch } from "@std/assert";
import fc from "fast-check";
import {
  IMITATED_TOOL_NAMES,
  type ImitatedToolOutcome,
  runImitatedTool,
} from "../../../../src/interop/tools/mod.ts";
import { ok } from "../../../../src/base/mod.ts";
import { CONTROL_CHARACTERS, hostileText } from "../../model/hostile_text.ts";
import { localNodeView, peerView, statusDocumentOf } from "../../views/status/documents.ts";
import { callTool, TOOL_CONFIG } from "./call_tool.ts";

/**
 * Matches the tabs that crm_mon itself prints in a resource or attribute line. Any other tab fails
 * the tests.
 */
const TABS_OF_CRM_MON = /\t\(\S+\):\t|\t: /;

interface ToolOutput {
  readonly status: ImitatedToolOutcome | null;
  readonly lines: readonly string[];
}

/**
 * Runs a tool on a cluster whose attributes contain `text`. One attribute is named "x", and another
 * has `text` as its name. Both have `text` as their value.
 */
async function run(name: string, args: readonly string[], text: string): Promise<ToolOutput> {
  const lines: string[] = [];
  const values = { x: text, [text]: text };
  const attributes = { transient: values, permanent: values, utilization: {} };
  const nodes = [localNodeView({ attributes }), peerView({ attributes })];
  const status = await runImitatedTool(name, args, {
    print: (line) => void lines.push(line.replace(TABS_OF_CRM_MON, " ")),
    printError: (line) => void lines.push(line),
    environment: () => undefined,
    status: () =>
      Promise.resolve(ok(statusDocumentOf({ nodes, properties: values, warnings: [text] }))),
    config: () => Promise.resolve(ok(TOOL_CONFIG)),
    ask: () => Promise.resolve(text),
    watched: false,
  });
  return { status, lines };
}

const CALLS: readonly (readonly string[])[] = [
  ["crm_attribute", "-n", "x", "-G", "-q", "-l", "reboot"],
  ["crm_attribute", "-n", "x", "-N", "n2"],
  ["crm_attribute", "-n", "x"],
  ["attrd_updater", "-n", "x", "-QA"],
  ["attrd_updater", "-n", "x", "-U", "1"],
  ["cibadmin", "-Q"],
  ["crm_mon", "-1Ar"],
  ["crm_mon", "-1A", "--output-as=xml"],
  ["crm_node", "-l"],
];

Deno.test("control characters in attributes are escaped and add no output lines", () => {
  return fc.assert(
    fc.property(hostileText, async (text) => {
      for (const [name = "", ...args] of CALLS) {
        const { status, lines } = await run(name, args, text);
        for (const line of lines) assertNotMatch(line, CONTROL_CHARACTERS);
        const plain = await run(name, args, "xx");
        assertEquals([status, lines.length], [plain.status, plain.lines.length], `${name} ${args}`);
      }
    }),
    { numRuns: 50 },
  );
});

Deno.test("every tool escapes control characters in its arguments", () => {
  return fc.assert(fc.property(
    fc.constantFrom(...IMITATED_TOOL_NAMES),
    fc.constantFrom("", "-n", "-N", "-r", "--"),
    hostileText,
    async (name, option, text) => {
      const { lines } = await run(name, [option, text, `--${text}`].filter(Boolean), "x");
      for (const line of lines) assertNotMatch(line, CONTROL_CHARACTERS);
    },
  ));
});

Deno.test("XML output encodes newlines and tabs as character references", async () => {
  const { lines } = await run("cibadmin", ["-Q"], "a\n\tb\x1b");
  const pairs = lines.filter((line) => line.includes('name="x"'));
  assertEquals(
    pairs.length > 0 && pairs.every((line) => line.includes("a&#10;&#9;b\\u001b")),
    true,
  );
});

Deno.test("the Pacemaker tools do not mistake JavaScript property names such as toString for attributes, options or tools", async () => {
  for (const name of ["toString", "constructor", "__proto__", "hasOwnProperty"]) {
    for (
      const words of [`-n ${name} -G -q`, `-n ${name} -N n2 -l reboot`, `-n ${name} -l forever`]
    ) {
      const { status, printed } = await callTool(`crm_attribute ${words}`);
      assertEquals([status, printed], [105, []]);
    }
    assertEquals((await callTool(`attrd_updater -n ${name} -Q`)).status, 105);
    assertEquals((await callTool(`crm_attribute --${name}`)).status, 64);
    assertEquals((await callTool(name)).status, null);
  }
});
