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

Deno.test("trimming keeps as much of a long output as the caller will read", () => {
  const kept = 3 * 2 ** 20;
  for (const size of [2 * 2 ** 20, 5 * 2 ** 20]) {
    const output = new ProgramOutputFile(kept);
    const text = "0123456789abcde\n".repeat(size / 16);
    Deno.writeTextFileSync(output.path, text, { append: true });
    output.trim();
    Deno.writeTextFileSync(output.path, "end", { append: true });
    assertEquals(output.read(kept) === `${text}end`.slice(-kept), true);
    output.close();
  }
});
