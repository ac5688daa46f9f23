/**
 * Tests `hb drill`: when it refuses to run, how it measures downtime, and that it moves the group
 * back to its original node.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { conditionOf } from "../../../src/model/mod.ts";
import { main } from "../../../src/cli/mod.ts";
import type { UnescapedCliIo } from "../../../src/cli/io.ts";
import { ok } from "../../../src/base/mod.ts";
import type { StatusDocument } from "../../../src/views/status/mod.ts";
import {
  localNodeView,
  n1,
  n2,
  peerView,
  reportOnNode,
  statusDocumentOf,
  unitViewOf,
  webResourcesOn,
} from "../views/status/documents.ts";
import { fakeIo } from "./fake_io.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";

const CONFIG = `[cluster]
name = "shop"
${TWO_NODES}[[group]]
name = "web"
members = ["vip", "nginx"]
[[resource]]
name = "vip"
agent = "hb:vip"
params = { address = "10.0.0.9/24", interface = "eth0" }
[[resource]]
name = "nginx"
agent = "lsb:nginx"
`;

const CALM = { worstSilence: 0 } as const;
const NODES = { nodes: [localNodeView(), peerView(CALM)] };
const ON_N1 = statusDocumentOf({ ...NODES });
const ON_N2 = statusDocumentOf({
  ...NODES,
  units: [
    unitViewOf(webResourcesOn(reportOnNode(n1, "stopped"), reportOnNode(n2, "started")), {
      holder: n2,
    }),
  ],
});
const NOWHERE = statusDocumentOf({
  ...NODES,
  units: [
    unitViewOf(webResourcesOn(reportOnNode(n1, "stopped"), reportOnNode(n2, "stopped")), {
      holder: null,
    }),
  ],
});

/**
 * Creates fake I/O that simulates a cluster in which moving a group takes 200 ms. Also returns a
 * list that records each move request.
 */
function rehearsal(
  changes: Partial<UnescapedCliIo> = {},
  first: StatusDocument = ON_N1,
  config = CONFIG,
) {
  const moves: string[] = [];
  const clock = fakeIo();
  const state = { there: first, next: first, at: 0 };
  const io = fakeIo({
    changes: {
      confirm: () => true,
      // Yield to the event loop in every pause, so that the drill's downtime measurement can run
      // during the moves.
      pause: async (length) => {
        await clock.pause(length);
        await new Promise((resolve) => setTimeout(resolve, 0));
      },
      now: () => clock.now(),
      answersOn: (_address, port) => Promise.resolve(port === 80 && place() !== NOWHERE),
      request: (_socket, method, path, body) => {
        if (method === "POST") {
          const { node } = body as { readonly node: string | null };
          moves.push(`${path} ${node}`);
          Object.assign(state, { there: NOWHERE, next: node === null ? ON_N2 : ON_N1 });
          state.at = io.now() + 200;
          return Promise.resolve(ok({ status: 200, body: "{}" }));
        }
        const answer = path === "/control/config" ? { inForce: config } : place();
        return Promise.resolve(ok({ status: 200, body: JSON.stringify(answer) }));
      },
      ...changes,
    },
  });
  const place = () => io.now() < state.at ? state.there : state.next;
  return { io, moves };
}

Deno.test("hb drill moves the group away and back, and measures the downtime of both moves", async () => {
  const { io, moves } = rehearsal();
  assertEquals(await main(["drill"], io), 0, io.complaints.join("\n"));
  assertEquals(moves, ["/control/move null", "/control/move n1"]);
  assertEquals(io.printed[0], "Measuring downtime by connecting to 10.0.0.9 port 80");
  assertMatch(
    io.printed.at(-1) ?? "",
    /^Drill passed: web ran on another node and is back on n1\. Downtime: 0\.[23] s during failover, 0\.[23] s/,
  );
});

Deno.test("if no service port accepts connections, hb drill measures the downtime by polling the cluster status", async () => {
  const { io } = rehearsal({ answersOn: () => Promise.resolve(false) });
  assertEquals(await main(["drill", "web"], io), 0, io.complaints.join("\n"));
  assertMatch(io.printed[0] ?? "", /^Measuring downtime by polling the cluster status/);
  assertMatch(io.printed.at(-1) ?? "", /^Drill passed: .* Downtime: 0\.\d s during failover/);
});

Deno.test("hb drill moves the group back before it exits on Ctrl-C", async () => {
  let interrupt = () => {};
  const { io, moves } = rehearsal({
    onInterrupt: (act) => {
      interrupt = act;
      return () => {};
    },
    answersOn: () => {
      if (moves.length === 1) interrupt();
      return Promise.resolve(true);
    },
  });
  assertEquals(await main(["drill", "--yes"], io), 1);
  assertEquals(moves, ["/control/move null", "/control/move n1"]);
  assertEquals(io.complaints, [
    "Moving web back to n1 before exiting",
    "Cannot complete the failover drill: interrupted; web is on n1 again",
  ]);
});

Deno.test("hb drill refuses an unsafe drill with the reason, and moves nothing", async () => {
  const alone = {
    nodes: [localNodeView(), peerView({ ...CALM, standing: "standby", standby: true })],
  };
  const cases: readonly (readonly [StatusDocument, RegExp])[] = [
    [statusDocumentOf({ ...NODES, maintenance: true }), /the cluster is in maintenance/],
    [
      statusDocumentOf({
        ...NODES,
        conditions: [conditionOf("state_not_saved", "the disk is full")],
      }),
      /the cluster is not healthy: the disk is full$/,
    ],
    [statusDocumentOf(alone), /no other node can run web/],
    [NOWHERE, /the cluster is not healthy: web is not fully running on any node/],
  ];
  for (const [document, reason] of cases) {
    const { io, moves } = rehearsal({}, document);
    assertEquals(await main(["drill"], io), 1);
    assertMatch(io.complaints.join(), reason);
    assertEquals(moves, []);
  }
  const { io } = rehearsal({ confirm: () => null });
  assertEquals(await main(["drill"], io), 1);
  assertMatch(io.complaints.join(), /use --yes/);
});

Deno.test("hb drill refuses a port above 65535, and moves nothing", async () => {
  const { io, moves } = rehearsal();
  assertEquals(await main(["drill", "--port", "65536"], io), 64);
  assertEquals(moves, []);
});

Deno.test("hb drill prefers the checked port, and spares a server that would block its client", async () => {
  const cases = [
    ["nginx", 'check = { http = "https://[vip]:8443/" }', /port 8443$/],
    ["app", 'check = { tcp = "[vip]:9000" }', /port 9000$/],
    ["nginx", 'check = { http = "http://127.0.0.1:81/" }', /10.0.0.9 port 80$/],
    ["postfix", "", /port 25$/],
    ["haproxy", 'check = { tcp = "[vip]:3307" }', /port 80$/],
    ["mariadb", 'check = { tcp = "[vip]:4000" }', /polling the cluster status/],
  ] as const;
  for (const [unit, check, expected] of cases) {
    const { io } = rehearsal(
      { answersOn: (_address, port) => Promise.resolve(port !== 81) },
      ON_N1,
      CONFIG.replace("lsb:nginx", `systemd:${unit}`) + check,
    );
    await main(["drill"], io);
    assertMatch(io.printed[0] ?? "", expected);
  }
});
