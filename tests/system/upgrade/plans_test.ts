/** Runs `deno task sim plans` at its default depth. */
import { assertEquals } from "@std/assert";
import { runCommand } from "../../../tools/command.ts";

Deno.test("every plan settles, and differs from the last release's only as intended", async () => {
  const { code, output } = await runCommand([
    Deno.execPath(),
    "run",
    "-A",
    import.meta.resolve("./plans/main.ts"),
  ]);
  assertEquals(code, 0, output);
});
