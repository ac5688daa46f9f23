/** Runs the daemon from source as a single node, in a temporary directory. */
import { assert } from "@std/assert";
import { fileURLToPath } from "node:url";
import { sendControlRequest } from "../../../src/daemon/mod.ts";
import type { StatusDocument } from "../../../src/views/status/mod.ts";
import { until } from "../../../src/cli/demo/lab/until.ts";

const CAN_RUN_DAEMON = Deno.uid() === 0 &&
  await Deno.stat("/usr/lib/ocf/resource.d/heartbeat/Dummy").then(() => true, () => false);
if (!CAN_RUN_DAEMON) {
  console.log("skipped: tests of the daemon, because they need root and resource-agents");
}

export const SINGLE_NODE_CONFIG = `
[cluster]
name = "test"
deadtime = "1s"
keepalive = "200ms"
initdead = "2s"
keys = "KEYS"
[[node]]
name = "n1"
[[resource]]
name = "dummy"
agent = "ocf:heartbeat:Dummy"
[status]
listen = "off"
`;

export class DaemonSandbox {
  readonly dir: string;
  /** A module that the daemon runs before its own code. */
  preload: URL | null = null;
  readonly #children: Deno.ChildProcess[] = [];

  constructor(dir: string) {
    this.dir = dir;
  }

  get socket(): string {
    return `${this.dir}/run/hb.sock`;
  }

  async write(config: string): Promise<void> {
    await Deno.writeTextFile(
      `${this.dir}/cluster.toml`,
      config.replace("KEYS", `${this.dir}/keys`),
    );
  }

  start(socket = this.socket, ...options: readonly string[]): Deno.ChildProcess {
    const script = fileURLToPath(new URL("../../../main.ts", import.meta.url));
    const child = new Deno.Command("setpriv", {
      // Drop CAP_SYS_BOOT, so that the daemon cannot reboot the machine that runs the tests.
      args: [
        "--bounding-set=-sys_boot",
        "--inh-caps=-sys_boot",
        Deno.execPath(),
        "run",
        "--quiet",
        "--no-check",
        "-A",
        ...this.preload === null ? [] : [`--preload=${this.preload}`],
        script,
        "run",
        `--config=${this.dir}/cluster.toml`,
        "--node=n1",
        `--state=${this.dir}/state`,
        `--socket=${socket}`,
        ...options,
      ],
      stdin: "null",
      stdout: "null",
      stderr: "piped",
    }).spawn();
    this.#children.push(child);
    return child;
  }

  async status(): Promise<StatusDocument | null> {
    const answer = await sendControlRequest(this.socket, "GET", "/api/v1/status");
    return answer.ok ? JSON.parse(answer.value.body) : null;
  }

  /** Waits up to 30 s for a status that satisfies the predicate. */
  until(what: string, fits: (status: StatusDocument) => boolean): Promise<StatusDocument> {
    return until(what, 30_000, async () => {
      const status = await this.status();
      return status !== null && fits(status) && status;
    });
  }

  get hasDummyStateFile(): boolean {
    try {
      return Deno.statSync(`${this.dir}/run/agents/Dummy-dummy.state`).isFile;
    } catch {
      return false;
    }
  }

  async close(): Promise<void> {
    for (const child of this.#children) {
      try {
        child.kill("SIGKILL");
      } catch {
        // The process has already exited.
      }
      if (!child.stderr.locked) await child.stderr.cancel();
      await child.status;
    }
    await Deno.remove(this.dir, { recursive: true });
  }
}

export const daemonTest = (name: string, act: (sandbox: DaemonSandbox) => Promise<void>) =>
  Deno.test({
    name,
    ignore: !CAN_RUN_DAEMON,
    fn: async () => {
      const sandbox = new DaemonSandbox(await Deno.makeTempDir());
      try {
        const secret = "0123456789abcdef".repeat(4);
        await Deno.writeTextFile(`${sandbox.dir}/keys`, `k1 ${secret}\n`, { mode: 0o600 });
        await sandbox.write(SINGLE_NODE_CONFIG);
        await act(sandbox);
      } finally {
        await sandbox.close();
      }
    },
  });

export const isDummyActive = ({ snapshot }: StatusDocument) => snapshot.units[0]?.holder === "n1";

/** Waits until the daemon exits. Returns its exit status and its standard error. */
export async function waitForDaemonExit(
  child: Deno.ChildProcess,
): Promise<{ code: number; output: string }> {
  const output = await new Response(child.stderr).text();
  return { code: (await child.status).code, output };
}

/**
 * Returns a function that waits until the daemon's log satisfies a predicate. That function fails
 * if the daemon exits first.
 */
export function daemonLogWaiter(child: Deno.ChildProcess) {
  const reader = child.stderr.pipeThrough(new TextDecoderStream()).getReader();
  let text = "";
  return async (fits: (text: string) => boolean): Promise<void> => {
    while (!fits(text)) {
      const { value, done } = await reader.read();
      assert(!done, text);
      text += value;
    }
  };
}
