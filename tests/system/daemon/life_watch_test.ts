/** Tells a full or slow server from a deadlocked, spinning or stopped one, with real sockets. */
import { assertEquals } from "@std/assert";
import { WatchedChecks } from "../../../src/daemon/checks/probe/watched_checks.ts";
import { asResourceId, type SignOfLife } from "../../../src/model/mod.ts";
import { eventually } from "../../support/eventually.ts";

/** Prints two ports, greets one client on the second, and then runs the behavior. */
const server = (
  behavior: string,
): string => `import os, resource, select, signal, socket, threading, time
checked, other = [socket.create_server(("127.0.0.1", 0), backlog=999) for _ in "12"]
os.write(1, b"%d %d" % (checked.getsockname()[1], other.getsockname()[1]))
client, held = other.accept()[0], []
client.send(b"hello")
def take(): held.append(checked.accept()[0]); held[-1].recv(999); return held[-1]
def answer(one): time.sleep(0.3); one.send(b"HTTP/1.1 200 OK\\r\\n\\r\\n"); one.close()
def exhaust(open_one):
    resource.setrlimit(resource.RLIMIT_NOFILE, (64, 64))
    try:
        while True: held.append(open_one())
    except OSError: pass
def admit():
    address = other.getsockname()
    held.append(socket.create_connection(address)); return other.accept()[0]
${behavior}`;

const CASES: readonly (readonly [string, string, SignOfLife | "waiting" | undefined])[] = [
  ["is full and sends", 'while True: client.send(b"x"); time.sleep(0.05)', "busy"],
  ["is full of silent clients", "select.select([client], [], [])", "busy"],
  [
    "answers late",
    "client.close()\nwhile True: threading.Thread(target=answer, args=[take()]).start()",
    "busy",
  ],
  ["waits for a backend", "while select.select([checked], [], []): take()", "waiting"],
  [
    "serves only an old connection",
    'while True: select.select([checked], [], [], 0.05)[0] and take(); client.send(b"x")',
    "slow",
  ],
  [
    "is full of unanswered requests",
    "take().close(); take(); take(); take(); select.select([client], [], [])",
    "slow",
  ],
  ["only reads requests", "client.close()\nwhile True: take()", "slow"],
  [
    "has leaked all its descriptors",
    "exhaust(lambda: os.dup(1)); select.select([client], [], [])",
    "slow",
  ],
  [
    "has leaked all its descriptors, and sends",
    'exhaust(lambda: os.dup(1))\nwhile True: client.send(b"x"); time.sleep(0.05)',
    "slow",
  ],
  [
    "has given all its descriptors to clients",
    "exhaust(admit); select.select([client], [], [])",
    "busy",
  ],
  ["is deadlocked", "threading.Event().wait()", undefined],
  ["spins", "while True: pass", undefined],
  ["is stopped", "os.kill(os.getpid(), signal.SIGSTOP)", undefined],
];

for (const [name, behavior, expected] of CASES) {
  Deno.test(`a server that ${name} shows the sign of life: ${expected ?? "none"}`, {
    // The search for the server's process outlasts the last attempt.
    sanitizeOps: false,
    sanitizeResources: false,
  }, async () => {
    const child = new Deno.Command("python3", { args: ["-c", server(behavior)], stdout: "piped" })
      .spawn();
    const output = child.stdout.getReader();
    const [id, checks] = [asResourceId("web"), new WatchedChecks()];
    try {
      const ports = new TextDecoder().decode((await output.read()).value);
      const [checked, port = 0] = ports.split(" ").map(Number);
      using client = await Deno.connect({ hostname: "127.0.0.1", port });
      await client.read(new Uint8Array(5));
      const check = { http: `http://127.0.0.1:${checked}/`, timeout: 200 };
      const sign = async () => {
        const result = await checks.run(id, { check, virtualIps: new Set(["127.0.0.1"]) });
        if (result.verdict !== "failed") return undefined;
        const isWaiting = result.sign === "slow" && result.isWaiting;
        return isWaiting && expected === "waiting" ? expected : result.sign;
      };
      if (expected !== undefined) await eventually(async () => await sign() === expected);
      if (expected === "busy") return;
      const signs = [];
      for (let attempt = 0; attempt < 8; attempt++) signs.push(await sign());
      assertEquals(signs.filter((one) => one !== expected && one !== undefined), []);
    } finally {
      checks.forget(id);
      child.kill("SIGKILL");
      await Promise.all([output.cancel(), child.status]);
    }
  });
}
