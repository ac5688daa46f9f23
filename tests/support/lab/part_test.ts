import { assertEquals } from "@std/assert";
import { HelperProcess } from "../../../src/cli/demo/lab/child_process.ts";

Deno.test("a test sees all output of a helper process even if the test's event loop was blocked", async () => {
  const marker = await Deno.makeTempFile();
  const script = `printf '1\\n2\\n3'; rm "$0"; read -r _; echo 4`;
  const part = new HelperProcess<number>(["sh", "-c", script, marker]);
  try {
    const args = ["60", "sh", "-c", 'while [ -e "$0" ]; do sleep 0.01; done', marker];
    new Deno.Command("timeout", { args }).outputSync();
    assertEquals(part.messages, [1, 2]);
  } finally {
    await part.ended();
  }
  assertEquals(part.messages, [1, 2, 34]);
});
