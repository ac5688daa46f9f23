/** Tests the file that captures a program's output. */
import { assertEquals } from "@std/assert";
import { ProgramOutputFile } from "../../../src/host/process/stdio.ts";
import { eventually } from "../../support/eventually.ts";

Deno.test("a closed output file is empty, even if a service writes while it is closed", async () => {
  for (let round = 0; round < 20; round++) {
    const output = new ProgramOutputFile();
    const kept = Deno.openSync(output.path);
    const service = new Deno.Command("sh", {
      args: ["-c", 'while echo noise; do :; done >>"$0"', output.path],
      stderr: "null",
    }).spawn();
    await eventually(() => output.read() !== "", "the service writes");
    output.close();
    await service.status;
    const { size } = kept.statSync();
    kept.close();
    assertEquals(size, 0);
  }
});
