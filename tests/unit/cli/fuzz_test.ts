/** Fuzz tests: no file content or argument makes a command fail with an internal error. */
import { assert, assertNotEquals } from "@std/assert";
import fc from "fast-check";
import { main } from "../../../src/cli/mod.ts";
import { fuzzRuns, mutatedData, mutatedText, TRICKY_STRINGS } from "../../support/fuzz.ts";
import { statusDocumentOf } from "../views/status/documents.ts";
import { fakeIo } from "./fake_io.ts";

const CONFIG = Deno.readTextFileSync(new URL("../../../config/minimal.toml", import.meta.url));
const STATE = statusDocumentOf();

async function run(args: readonly string[], files: Readonly<Record<string, string>>) {
  const io = fakeIo({ files });
  const status = await main(args, io);
  assertNotEquals(status, 70, io.complaints.join("\n"));
  return status;
}

Deno.test("hb simulate and hb explain never fail with an internal error on a randomly mutated --state file", async () => {
  const nodes = STATE.snapshot.nodes.map(({ name }) => name);
  const states = fc.oneof(
    mutatedData(STATE, [...nodes, "web", "vip", "started", "online"]).map((one) =>
      JSON.stringify(one)
    ),
    mutatedText(JSON.stringify(STATE)),
  );
  let good = 0;
  await fc.assert(
    fc.property(states, async (state) => {
      const files = { "c.toml": CONFIG, state };
      good += await run(["simulate", "c.toml", "--state", "state"], files) === 0 ? 1 : 0;
      await run(["explain", "web", "c.toml", "--state", "state"], files);
    }),
    fuzzRuns(200),
  );
  assert(good > 0);
});

Deno.test("arbitrary arguments never cause an internal error", async () => {
  const words = fc.oneof(
    fc.constantFrom("status", "check", "simulate", "explain", "tool", "fence", "attribute", "help"),
    fc.constantFrom(
      "--cib",
      "--at",
      "--state",
      "--fail",
      "--node-down",
      "--for",
      "-1",
      "--",
      "c.toml",
    ),
    fc.constantFrom(...TRICKY_STRINGS),
    fc.constantFrom(...TRICKY_STRINGS).map((odd) => `--${odd}`),
    fc.constantFrom(...TRICKY_STRINGS).map((odd) => `--at=${odd}`),
  );
  await fc.assert(
    fc.property(fc.array(words, { maxLength: 6 }), async (args) => {
      await run(args, { "c.toml": CONFIG });
    }),
    fuzzRuns(500),
  );
});
