/** Runs agent scripts that the tests write. */
import { assert, assertEquals, assertLess, assertMatch } from "@std/assert";
import { fileURLToPath } from "node:url";
import {
  type AgentExecutionEnvironment,
  type RawAgentRunResult,
  type ResourceAgentOperation,
} from "../../../src/engine/executor/mod.ts";
import {
  AgentRunner,
  runAgentMetadataOrValidation,
  runAgentOperation,
} from "../../../src/daemon/agent/run_agent.ts";
import { runProgram } from "../../../src/host/process/program.ts";
import { operation, resource } from "../engine/executor/agents.ts";
import { testInOwnProcess } from "../../support/own_process.ts";
import { eventually } from "../../support/eventually.ts";
import { onHost, run } from "./run_agent_rig.ts";

async function script(path: string, body: string): Promise<void> {
  await Deno.writeTextFile(path, `#!/bin/sh\n${body}\n`, { mode: 0o755 });
}

/**
 * Sets this process's OOM score adjustment, like systemd's OOMScoreAdjust. Does nothing if the
 * process lacks the permission.
 */
function protectSelf(score: string): void {
  try {
    Deno.writeTextFileSync("/proc/self/oom_score_adj", score);
  } catch {
    return;
  }
}

const alive = (pid: number): boolean => {
  try {
    return !/^State:\s+Z/m.test(Deno.readTextFileSync(`/proc/${pid}/status`));
  } catch {
    return false;
  }
};

Deno.test("an agent whose script is missing is reported as not installed", () =>
  onHost(async (host, dir) => {
    assertEquals(
      await run(operation("lsb:nosuch", "probe"), host),
      `stopped (not installed) ${dir}/nosuch does not exist; install it`,
    );
  }));

testInOwnProcess(
  import.meta,
  "an init script runs in its own session, and inherits neither the daemon's environment nor its protection from the OOM killer",
  () =>
    onHost(async (host, dir) => {
      await script(
        `${dir}/show`,
        `env | sort; umask; pwd; cat; cat /proc/self/oom_score_adj
       grep -E 'Sig(Blk|Ign)' /proc/self/status; cut -d ' ' -f 1,6 /proc/$$/stat`,
      );
      protectSelf("-500");
      const outcome = await runAgentOperation(operation("lsb:show", "start"), host);
      assert(outcome.kind === "exited");
      const output = outcome.output.trim().split("\n");
      const variables = output.slice(0, output.indexOf("0022")).map((line) => line.split("=")[0]);
      assertEquals(
        variables.filter((name) => !["_", "PWD", "OLDPWD", "SHLVL"].includes(name!)),
        ["HB_CLUSTER", "HB_NODE", "HB_RUN", "LANG", "PATH"],
      );
      const [, cwd, oom, blocked, ignored, ids] = output.slice(output.indexOf("0022"));
      assertEquals([cwd, Number(oom) >= 0], ["/", true]);
      assertMatch(blocked!, /\t0{16}$/);
      // Assert that no signal is ignored, except possibly 32 and 33. The C library reserves those
      // two (signal(7)), and Deno may leave them ignored.
      const mask = BigInt(`0x${ignored!.split("\t")[1]}`);
      assertEquals(mask & ~0x180000000n, 0n);
      const [session, pid] = ids!.trim().split(/\s+/);
      assertEquals(session, pid);
    }),
);

testInOwnProcess(
  import.meta,
  "a script run with sh -c does not inherit the daemon's OOM protection, and keeps its arguments and line numbers",
  async () => {
    const text = 'echo "$0 $1 $(umask) $PWD $(cat /proc/self/oom_score_adj)"\nno-such-program';
    Deno.umask(0o077);
    protectSelf("-500");
    const outcome = await runProgram(
      { programs: ["/bin/sh"], args: ["-c", text, "name", "a b"], env: { PATH: "/usr/bin:/bin" } },
      { timeout: 10_000 },
    );
    assert(outcome.kind === "exited");
    assertMatch(outcome.output, /^name a b 0022 \/ \d+\nname: (line )?2: no-such-program/);
  },
);

Deno.test("a Heartbeat script runs with its arguments from resource.d, or else from init.d", () =>
  onHost(async (host, dir) => {
    await script(`${dir}/both`, `echo "init $*"; exit 1`);
    assertEquals(
      await run(operation("heartbeat:both::a::b c", "start"), host),
      "failed (error) init a b c start",
    );
    await Deno.mkdir(`${dir}/resource.d`);
    await script(`${dir}/resource.d/both`, `echo "$1 is running"; exit 3`);
    assertEquals(await run(operation("heartbeat:both::a", "probe"), host), "running (ok)");
  }));

Deno.test("an agent's start finishes even if the started service keeps the agent's standard output open", () =>
  onHost(async (host, dir) => {
    await script(
      `${dir}/svc`,
      `sh -c 'while :; do echo noise 2>/dev/null || touch ${dir}/refused; sleep 0.05; done' &
       echo $! >${dir}/pid; echo up`,
    );
    assertEquals(await run(operation("lsb:svc", "start"), host), "done (ok)");
    const pid = Number(await Deno.readTextFile(`${dir}/pid`));
    try {
      await eventually(async () => {
        return await Deno.stat(`${dir}/refused`).then(() => true, () => false);
      }, "the child's write is refused");
      assert(alive(pid));
      assertEquals(Deno.statSync(`/proc/${pid}/fd/1`).size, 0);
    } finally {
      Deno.kill(pid, "SIGKILL");
    }
  }));

Deno.test("an agent and all its children are killed when it times out", () =>
  onHost(async (host, dir) => {
    await script(`${dir}/hang`, `sleep 60 & echo $! >${dir}/pid; echo waiting; wait`);
    const outcome = await runAgentOperation(operation("lsb:hang", "start", { timeout: 300 }), host);
    assert(outcome.kind === "timedOut");
    assertEquals(outcome.output, "waiting\n");
    const pid = Number(await Deno.readTextFile(`${dir}/pid`));
    await eventually(() => !alive(pid), "the child is gone");
  }));

Deno.test("if an agent operation is cancelled twice, AgentRunner reports its result only once", () =>
  onHost(async (host, dir) => {
    await script(`${dir}/hang`, `sleep 60`);
    const { promise, resolve } = Promise.withResolvers<[number, RawAgentRunResult]>();
    let reports = 0;
    const runner = new AgentRunner(host, (id, outcome) => {
      reports++;
      resolve([id, outcome]);
    });
    const hanging = operation("lsb:hang", "monitor");
    runner.run(hanging);
    runner.cancel(hanging.id);
    const [id, outcome] = await promise;
    runner.cancel(hanging.id);
    assertEquals([id, outcome.kind, reports], [hanging.id, "timedOut", 1]);
  }));

Deno.test("only the last 4 KiB of an agent's output are kept", () =>
  onHost(async (host, dir) => {
    await script(
      `${dir}/chatty`,
      `head -c 5000000 /dev/zero | tr '\\0' x; echo; echo the end; exit 1`,
    );
    const outcome = await runAgentOperation(operation("lsb:chatty", "start"), host);
    assert(outcome.kind === "exited");
    assertLess(outcome.output.length, 4097);
    assert(outcome.output.endsWith("x\nthe end\n"));
  }));

Deno.test("secrets in an agent's output are redacted, even if they are truncated", () =>
  onHost(async (host, dir) => {
    const params = { user: "hb", password: "s3cret", pin: "4711" };
    const provider = `${dir}/ocf/resource.d/test`;
    await Deno.mkdir(provider, { recursive: true });
    await script(
      `${provider}/tells`,
      `case $1 in
  start) head -c 9000 /dev/zero | tr '\\0' x; printf 's3cret%4090s' "" ;;
  stop) printf 'connecting as hb with s3c'; sleep 60 ;;
  *) echo "ocf-exit-reason:login hb:$OCF_RESKEY_password pin $OCF_RESKEY_pin failed"; exit 1 ;;
esac`,
    );
    const ocf = { ...host, ocfRoot: `${dir}/ocf` };
    const leaky = resource("ocf:test:tells", params);
    const monitor = operation(leaky, "monitor", { secrets: ["pin"] });
    assertEquals(await run(monitor, ocf), "failed (error) login hb:**** pin **** failed");
    const started = await runAgentOperation(operation(leaky, "start"), ocf);
    assert(started.kind === "exited");
    assertMatch(started.output, /^\*{4} +$/);
    const stopped = await runAgentOperation(operation(leaky, "stop", { timeout: 500 }), ocf);
    assert(stopped.kind === "timedOut");
    assertEquals(stopped.output, "connecting as hb with ****");
    const asked = await runAgentMetadataOrValidation(leaky, "validate-all", ocf, 5000);
    assert(asked?.kind === "exited");
    assertEquals(asked.output, "ocf-exit-reason:login hb:**** pin 4711 failed\n");
    await script(`${dir}/old`, `echo "open $1"; exit 1`);
    const old = operation("heartbeat:old::cifs,password=s3cret", "start");
    assertEquals(await run(old, host), "failed (error) open cifs,password=****");
  }));

testInOwnProcess(
  import.meta,
  "repeated agent runs do not leak file descriptors",
  () =>
    onHost(async (host, dir) => {
      await script(`${dir}/ok`, `exit 0`);
      const open = () => [...Deno.readDirSync("/proc/self/fd")].length;
      await runAgentOperation(operation("lsb:ok", "monitor"), host);
      const before = open();
      for (let round = 0; round < 20; round++) {
        await runAgentOperation(operation("lsb:ok", "monitor"), host);
      }
      assertEquals(open(), before);
    }),
);

/**
 * Returns the outcome of an operation in a process that has no free file descriptor for `ms`
 * milliseconds.
 */
async function runWithoutDescriptors(
  ms: number,
  asked: ResourceAgentOperation,
  host: AgentExecutionEnvironment,
): Promise<RawAgentRunResult> {
  const child = fileURLToPath(new URL("./scarce_child.ts", import.meta.url));
  const run = 'ulimit -n 100; exec "$0" run -A "$@"';
  const args = [
    "-c",
    run,
    Deno.execPath(),
    child,
    String(ms),
    JSON.stringify(asked),
    JSON.stringify(host),
  ];
  const { stdout, stderr } = await new Deno.Command("/bin/sh", { args }).output();
  const output = new TextDecoder().decode(stdout);
  assert(output !== "", new TextDecoder().decode(stderr));
  return JSON.parse(output);
}

Deno.test("if the daemon runs out of file descriptors, an agent operation waits for a free descriptor until the operation times out", () =>
  onHost(async (host, dir) => {
    await script(`${dir}/well`, "echo it is well");
    const monitor = (agent: string, timeout: number): ResourceAgentOperation => ({
      ...operation(agent, "monitor"),
      resource: { ...resource(agent), params: { address: "127.0.0.1/8", interface: "lo" } },
      timeout,
    });
    const later = await runWithoutDescriptors(700, monitor("lsb:well", 20_000), host);
    assertEquals([later.kind, "output" in later && later.output], ["exited", "it is well\n"]);
    for (const agent of ["lsb:well", "hb:vip"]) {
      const never = await runWithoutDescriptors(5000, monitor(agent, 600), host);
      assertEquals([never.kind, "transient" in never], ["notSpawned", true], agent);
    }
    const vip = await runWithoutDescriptors(700, monitor("hb:vip", 20_000), host);
    assertEquals([vip.kind, "status" in vip && vip.status], ["exited", 0]);
  }));

/** Writes an init script whose `action` starts a process in a new session and then hangs. */
const writeEscapingScript = (dir: string, action: string) =>
  script(
    `${dir}/strayer`,
    `[ "$1" = ${action} ] || exit 0
setsid sh -c 'echo $$ >${dir}/stray; exec sleep 300' &
sleep 300`,
  );

const strayOf = (dir: string): number => {
  try {
    return Number(Deno.readTextFileSync(`${dir}/stray`));
  } catch {
    return 0;
  }
};

Deno.test("if an agent's monitor times out, hb also kills a child process that has called setsid", () =>
  onHost(async (host, dir) => {
    await writeEscapingScript(dir, "status");
    const outcome = await runAgentOperation(
      operation("lsb:strayer", "monitor", { timeout: 500 }),
      host,
    );
    assertEquals(outcome.kind, "timedOut");
    assert(strayOf(dir) > 0, "there was no stray");
    await eventually(() => !alive(strayOf(dir)), "the process has exited");
  }));

Deno.test("if an agent's start times out, hb kills the agent's detached processes only after the stop action has run", () =>
  onHost(async (host, dir) => {
    await writeEscapingScript(dir, "start");
    const ended: RawAgentRunResult[] = [];
    const runner = new AgentRunner(host, (_, outcome) => ended.push(outcome));
    runner.run(operation("lsb:strayer", "start", { id: 1, timeout: 500 }));
    await eventually(() => ended.length === 1, "the start has ended");
    assert(alive(strayOf(dir)), "the process exited before the stop");
    runner.run(operation("lsb:strayer", "stop", { id: 2 }));
    await eventually(() => ended.length === 2, "the stop has ended");
    await eventually(() => !alive(strayOf(dir)), "the process has exited");
    assertEquals(ended.map(({ kind }) => kind), ["timedOut", "exited"]);
  }));
