/** Tests `hb why` and `hb history`, using events fetched from a fake daemon. */
import { assertEquals, assertMatch } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import { ok } from "../../../src/base/mod.ts";
import { fakeIo } from "./fake_io.ts";

const START = 1_599_999_000_000;
const OFFSET = 60_000;

const line = (node: string, at: number, event: Readonly<Record<string, unknown>>): string =>
  JSON.stringify({ at: START + at, node, level: "info", text: event.kind, event });

const operation = (action: string, good = true) => ({
  kind: "operation",
  resource: "nginx",
  action,
  good,
  meaning: "error",
  reason: "",
  took: 20,
});

const DC = { kind: "coordinator", node: "n2", epoch: 1 };
const OWN = [line("n1", -100, DC), line("n1", 70, operation("start"))];
const PEER = [
  line("n2", OFFSET - 101, DC),
  line("n2", OFFSET, operation("monitor", false)),
  line("n2", OFFSET + 30, operation("stop")),
  line("n2", OFFSET + 40, {
    kind: "action",
    node: "n1",
    resource: "nginx",
    action: "start",
    because: "it failed",
  }),
  line("n2", OFFSET + 80, {
    kind: "serves",
    unit: "web",
    node: "n1",
    promoted: false,
    resources: ["nginx"],
  }),
];

async function hb(args: readonly string[], files: Record<string, string> = {}) {
  const bodies: Readonly<Record<string, unknown>> = {
    "/control/events": {
      node: "n1",
      stateDirectory: "/state",
      peers: ["n2", "n3"],
      lines: OWN,
      truncated: true,
    },
    "/control/events/n2": { lines: PEER, truncated: false, clockOffset: OFFSET },
  };
  const io = fakeIo({
    files,
    changes: {
      request: (_socket, _method, path) =>
        Promise.resolve(ok({
          status: path in bodies ? 200 : 409,
          body: JSON.stringify(bodies[path] ?? { problem: "it runs an older hb" }),
        })),
    },
  });
  assertEquals(await main(args, io), 0, io.complaints.join());
  return { lines: io.printed.join("\n").split("\n"), complaints: io.complaints.join("\n") };
}

Deno.test("hb why merges the nodes' events, corrected for clock offset, without reading files", async () => {
  const { lines: [header = "", ...steps], complaints } = await hb(["why"]);
  assertMatch(header, /as recorded on n1 and n2:$/);
  assertMatch(steps[0] ?? "", /On n1 and n2: .*DC/);
  assertEquals(steps.slice(1).map((step) => step.slice(18)), [
    "nginx failed on n2: monitor returned 'error'.",
    "nginx stopped on n2 (20ms).",
    "nginx started on n1 (20ms), because it failed.",
    "web runs on n1 again, 80ms after the failure of nginx was detected.",
  ]);
  assertMatch(complaints, /^Cannot include the events of n3: it runs an older hb$/m);
  assertMatch(complaints, /^Clock offset: n2 is 1m.* ahead/m);
});

Deno.test("hb history shows the node of each event and warns if the history is incomplete", async () => {
  const { lines, complaints } = await hb(["history"]);
  assertEquals(lines.map((each) => each.slice(25, 27)).join(" "), "n2 n1 n2 n2 n2 n1 n2");
  assertMatch(complaints, /^Incomplete history: the events of n1 before .* as root on n1$/m);
});

Deno.test("hb history as root merges older events from the file with recent ones from the daemon", async () => {
  const old = line("n1", -5000, { kind: "leaving" });
  const files = { "/state/history.jsonl": `${old}\n${OWN[0]}\n{"at":15` };
  assertEquals(await hb(["history", "--local", "--json"], files), {
    lines: [old, ...OWN],
    complaints: "",
  });
});

Deno.test("hb history falls back to the local file, with a notice, if the daemon is stopped", async () => {
  const io = fakeIo({ files: { "/var/lib/hb/history.jsonl": OWN.join("\n") } });
  assertEquals(await main(["history", "--json"], io), 0);
  assertEquals(io.printed, [OWN.join("\n")]);
  assertMatch(io.complaints.join(), /only the events in the history file of n1/);
});
