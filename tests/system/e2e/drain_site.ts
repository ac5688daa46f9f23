/** A stateless echo service behind an IPv4 and an IPv6 address, and a client that holds connections. */
import { assertEquals } from "@std/assert";
import { runLabCommand } from "../../../src/cli/demo/lab/command.ts";
import { type DemoLab, labClusterToml, type LabNode } from "../../../src/cli/demo/lab/mod.ts";
import { eventually } from "../../support/eventually.ts";
import {
  awaitAllReportActive,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  SERVICE_ADDRESS,
} from "./scenario.ts";

export const ADDRESSES = [SERVICE_ADDRESS, "fd00::200"];
export const needs = { python3: "python3", nft: "nftables" };

/** Answers each byte with the node's name. */
export const SERVER = `import socket, threading
def serve(one):
  try:
    while one.recv(1): one.send(socket.gethostname().encode())
  except OSError: pass
  one.close()
listener = socket.create_server(("", 7), family=socket.AF_INET6, dualstack_ipv6=True)
while True: threading.Thread(target=serve, args=[listener.accept()[0]]).start()`;

/** Reads "ask NAME" or "close NAME". A name stands for one connection to each address. */
const CLIENT = `import os, socket, sys
held = {}
def ask(one):
  try: one.send(b"?"); return one.recv(9).decode() or "closed"
  except ConnectionError: return "reset"
  except OSError: return "silent"
for line in sys.stdin:
  verb, name = line.split()
  if name not in held: held[name] = [socket.create_connection((to, 7), 20) for to in sys.argv[1:]]
  replies = {ask(one) if verb == "ask" else str(one.close()) for one in held[name]}
  os.write(1, " ".join(sorted(replies)).encode())`;

function openClient(lab: DemoLab) {
  const [program = "", ...args] = lab.client.enter(["python3", "-c", CLIENT, ...ADDRESSES]);
  const child = new Deno.Command(program, { args, stdin: "piped", stdout: "piped" }).spawn();
  const [input, output] = [child.stdin.getWriter(), child.stdout.getReader()];
  const send = async (line: string) => {
    await input.write(new TextEncoder().encode(`${line}\n`));
    return new TextDecoder().decode((await output.read()).value).trim();
  };
  return lab.attach({
    ask: (name: string) => send(`ask ${name}`),
    close: (name: string) => send(`close ${name}`),
    async end() {
      await input.close().catch(() => {});
      await output.cancel();
      await child.status;
    },
  });
}

export async function startCluster(lab: DemoLab, drain: string, deadtime = "4s", keys = "") {
  const base = labClusterToml({
    nodes: lab.names,
    directory: lab.directory,
    deadtime,
    initdead: "1m",
    groups: [],
  });
  await lab.configure(`${base}
[[group]]
name = "${GROUP_NAME}"
prefer = ["n1"]
members = ["vip", "service"]
[[resource]]
name = "vip"
agent = "hb:vip"
params = { address = ["${SERVICE_ADDRESS}/24", "fd00::200/64"], interface = "eth0", drain = "${drain}" }
[[resource]]
name = "service"
agent = "lsb:${lab.service}"
stateless = true
${keys}
`);
  await runLabCommand(lab.client.enter("ip address add fd00::100/64 dev eth0 nodad".split(" ")));
  for (const [index, node] of lab.nodes.entries()) {
    await node.shell(`ip address add fd00::${index + 1}/64 dev eth0 nodad
      python3 -c '${SERVER}' >/dev/null 2>&1 &
      until ss -Hlnt | grep -q ':7 '; do sleep 0.05; done`);
    node.start();
  }
  await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
  await eventually(async () => (await lab.node(1).hb("status", "--nagios")).code === 0);
  return openClient(lab);
}

export async function hb(node: LabNode, ...args: string[]): Promise<string> {
  const { code, output } = await node.hb(...args);
  assertEquals(code, 0, output);
  return output;
}

export const LEFTOVERS = "ip -o address show dev lo | grep 200; nft list tables; true";

export const awaitClean = (...nodes: readonly LabNode[]) =>
  Promise.all(nodes.map((node) =>
    eventually(
      async () => (await node.shell(LEFTOVERS)).trim() === "",
      `${node.name} has no rule or address left`,
      () => node.shell(LEFTOVERS),
    )
  ));

/** Makes every host resolve its neighbors again, and returns the MAC that the client then learns. */
export async function resolveAgain(
  lab: DemoLab,
  traffic: () => Promise<unknown>,
): Promise<string[]> {
  const onClient = (script: string) => runLabCommand(lab.client.enter(["sh", "-c", script]));
  await onClient("ip neighbour flush all");
  for (const node of lab.nodes) await node.shell("ip neighbour flush all");
  await traffic();
  const { output } = await onClient(ADDRESSES.map((one) => `ip neighbour show ${one}`).join(";"));
  return [...new Set(output.match(/(?<=lladdr )\S+/g))];
}

export const macOf = async (node: LabNode) =>
  /link\/ether (\S+)/.exec(await node.shell("ip link show eth0"))?.[1];
