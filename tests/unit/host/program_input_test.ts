/** Tests how hb passes standard input to programs such as fence agents and sendmail. */
import { assertEquals } from "@std/assert";
import { runProgram } from "../../../src/host/process/program.ts";

Deno.test("a program's standard input is a pipe, as SELinux requires, and delivers the whole input", async () => {
  const args = ["-c", "test -p /dev/stdin && wc -c"];
  for (const size of [0, 10, 200_000]) {
    const outcome = await runProgram(
      { programs: ["/bin/sh"], args, env: { PATH: "/usr/bin:/bin" } },
      { timeout: 60_000, input: "x".repeat(size) },
    );
    assertEquals(outcome.kind === "exited" && outcome.output, `${size}\n`);
  }
});
