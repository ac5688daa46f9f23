/** `ocf:hb:check` as the daemon runs it, with an attrd_updater that writes down what it is told. */
import { assertEquals } from "@std/assert";
import { type AgentHost, meaningOf, parseMetadata } from "../../src/agent/mod.ts";
import { runInquiry, runOperation } from "../../src/io/agent/run_agent.ts";
import type { AgentAction } from "../../src/model/mod.ts";
import { HOST, operation, resource } from "../agent/agents.ts";

interface Stage {
  /** Runs one action. @returns what the engine makes of it. */
  readonly act: (action: AgentAction, params?: Readonly<Record<string, string>>) => Promise<string>;
  /** All that has been said of the attribute. */
  readonly told: () => Promise<string>;
  readonly dir: string;
}

async function onStage(play: (stage: Stage) => Promise<void>): Promise<void> {
  const dir = await Deno.makeTempDir();
  const tool = `#!/bin/sh\nprintf '%s\\n' "$*" >>${dir}/told\n`;
  await Deno.writeTextFile(`${dir}/attrd_updater`, tool, { mode: 0o755 });
  const host: AgentHost = { ...HOST, stateDir: dir, tools: dir };
  const act: Stage["act"] = async (action, params = {}) => {
    const check = resource("ocf:hb:check", { command: `test -e ${dir}/well`, ...params });
    const run = operation(check, action, { interval: action === "monitor" ? 1000 : 0 });
    const { verdict, reason } = meaningOf(check.agent, action, await runOperation(run, host));
    return `${verdict} ${reason}`.trim();
  };
  const told = async () => {
    const lines = (await Deno.readTextFile(`${dir}/told`)).trim().split("\n");
    return lines.map((line) => line.replace("-n r1 ", "")).join(" ");
  };
  try {
    await play({ act, told, dir });
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
}

Deno.test("a check's answer is an attribute; it turns after so many in a row", async () => {
  await onStage(async ({ act, told, dir }) => {
    const params = { fall: "2", rise: "2" };
    assertEquals(await act("probe", params), "stopped");
    await Deno.writeTextFile(`${dir}/well`, "");
    assertEquals(await act("start", params), "done");
    await Deno.remove(`${dir}/well`);
    assertEquals(await act("monitor", params), "running");
    assertEquals(await act("monitor", params), "running");
    await Deno.writeTextFile(`${dir}/well`, "");
    await act("monitor", params);
    await act("monitor", params);
    assertEquals(await act("probe", params), "running");
    assertEquals(await act("stop", params), "done");
    assertEquals(await told(), "-U 1 -U 1 -U 0 -U 0 -U 1 -D");
  });
});

Deno.test("a check that fails at the start is no failure, and counts at once", async () => {
  await onStage(async ({ act, told }) => {
    assertEquals(await act("start", { fall: "5" }), "done");
    assertEquals(await told(), "-U 0");
  });
});

Deno.test("a command that hangs has failed in time for the next look", async () => {
  await onStage(async ({ act, told }) => {
    await act("start", { command: "true" });
    await act("monitor", { command: "sleep 30" });
    assertEquals(await told(), "-U 1 -U 0");
  });
});

Deno.test("a check without a command, or with a number that is none, cannot start", async () => {
  await onStage(async ({ act }) => {
    assertEquals(await act("start", { command: "" }), "failed command is missing");
    const reason = "fall, rise and timeout must be positive integers, not many";
    assertEquals(await act("start", { fall: "many" }), `failed ${reason}`);
  });
});

Deno.test("the check says of itself what other agents do", async () => {
  const outcome = await runInquiry(resource("ocf:hb:check"), "meta-data", HOST, 20_000);
  const metadata = parseMetadata(outcome?.kind === "exited" ? outcome.output : "");
  assertEquals(
    metadata.ok && metadata.value.parameters.map(({ name }) => name),
    ["command", "name", "fall", "rise", "timeout", "user"],
  );
});
