/** Tests the comparison of fencing with `wal_sender_timeout`, on the PostgreSQL guide's cluster. */
import { assert, assertEquals } from "@std/assert";
import { checkWalTimeout } from "../../../src/cli/check/wal_timeout.ts";
import { parseConfig } from "../../../src/config/mod.ts";
import { asNodeName } from "../../../src/model/mod.ts";
import { codeBlocks, readPage } from "../../contracts/docs/markdown.ts";

const [GUIDE = ""] = codeBlocks(readPage("docs/operate/postgresql.md"), "toml");

/** @param calls the measured durations of the first fence device, oldest first. */
async function check(output: string, calls: readonly number[] = [], text = GUIDE): Promise<string> {
  const [parsed, node] = [parseConfig(text, "c.toml"), asNodeName("node1")];
  assert(parsed.config);
  const device = parsed.config.fencing.devices[0]!.name;
  const call = { kind: "fenceEnded", node, action: "reboot", device, good: true, why: "" } as const;
  const found = await checkWalTimeout(parsed, node, "c.toml", {
    runTool: () => Promise.resolve({ status: 0, output }),
    readEvents: () => Promise.resolve(calls.map((took) => ({ wall: 0, event: { ...call, took } }))),
  });
  return found.map(({ isAdvice }) => isAdvice ? "advice" : "warning").join();
}

Deno.test("the guide's wal_sender_timeout passes unless a device last took 74 s", async () => {
  assertEquals(await check("90000"), "");
  assertEquals(await check("90000", [80_000, 73_900]), "");
  assertEquals(await check("90000", [74_000]), "warning");
});

Deno.test("a short wal_sender_timeout fails --strict only if that needs no guess", async () => {
  assertEquals(await check("16000"), "warning");
  assertEquals(await check("20000"), "advice");
  assertEquals(await check("no such file"), "advice");
});

Deno.test("a disabled wal_sender_timeout and asynchronous replication need no comparison", async () => {
  assertEquals(await check("0"), "");
  assertEquals(await check("1000", [], GUIDE.replace('"sync"', '"async"')), "");
});
