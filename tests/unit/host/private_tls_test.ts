/** `hb check` also runs without root, which may not read the arbiter's key. */
import { assertEquals } from "@std/assert";
import { collectHostFacts } from "../../../src/host/facts/host.ts";
import { libc } from "../../../src/host/system/libc.ts";
import { testInOwnProcess } from "../../support/own_process.ts";

testInOwnProcess(import.meta, "a key that the user may not read is not judged", () => {
  if (Deno.uid() === 0) assertEquals(libc().setuid(65534), 0);
  const path = Deno.makeTempFileSync({ dir: "/tmp" });
  const { tls } = collectHostFacts("/nonexistent");
  try {
    assertEquals(tls!.readKeyPair(path, path).ok, false);
    Deno.chmodSync(path, 0);
    assertEquals(tls!.readKeyPair(path, path).ok, true);
  } finally {
    Deno.removeSync(path);
  }
});
