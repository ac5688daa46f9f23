/**
 * Tests periodic checks on a hung file system. Repeated checks must share one pending file access
 * instead of starting new ones, because each blocked access occupies a thread.
 */
import { assertEquals } from "@std/assert";
import { checkTrackedFile } from "../../../src/daemon/checks/probe/tracked_file.ts";
import { verifyAgentsAndRunPreflights } from "../../../src/daemon/checks/readiness/verify.ts";
import { dummyResource } from "../engine/executor/executor_rig.ts";
import { stubProperty } from "./replaced.ts";

const host = { fileExists: () => true, commandPath: () => null };
const CHECKS: Readonly<Record<string, () => Promise<unknown>>> = {
  "a tracked file": () => checkTrackedFile("/nfs/value", 0),
  "readiness": () =>
    verifyAgentsAndRunPreflights(
      [dummyResource("a")],
      host,
      new AbortController().signal,
    ),
};

for (const [name, check] of Object.entries(CHECKS)) {
  Deno.test(`if the file system hangs, repeated checks share one pending file access: ${name}`, async () => {
    const blocked = Promise.withResolvers<never>();
    let accesses = 0;
    using _stat = stubProperty(Deno, "stat", () => {
      accesses += 1;
      return blocked.promise;
    });
    const attempts = [check(), check(), check()];
    blocked.reject(new Deno.errors.NotFound());
    await Promise.all(attempts);
    assertEquals(accesses, 1);
    await check();
    assertEquals(accesses, 2);
  });
}
