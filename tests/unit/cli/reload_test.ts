import { assertEquals, assertMatch } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import type { CliIo } from "../../../src/cli/io.ts";
import type { ResourceStatusOnNode } from "../../../src/engine/node/mod.ts";
import {
  n1,
  n2,
  reportOnNode,
  resourceViewOf,
  statusDocumentOf,
  unitViewOf,
} from "../views/status/documents.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";
import { exitedOutcome, fakeIo } from "./fake_io.ts";

const ACTIVE_CONFIG = `[cluster]
name = "shop"
${TWO_NODES}[[resource]]
name = "vip"
agent = "hb:vip"
params = { address = "10.0.0.5/24" }
[[resource]]
name = "nginx"
agent = "lsb:nginx"
`;

async function reload(name: string, nodes = [n1], status = 0, number = "") {
  const begun: string[] = [];
  const runOperation: CliIo["runOperation"] = ({ action, resource: { id } }) => {
    begun.push(`${action} ${id}`);
    return Promise.resolve(exitedOutcome(status, "nginx: bad file"));
  };
  const places = nodes.map((node) => reportOnNode(node, "started"));
  const resources = [
    resourceViewOf("vip", "hb:vip", places),
    resourceViewOf(`nginx${number}`, "lsb:nginx", places),
  ];
  const io = fakeIo({
    documents: [statusDocumentOf({ units: [unitViewOf(resources)] })],
    activeConfig: ACTIVE_CONFIG,
    changes: { runOperation },
  });
  const code = await main(["reload", name], io);
  return { code, begun, output: [...io.printed, ...io.complaints].join("\n") };
}

Deno.test("hb reload runs the agent's reload action on the local node only, and lists other nodes that run the resource", async () => {
  const { code, begun, output } = await reload("nginx", [n1, n2]);
  assertEquals([code, begun], [0, ["reload nginx"]]);
  assertMatch(
    output,
    /^nginx was reloaded on n1 after .*\nhb cannot verify .*\nIt runs on n2 too; run hb reload there$/,
  );
});

Deno.test("hb reload finds a numbered clone instance by its resource name", async () => {
  const { code, begun } = await reload("nginx", [n1], 0, ":0");
  assertEquals([code, begun], [0, ["reload nginx"]]);
});

Deno.test("hb reload reports why it cannot reload a resource, and runs no other action", async () => {
  const refused = async (
    want: RegExp,
    begun: readonly string[],
    ...what: Parameters<typeof reload>
  ) => {
    const done = await reload(...what);
    assertEquals([done.code, done.begun], [1, begun]);
    assertMatch(done.output, want);
  };
  await refused(/^Cannot reload nginx: it runs on n2; run hb reload there$/, [], "nginx", [n2]);
  await refused(/^Cannot reload nginx: it is not running$/, [], "nginx", []);
  await refused(/^Cannot reload vip: a virtual IP does not support reload$/, [], "vip");
  await refused(
    /^Cannot reload db: there is no such resource; the resources are vip and nginx$/,
    [],
    "db",
  );
  await refused(/: lsb:nginx reported: nginx: bad file$/, ["reload nginx"], "nginx", [n1], 1);
});

Deno.test("hb reload --if-running succeeds on a standby, but not if the reload is needed and fails", async () => {
  const run = async (here: ResourceStatusOnNode, status = 0) => {
    const begun: string[] = [];
    const resources = [resourceViewOf("nginx", "lsb:nginx", [here, reportOnNode(n2, "started")])];
    const io = fakeIo({
      documents: [statusDocumentOf({ units: [unitViewOf(resources)] })],
      activeConfig: ACTIVE_CONFIG,
      changes: {
        runOperation: ({ action }) => {
          begun.push(action);
          return Promise.resolve(exitedOutcome(status, ""));
        },
      },
    });
    return [await main(["reload", "nginx", "--if-running"], io), ...begun];
  };
  assertEquals(await run(reportOnNode(n1, "stopped")), [0]);
  assertEquals(await run(reportOnNode(n1, "started")), [0, "reload"]);
  assertEquals(await run(reportOnNode(n1, "started"), 1), [1, "reload"]);
  assertEquals(await run(reportOnNode(n1, "stopped", { busy: "start" })), [1]);
  assertEquals(await run(reportOnNode(n1, "unknown")), [1]);
});
