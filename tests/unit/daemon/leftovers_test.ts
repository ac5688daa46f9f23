/** Tests how a restarted daemon handles agents that its predecessor left running. */
import { assert, assertEquals } from "@std/assert";
import { AgentRunner } from "../../../src/daemon/agent/run_agent.ts";
import { bootNow } from "../../../src/host/system/clock.ts";
import { processStartTimeOf } from "../../../src/host/process/start_time.ts";
import { OrphanedAgentProcessTracker } from "../../../src/daemon/agent/leftovers.ts";
import { asResourceId, instantAfter } from "../../../src/model/mod.ts";
import { HOST, operation } from "../engine/executor/agents.ts";
import { eventually } from "../../support/eventually.ts";

const WEB = asResourceId("web");

async function inDirectory(act: (dir: string) => Promise<void>): Promise<void> {
  const dir = await Deno.makeTempDir();
  try {
    await act(dir);
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
}

const sleeper = (seconds: string) =>
  new Deno.Command("sleep", { args: [seconds], detached: true }).spawn();

for (const action of ["start", "migrate_from"] as const) {
  Deno.test(`a restarted daemon waits for the ${action} that its predecessor left running`, () =>
    inDirectory(async (dir) => {
      const ended = `${dir}/ended`;
      await Deno.writeTextFile(
        `${dir}/slow`,
        `#!/bin/sh\n[ "$1" = ${action} ] || exit 3\nsleep 0.5\ntouch ${ended}\n`,
      );
      await Deno.chmod(`${dir}/slow`, 0o755);
      const host = { ...HOST, stateDir: dir, initDir: dir };
      const order: string[] = [];
      const done = Promise.withResolvers<void>();
      const firstDone = Promise.withResolvers<void>();
      const first = new AgentRunner(host, () => firstDone.resolve());
      first.run(operation("lsb:slow", action));
      const name = operation("lsb:slow", "start").resource.id;
      await eventually(() => Deno.stat(`${dir}/${name}.agent`).then(() => true, () => false));
      const second = new AgentRunner(
        host,
        () => {
          order.push(`probed, start ended: ${exists(ended)}`);
          done.resolve();
        },
        undefined,
        undefined,
        undefined,
        {
          // The freeing of a disk starts children of its own.
          around: (_, run) => (order.push(`wrapped, start ended: ${exists(ended)}`), run()),
          after: () => Promise.resolve(),
        },
      );
      second.run(operation("lsb:slow", "probe"));
      await Promise.all([done.promise, firstDone.promise]);
      assertEquals(order, ["wrapped, start ended: true", "probed, start ended: true"]);
    }));
}

Deno.test("if the previous daemon left an agent running, the new daemon kills the agent when its timeout expires", () =>
  inDirectory(async (dir) => {
    const child = sleeper("600");
    new OrphanedAgentProcessTracker(dir).note(
      WEB,
      { pid: child.pid, startedAt: processStartTimeOf(child.pid) },
      bootNow(),
    );
    await new OrphanedAgentProcessTracker(dir).settle(WEB, new AbortController().signal);
    assertEquals((await child.status).signal, "SIGKILL");
  }));

Deno.test("a restarted daemon does not wait for a PID that another process has reused", () =>
  inDirectory(async (dir) => {
    const until = instantAfter(bootNow(), 3_600_000);
    await Deno.writeTextFile(`${dir}/web.agent`, `${Deno.pid} 1 ${until}`);
    await new OrphanedAgentProcessTracker(dir).settle(WEB, new AbortController().signal);
    assert(!exists(`${dir}/web.agent`));
  }));

const exists = (path: string): boolean => {
  try {
    Deno.statSync(path);
    return true;
  } catch {
    return false;
  }
};
