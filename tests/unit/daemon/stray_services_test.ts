/**
 * Tests the search for copies that answer on a standby. The server and the check are real, and the
 * host's tools are fakes that describe the server's process.
 */
import { assertEquals } from "@std/assert";
import { StrayServiceFinder } from "../../../src/daemon/checks/strays/services.ts";
import type { ClusterStatusSnapshot } from "../../../src/engine/node/mod.ts";
import type { RunUtility } from "../../../src/host/system/utility.ts";
import { asResourceId, type NodeName } from "../../../src/model/mod.ts";
import { clusterConfig } from "../../support/cluster_config.ts";
import { Rig } from "../engine/node/rig.ts";
import { n1, n2 } from "../views/status/documents.ts";

interface Case {
  readonly node?: NodeName;
  readonly agent?: string;
  /** PORT stands for the server's port. */
  readonly check?: string;
  /** The check of `other`, which runs on n2. */
  readonly otherCheck?: string;
  readonly status?: number;
  /** The server's address in the format of /proc/net/tcp. */
  readonly bound?: string;
  /** The process ID, the control group and the command. A unit's main process is 100. */
  readonly holder?: string;
  readonly request?: Parameters<Rig["sendRequest"]>[1];
}

const VIP = "192.0.2.10";
const LOOPBACK = "0100007F";
const FAMILIES: Readonly<Record<string, string>> = {
  "app.service": "ConsistsOf=part.service\nConflicts=placeholder.service",
};

function snapshotOf({ node = n2, request }: Case): ClusterStatusSnapshot {
  const rig = Rig.settled({ nodes: 2, groups: ["web: vip app prefer n1", "b: other prefer n2"] });
  if (request !== undefined) assertEquals(rig.sendRequest(n1, request), null);
  rig.run(500);
  return rig.daemons.get(node)!.node.snapshot(rig.now);
}

function fakeTools(port: number, { bound = "00000000", holder }: Case): RunUtility {
  const answer = (argv: readonly string[]): string => {
    if (argv.includes("--property=MainPID")) return "MainPID=100";
    if (argv[0] === "systemctl") {
      return argv.slice(4).map((unit) => `Id=${unit}\n${FAMILIES[unit] ?? "Triggers="}`)
        .join("\n\n");
    }
    return argv.length > 3
      ? `socket:[7]\t${holder ?? "200\t/system.slice/docker.service\tdocker-proxy"}`
      : `tcp ${bound}:${port.toString(16)} 7`;
  };
  return (argv) => Promise.resolve({ status: 0, output: answer(argv) });
}

/** Returns the processes that are reported, and the number of requests that the server received. */
async function scan(given: Case): Promise<readonly [readonly string[], number]> {
  let requests = 0;
  await using server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, () => {
    requests += 1;
    return new Response(null, { status: given.status ?? 200 });
  });
  const { port } = server.addr;
  const line = (check: string): string => `check = { ${check.replace("PORT", `${port}`)} }`;
  const { node = n2, agent = "systemd:app", check = `http = "http://${VIP}:PORT/"` } = given;
  const config = clusterConfig({
    nodes: 2,
    groups: ["web: vip app", "b: other"],
    resource: {
      vip: ['agent = "hb:vip"', `params = { address = "${VIP}/24" }`],
      app: [`agent = "${agent}"`, line(check)],
      other: ['agent = "systemd:other"', ...given.otherCheck ? [line(given.otherCheck)] : []],
    },
  });
  const found = await new StrayServiceFinder(node, config, fakeTools(port, given))
    .scan(() => snapshotOf(given), new Set());
  if (!found.ok) throw new Error(found.problem);
  return [found.value.map((stray) => stray.kind === "service" ? stray.process : ""), requests];
}

const STRAYS: Readonly<Record<string, Case>> = {
  "docker-proxy in docker.service": {},
  "dockerd in docker.service": { holder: "100\t/docker.service\tdockerd" },
  "app in session-1.scope": { holder: "100\t/session-1.scope\tapp" },
  "app in part.service": { holder: "100\t/part.service\tapp" },
  "nginx in nginx.service": { agent: "ocf:heartbeat:nginx", holder: "100\t/nginx.service\tnginx" },
  "app": { check: 'http = "http://127.0.0.1:PORT/"', bound: LOOPBACK, holder: "100\t/\tapp" },
};

Deno.test("a copy that passes the resource's check on the standby is a stray, whoever started it", async () => {
  for (const [process, given] of Object.entries(STRAYS)) {
    assertEquals(await scan(given), [[process], 1]);
  }
});

Deno.test("a server that fails the resource's check is no stray", async () => {
  assertEquals(await scan({ status: 502 }), [[], 1]);
});

const LEGITIMATE: Readonly<Record<string, Case>> = {
  "the active node": { node: n1 },
  "a check of another host": { check: 'http = "http://192.0.2.99:PORT/"' },
  "a command check": { check: 'command = ["/bin/true"]' },
  "an agent without a server": { agent: "ocf:heartbeat:Dummy" },
  "a server on loopback only": { bound: LOOPBACK },
  "a socket unit": { holder: "1\t/init.scope\tsystemd" },
  "a program of hb": { holder: "200\t/hb.service\tnginx" },
  "another resource's unit": { holder: "200\t/other.service\tnginx" },
  "another resource's container": { otherCheck: 'tcp = "127.0.0.1:PORT"' },
  "an unrelated server": { holder: "100\t/nginx.service\tnginx" },
  "a unit that the start would stop": { holder: "200\t/placeholder.service\tnginx" },
  "cluster maintenance": { request: { kind: "maintenance", node: null, on: true } },
  "node maintenance": { request: { kind: "maintenance", node: n2, on: true } },
  "an unmanaged resource": { request: { kind: "manage", name: asResourceId("app"), on: false } },
};

Deno.test("the stray scan does not connect to a server that cannot be a stray copy", async () => {
  for (const [name, given] of Object.entries(LEGITIMATE)) {
    assertEquals(await scan(given), [[], 0], name);
  }
});
