import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import { fakeWorld, type FakeWorldSetup } from "./fake_io.ts";

/** Fake command I/O whose `readFile` throws, to simulate an internal error. */
const broken = (environment: FakeWorldSetup["environment"] = {}) =>
  fakeWorld({
    environment,
    changes: {
      readFile: () => {
        throw new RangeError("Maximum call\u001b[31m stack size exceeded\nand more");
      },
    },
  });

Deno.test("an internal error prints how to report it, without a stack trace, and exits with 70", async () => {
  const world = broken();
  assertEquals(await main(["check", "my file.toml"], world), 70);
  assertEquals(world.printed, []);
  const [said = "", advice = ""] = world.complaints;
  assertMatch(
    said,
    /^Cannot finish hb check "my file.toml": hb has a bug: RangeError: Maximum call \[31m stack size/,
  );
  assertMatch(said, /please report it.*version: hb \d+\.\d+\.\d+ \(commit/is);
  // deno-lint-ignore no-control-regex
  assertNotMatch(world.complaints.join("\n"), /\n\s+at |\x1b/);
  assertMatch(advice, /HB_DEBUG=1/);
});

Deno.test("an internal error prints its stack trace if HB_DEBUG is set", async () => {
  const world = broken({ HB_DEBUG: "1" });
  assertEquals(await main(["check"], world), 70);
  assertMatch(world.complaints.join("\n"), /\n\s+at /);
});
