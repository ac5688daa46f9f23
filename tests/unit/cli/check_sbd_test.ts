import { assertEquals, assertMatch } from "@std/assert";
import example from "../../../config/sbd.toml" with { type: "text" };
import { main } from "../../../src/cli/mod.ts";
import { guaranteesOf, parseConfig } from "../../../src/config/mod.ts";
import { fakeIo } from "./fake_io.ts";

Deno.test("hb check warns about three SBD problems: sbd is not running, hb also uses the watchdog, and fence_sbd has method=onoff", async () => {
  const text = `${example.replace("{ devices", '{ method = "onoff", devices')}[watchdog]\n`;
  const io = fakeIo({ files: { "/c.toml": text } });
  await main(["check", "/c.toml", "--node", "node1"], io);
  const output = io.printed.join("\n");
  assertMatch(output, /:\d+:9: warning: SBD not ready: sbd cannot fence node1: sbd is not running/);
  assertMatch(output, /warning: Watchdog conflict/);
  assertMatch(output, /warning: Unsafe SBD method/);
});

Deno.test("with SBD and wait_for_all = false, hb's guarantees list only two risks: a paused VM, and booting without the peer", () => {
  const text = example.replace("[cluster]", "[cluster]\nwait_for_all = false");
  const promises = guaranteesOf(parseConfig(text, "c.toml").config!);
  assertEquals(promises.filter((row) => !row.atMostOne).map((row) => row.fault), ["vmPause"]);
  assertEquals(promises.filter((row) => !row.atLeastOne).map((row) => row.fault), ["powerUp"]);
  assertMatch(promises.find((row) => row.fault === "cut")?.provided ?? "", /working sbd/);
});
