import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import { fakeIo, type FakeIoSetup } from "./fake_io.ts";

/** Fake command I/O whose `readFile` throws, to simulate an internal error. */
const broken = (environment: FakeIoSetup["environment"] = {}) =>
  fakeIo({
    environment,
    changes: {
      readFile: () => {
        throw new RangeError("Maximum call\u001b[31m stack size exceeded\nand more");
      },
    },
  });

Deno.test("an internal error prints how to report it, without a stack trace, and exits with 70", async () => {
  const io = broken();
  assertEquals(await main(["check", "my file.toml"], io), 70);
  assertEquals(io.printed, []);
  const [output = "", advice = ""] = io.complaints;
  assertMatch(
    output,
    /^Cannot finish hb check "my file.toml": hb has a bug: RangeError: Maximum call \[31m stack size/,
  );
  assertMatch(output, /please report it.*version: hb \d+\.\d+\.\d+ \(commit/is);
  // deno-lint-ignore no-control-regex
  assertNotMatch(io.complaints.join("\n"), /\n\s+at |\x1b/);
  assertMatch(advice, /HB_DEBUG=1/);
});

Deno.test("an internal error prints its stack trace if HB_DEBUG is set", async () => {
  const io = broken({ HB_DEBUG: "1" });
  assertEquals(await main(["check"], io), 70);
  assertMatch(io.complaints.join("\n"), /\n\s+at /);
});
