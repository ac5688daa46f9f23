/**
 * Tests that a planned move of a virtual IP resets idle TCP connections, so that waiting clients
 * notice the move.
 */
import { assertEquals } from "@std/assert";
import { runLabCommand } from "../../../src/cli/demo/lab/command.ts";
import { type DemoLab, labClusterToml, until } from "../../../src/cli/demo/lab/mod.ts";
import { awaitAllReportActive, EVENTUAL_TIMEOUT_MS, GROUP_NAME, scenario } from "./scenario.ts";

/**
 * The number of open connections. It is more than hb can reset in one pass, so the test covers
 * several passes.
 */
const COUNT = 600;

/** Accepts connections on an IPv4 port and a dual-stack port, and never answers. */
const SERVER = `import socket, threading
def serve(listener): held = [listener.accept() for _ in range(10 ** 6)]
for listener in (socket.create_server(("", 7004), backlog=999),
    socket.create_server(("", 7006), family=socket.AF_INET6, dualstack_ipv6=True, backlog=999)):
  threading.Thread(target=serve, args=[listener]).start()`;

const CLIENT = `import socket, sys, time
held = [socket.create_connection((host, int(port))) for host, port, count in
  (word.split("/") for word in sys.argv[1:]) for _ in range(int(count))]
time.sleep(600)`;

/** The number of the client's established connections, by the server's address and port. */
async function connections({ client }: DemoLab): Promise<Record<string, number>> {
  const { output } = await runLabCommand(client.enter(["ss", "-Hnt", "state", "established"]));
  const peers = Object.groupBy(output.match(/\S+:700\d/g) ?? [], (peer) => peer);
  return Object.fromEntries(Object.entries(peers).map(([peer, all]) => [peer, all!.length]));
}

scenario("a planned move resets the connections to the virtual IPs, and no others", {
  needs: { python3: "python3" },
}, async (lab) => {
  const [n1, n2] = [lab.node(1), lab.node(2)];
  await lab.configure(`${labClusterToml({ nodes: lab.names, directory: lab.directory, groups: [] })}
[[group]]
name = "${GROUP_NAME}"
prefer = ["n1"]
members = ["vip", "kept"]
[[resource]]
name = "vip"
agent = "hb:vip"
params = { address = ["10.77.0.200/24", "fd00::200/64"], interface = "eth0" }
[[resource]]
name = "kept"
agent = "hb:vip"
params = { address = "10.77.0.201/24", reset_connections = false }
`);
  const python = (script: string, args = "") =>
    `ulimit -n 4096; python3 -c '${script}' ${args} >/dev/null 2>&1 &`;
  await n1.shell(python(SERVER));
  for (const node of [n1, n2]) node.start();
  await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
  await until(
    "n1 listens",
    EVENTUAL_TIMEOUT_MS,
    async () => (await n1.shell("ss -Hlnt")).includes(":7006"),
  );
  const targets = `10.77.0.200/7004/${COUNT} 10.77.0.200/7006/1 fd00::200/7006/1 ` +
    "10.77.0.201/7004/1 10.77.0.1/7004/1";
  const script = `ip address add fd00::100/64 dev eth0 nodad; ${python(CLIENT, targets)}`;
  await runLabCommand(lab.client.enter(["sh", "-c", script]));
  const describe = async () => JSON.stringify(await connections(lab));
  await until(
    "all connections are open",
    EVENTUAL_TIMEOUT_MS,
    async () => "10.77.0.1:7004" in await connections(lab),
    describe,
  );
  assertEquals(Object.keys(await connections(lab)).length, 5);

  assertEquals((await n1.hb("move", GROUP_NAME, "n2")).code, 0);
  assertEquals(await connections(lab), { "10.77.0.1:7004": 1, "10.77.0.201:7004": 1 });
});
