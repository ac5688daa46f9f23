/** Crashes the real entry point while it waits for the daemon's reply. */
import { assertEquals } from "@std/assert";
import { HB_FROM_SOURCE } from "../../support/hb_from_source.ts";

for (const [signal, code] of [["SIGSEGV", 11], ["SIGTRAP", 5], ["SIGQUIT", 3]] as const) {
  Deno.test(`${signal} ends a command with an exit, which leaves no core file`, async () => {
    const cwd = await Deno.makeTempDir();
    using listener = Deno.listen({ transport: "unix", path: `${cwd}/socket` });
    const child = new Deno.Command("env", {
      args: ["--default-signal", ...HB_FROM_SOURCE, "status", "--socket", `${cwd}/socket`],
      cwd,
    }).spawn();
    using _connection = await listener.accept();
    child.kill(signal);
    const status = await child.status;
    await Deno.remove(cwd, { recursive: true });
    assertEquals([status.signal, status.code], [null, code]);
  });
}
