/** Tests running helper programs other than agents. */
import { assertEquals } from "@std/assert";
import { runHostUtility } from "../../../src/host/process/run_tool.ts";

Deno.test("if a program's file is still open for writing, runHostUtility runs the program after the file is closed", async () => {
  const path = await Deno.makeTempFile();
  try {
    await Deno.writeTextFile(path, "#!/bin/sh\necho complete\n");
    await Deno.chmod(path, 0o755);
    const writer = await Deno.open(path, { write: true });
    const running = runHostUtility([path]);
    setTimeout(() => writer.close(), 100);
    assertEquals(await running, { status: 0, output: "complete" });
  } finally {
    await Deno.remove(path);
  }
});
