/**
 * Tests the local part of `hb apply` and `hb set`. `e2e/config_change_test` covers the distribution
 * to the nodes.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import { statusDocumentOf } from "../views/status/documents.ts";
import { fakeIo, type FakeIoSetup } from "./fake_io.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";

const BEFORE = `[cluster]
name = "shop"
# Chosen with care.
deadtime = "10s"
${TWO_NODES}`;

async function hb(args: readonly string[], scene: FakeIoSetup = {}) {
  const io = fakeIo({ documents: [statusDocumentOf()], activeConfig: BEFORE, ...scene });
  const code = await main(args, io);
  const { complaints, printed, requests } = io;
  return { code, output: [...printed, ...complaints].join("\n"), requests };
}

Deno.test("hb apply sends nothing if the file has an error", async () => {
  const files = { "/new.toml": BEFORE.replace("10s", "10 apples") };
  const { code, output, requests } = await hb(["apply", "/new.toml"], { files });
  assertEquals([code, requests], [78, []]);
  assertStringIncludes(output, "/new.toml:4:12: error:");
  assertStringIncludes(output, "nothing was changed");
});

Deno.test("hb apply --check exits with 0 for an unchanged file and with 2 for a changed one", async () => {
  const files = { "/same.toml": BEFORE, "/new.toml": BEFORE.replace("10s", "20s") };
  const same = await hb(["apply", "/same.toml", "--check"], { files });
  assertEquals([same.code, same.requests], [0, []]);
  assertStringIncludes(same.output, "No changes");
  const other = await hb(["apply", "/new.toml", "--check"], { files });
  assertEquals([other.code, other.requests], [2, []]);
  assertStringIncludes(other.output, "deadtime 10s -> 20s");
  assertEquals((await hb(["apply", "/new.toml", "--dry-run"], { files })).code, 0);
});

Deno.test("hb set changes or removes one value, and writes it with the key's type", async () => {
  const given = async (...args: readonly string[]) => {
    const { requests } = await hb(["set", ...args, "--timeout=1ms"]);
    return requests.map((one) => one.kind === "changeConfig" ? one.text : one.kind);
  };
  assertEquals(await given("cluster.deadtime", "20s"), [BEFORE.replace("10s", "20s")]);
  assertEquals(await given("defaults.stickiness", "100"), [
    `${BEFORE}\n[defaults]\nstickiness = 100\n`,
  ]);
  assertEquals(await given("cluster.deadtime", "--unset"), [
    BEFORE.replace('deadtime = "10s"\n', ""),
  ]);
});

Deno.test("hb set reports a missing value, an unknown node and an unknown key", async () => {
  assertEquals((await hb(["set", "cluster.deadtime"])).code, 64);
  const wrong = await hb(["set", "node.n3.votes", "2"]);
  assertEquals(wrong.code, 1);
  assertStringIncludes(wrong.output, "Cannot set node.n3.votes: there is no node n3");
  const unknown = await hb(["set", "cluster.deadtim", "5s"]);
  assertEquals(unknown.code, 78);
  assertStringIncludes(unknown.output, "deadtime");
});
