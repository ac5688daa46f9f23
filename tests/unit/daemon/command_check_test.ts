import { assertEquals } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import { runCommandCheck } from "../../../src/daemon/checks/probe/command_check.ts";
import { readTextSync } from "../../../src/host/file/text_file.ts";

/** Ends a check that has started a daemon, as its timeout would. True if the daemon survives. */
async function survives(options: { readonly killsDaemons?: boolean }): Promise<boolean> {
  const file = Deno.makeTempFileSync();
  const script = `setsid sh -c 'echo $$ >${file}; exec sleep 300' & sleep 300`;
  const abort = new AbortController();
  const check = { command: ["sh", "-c", script], timeout: 60_000 };
  const result = runCommandCheck(check, { ...options, signal: abort.signal });
  await until("the daemon starts", 30_000, () => Deno.readTextFileSync(file) !== "");
  const pid = Number(Deno.readTextFileSync(file));
  Deno.removeSync(file);
  abort.abort();
  assertEquals((await result).cause, "timeout");
  // A zombie has no environment.
  const environment = readTextSync(`/proc/${pid}/environ`);
  const isAlive = environment.ok && environment.value !== "";
  if (isAlive) Deno.kill(pid, "SIGKILL");
  return isAlive;
}

Deno.test("a daemon that a check has started survives the timeout, unless killsDaemons is set", async () => {
  assertEquals([await survives({}), await survives({ killsDaemons: true })], [true, false]);
});
