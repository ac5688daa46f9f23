/**
 * Without systemd, hb detects the exit of a service immediately by watching the process in its PID
 * file.
 */
import { assert, assertEquals } from "@std/assert";
import type { RawAgentRunResult } from "../../../src/engine/executor/mod.ts";
import { AgentRunner } from "../../../src/daemon/agent/run_agent.ts";
import { ServiceExitWatcher } from "../../../src/daemon/agent/service_exit_watcher.ts";
import { eventually } from "../../support/eventually.ts";
import { HOST, operation } from "../engine/executor/agents.ts";

/** An init script that starts `sleep` as its service. */
const SCRIPT = (pidFile: string) => `#!/bin/sh
[ "$1" = start ] || exit 0
sleep 600 >/dev/null 2>&1 &
echo $! >${pidFile}
`;

// The sanitizers are off because the thread that watches for exits runs until the process ends.
const LASTING = { sanitizeOps: false, sanitizeResources: false };

Deno.test(
  "if the process named in a service's PID file is killed, hb reports its exit exactly once",
  LASTING,
  async () => {
    const dir = await Deno.makeTempDir();
    const pidFile = `${dir}/service.pid`;
    const pidFiles = [`${dir}/missing.pid`, pidFile];
    await Deno.writeTextFile(`${dir}/service`, SCRIPT(pidFile), { mode: 0o755 });
    const died: string[] = [];
    const ended = Promise.withResolvers<void>();
    let finished = Promise.withResolvers<void>();
    const runner = new AgentRunner(
      { ...HOST, stateDir: dir, initDir: dir },
      () => finished.resolve(),
      (id) => {
        died.push(id);
        ended.resolve();
      },
    );
    for (const action of ["start", "monitor"] as const) {
      finished = Promise.withResolvers<void>();
      runner.run(operation("lsb:service", action, { pidFiles }));
      await finished.promise;
    }
    Deno.kill(Number(await Deno.readTextFile(pidFile)), "SIGKILL");
    await ended.promise;
    assertEquals(died, ["r1"]);
    await Deno.remove(dir, { recursive: true });
  },
);

Deno.test("a failed health check shows whether the service's process lives", LASTING, async () => {
  const dir = await Deno.makeTempDir();
  const pidFiles = [`${dir}/service.pid`];
  await Deno.writeTextFile(`${dir}/service`, SCRIPT(pidFiles[0]!), { mode: 0o755 });
  const died = Promise.withResolvers<void>();
  let finished = Promise.withResolvers<RawAgentRunResult>();
  const runner = new AgentRunner(
    { ...HOST, stateDir: dir, initDir: dir },
    (_, outcome) => finished.resolve(outcome),
    () => died.resolve(),
  );
  const run = (...args: Parameters<typeof operation>): Promise<RawAgentRunResult> => {
    finished = Promise.withResolvers();
    runner.run(operation(...args));
    return finished.promise;
  };
  const hasProcess = async (): Promise<boolean> => {
    const check = { command: ["false"], timeout: 5000 } as const;
    const outcome = await run("lsb:service", "monitor", {
      attempt: { check, virtualIps: new Set() },
    });
    assert(outcome.kind === "exited" && outcome.checkResult?.verdict === "failed");
    return outcome.checkResult.hasProcess === true;
  };
  assertEquals(await hasProcess(), false);
  for (const action of ["start", "monitor"] as const) {
    await run("lsb:service", action, { pidFiles });
  }
  await eventually(hasProcess, "hb watches the process");
  Deno.kill(Number(await Deno.readTextFile(pidFiles[0]!)), "SIGKILL");
  await died.promise;
  assertEquals(await hasProcess(), false);
  await Deno.remove(dir, { recursive: true });
});

Deno.test("if a service's process exits right after a successful monitor action, hb reports the exit exactly once", async () => {
  const process = new Deno.Command("true").spawn();
  await process.status;
  const pidFile = await Deno.makeTempFile();
  await Deno.writeTextFile(pidFile, `${process.pid}\n`);
  const cases = [
    ["systemd:web", "monitor", process.pid, 1],
    ["lsb:web", "monitor", 0, 1],
    // A unit with Type=oneshot has no main process.
    ["systemd:web", "monitor", 0, 0],
    // Right after a start, a stale PID file does not count as an exit, because the service may not
    // have rewritten the file yet.
    ["lsb:web", "start", 0, 0],
  ] as const;
  for (const [agent, action, mainPid, expected] of cases) {
    let reports = 0;
    const deaths = new ServiceExitWatcher(() => reports += 1);
    const outcome = {
      kind: "exited",
      status: 0,
      output: `MainPID=${mainPid}\n`,
      notes: [],
    } as const;
    for (let round = 0; round < 3; round++) {
      await deaths.watchMainProcess(operation(agent, action, { pidFiles: [pidFile] }), outcome);
    }
    assertEquals(reports, expected, `${action} of ${agent} with MainPID=${mainPid}`);
  }
  await Deno.remove(pidFile);
});
