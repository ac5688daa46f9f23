/** Runs a TCP check against real servers whose clients wait in the kernel's queue. */
import { assertEquals } from "@std/assert";
import { WatchedChecks } from "../../../src/daemon/checks/probe/watched_checks.ts";
import { asResourceId } from "../../../src/model/mod.ts";
import { eventually } from "../../support/eventually.ts";

/** Queues five clients of its own, prints its port, and runs the behavior. */
const server = (setup: string, behavior: string): string => `import os, select, signal, socket
listener = socket.create_server(("127.0.0.1", 0), backlog=99)
address, port = listener.getsockname()
${setup}
clients = [socket.create_connection((address, port)) for _ in range(5)]
os.write(1, b"%d" % port)
${behavior}`;

const STOP = "os.kill(os.getpid(), signal.SIGSTOP)";
/** Each attempt waits for one step, so that the result does not depend on the machine's speed. */
const ADVANCE = `while os.read(0, 1):
  listener.accept()[0].close(); clients.append(socket.create_connection((address, port)))
  os.write(1, b".")`;

const CASES: readonly (readonly [name: string, setup: string, behavior: string, string])[] = [
  ["is stopped", "", STOP, "frozen"],
  ["is full", "", "select.select([listener.accept()[0]], [], [])", "busy"],
  ["has a queue that advances", "", ADVANCE, "passed"],
  ["defers silent clients", "listener.setsockopt(6, socket.TCP_DEFER_ACCEPT, 99)", STOP, "passed"],
  [
    "shares its port with a stalled listener on another address",
    'address = "127.0.0.2"; other = socket.create_server((address, port))',
    STOP,
    "passed",
  ],
];

for (const [name, setup, behavior, expected] of CASES) {
  Deno.test(`the TCP check of a server that ${name}: ${expected}`, {
    sanitizeOps: false,
    sanitizeResources: false,
  }, async () => {
    const args = ["-c", server(setup, behavior)];
    const child = new Deno.Command("python3", { args, stdin: "piped", stdout: "piped" }).spawn();
    const [input, output] = [child.stdin.getWriter(), child.stdout.getReader()];
    const [id, checks] = [asResourceId("cache"), new WatchedChecks()];
    try {
      const port = new TextDecoder().decode((await output.read()).value);
      const check = { tcp: `127.0.0.1:${port}`, timeout: 200 };
      const attempt = async (): Promise<string> => {
        if (behavior === ADVANCE) await input.write(new Uint8Array(1)).then(() => output.read());
        await new Promise((next) => setTimeout(next, 100));
        const result = await checks.run(id, { check, virtualIps: new Set() });
        return result.verdict === "failed" ? result.sign ?? "frozen" : result.verdict;
      };
      await eventually(async () => await attempt() === expected);
      for (let count = 0; count < 10; count++) assertEquals(await attempt(), expected);
    } finally {
      checks.forget(id);
      child.kill("SIGKILL");
      await Promise.all([input.close(), output.cancel(), child.status]);
    }
  });
}
