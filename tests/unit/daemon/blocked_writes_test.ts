/**
 * Tests that a stalled log reader or disk does not block the daemon while it runs, exits or
 * restarts.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { awaitWithTimeout } from "../../../src/host/system/time_limit.ts";
import { openStateDirectory } from "../../../src/daemon/state/state.ts";

const PATIENCE = 30_000;

const FLOOD_AND_REOPEN = `
import { openLogger } from "${import.meta.resolve("../../../src/daemon/log/log.ts")}";
const logger = openLogger({ level: "info" }, "n1");
logger.info("x".repeat(1 << 20));
await new Promise((resolve) => setTimeout(resolve, 100));
logger.info("x".repeat(1 << 20));
logger.close();
openLogger({ level: "debug" }, "n1").error("last line");
Deno.exit(70);`;

Deno.test("the daemon can reopen its log and exit even if its standard error pipe is full", async () => {
  const args = ["eval", FLOOD_AND_REOPEN];
  const child = new Deno.Command(Deno.execPath(), { args, stderr: "piped" }).spawn();
  const status = await awaitWithTimeout(PATIENCE, child.status);
  await child.stderr.cancel();
  await child.status;
  assertEquals(status?.code, 70);
});

Deno.test("the daemon starts even if the write of its generation file hangs", async () => {
  const directory = await Deno.makeTempDir();
  const [fifo, copies] = [`${directory}/generation.new`, `${directory}/copies`];
  await Deno.mkdir(copies);
  await Deno.writeTextFile(`${directory}/generation`, "41\n");
  // Opening a FIFO for writing blocks until it has a reader.
  await new Deno.Command("mkfifo", { args: [fifo] }).output();
  const opened = await awaitWithTimeout(PATIENCE, openStateDirectory(directory, 0, null, copies));
  using _reader = await Deno.open(fifo, { read: true, write: true });
  assert(opened?.ok);
  await opened.value.store.close();
  await Deno.remove(directory, { recursive: true });
  assertEquals(opened.value.generation, 42);
  assertStringIncludes(opened.value.problems.join(), "Slow state directory");
});
