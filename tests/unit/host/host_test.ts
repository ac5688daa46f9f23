import { assert, assertEquals, assertMatch } from "@std/assert";
import { collectHostFacts, hostname, lookUpGroupId } from "../../../src/host/facts/host.ts";

Deno.test("hostFacts reports this host's name, interfaces, files and commands", async () => {
  const keys = await Deno.makeTempFile();
  await Deno.chmod(keys, 0o640);
  const facts = collectHostFacts(keys);
  await Deno.remove(keys);
  assertEquals(facts.hostname, (await Deno.readTextFile("/proc/sys/kernel/hostname")).trim());
  assertEquals(facts.hostname, hostname());
  const loopback = facts.interfaces.find(({ name }) => name === "lo");
  if (loopback?.up) assert(loopback.addresses.includes("127.0.0.1/8"));
  assertEquals(facts.keysFile, {
    exists: true,
    mode: 0o640,
    owner: Deno.uid(),
    problem: null,
  });
  assert(facts.fileExists("/bin/sh"));
  assertMatch(facts.commandPath("sh") ?? "", /\/bin\/sh$/);
  assertEquals(facts.commandPath("no-such-command"), null);
});

Deno.test("hostFacts reports a missing keys file instead of throwing", () => {
  const { keysFile } = collectHostFacts("/no/such/keys");
  assertEquals(keysFile, {
    exists: false,
    mode: null,
    owner: null,
    problem: "there is no such file",
  });
});

Deno.test("lookUpGroupId returns the ID of a group, or null if it does not exist", () => {
  assertEquals(lookUpGroupId("root"), 0);
  assertEquals(lookUpGroupId("no-such-group"), null);
});
