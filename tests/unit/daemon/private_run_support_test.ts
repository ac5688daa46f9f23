/** Tests how hb decides whether a preflight command can have a private /run. */
import { assertEquals } from "@std/assert";
import { ok, refuse, type Result } from "../../../src/base/mod.ts";
import { runPreflightCommand } from "../../../src/daemon/checks/readiness/preflight.ts";
import { PrivateRunDirectory } from "../../../src/daemon/checks/readiness/private_run.ts";

const SHARED_ROOT = ok("22 1 254:0 / / rw,relatime shared:1 - ext4 /dev/vda rw\n");
const PRIVATE_ROOT = ok("22 1 254:0 / / rw,relatime - ext4 /dev/vda rw\n");
const WORKS = { status: 0, output: "" };
const REFUSED = { status: 1, output: "unshare: unshare failed: Operation not permitted" };

/** A host on which successive trials of unshare have the given results. */
function hostWith(mounts: Result<string, string>, ...trials: (typeof WORKS)[]) {
  const warnings: string[] = [];
  const directory = new PrivateRunDirectory(
    (warning) => warnings.push(warning),
    () => Promise.resolve(trials.shift()!),
    () => mounts,
  );
  const nextProgram = async () => {
    const argv = await directory.wrap(["nginx", "-t"]);
    return argv.ok ? argv.value[0] : null;
  };
  // `true` passes if it runs, so any problem means that hb skipped it.
  const preflight = () =>
    runPreflightCommand(["true"], new Set(), directory, new AbortController().signal);
  return { warnings, nextProgram, preflight };
}

const TEMPORARY_FAILURES = {
  "times out": { status: 124, output: "timed out after 60 s" },
  "lacks memory": { status: 1, output: "unshare: unshare failed: Cannot allocate memory" },
  "cannot start": { status: 127, output: "Cannot start unshare: Too many open files" },
};

for (const [fault, result] of Object.entries(TEMPORARY_FAILURES)) {
  Deno.test(`hb skips one preflight if the trial of unshare ${fault}`, async () => {
    const host = hostWith(SHARED_ROOT, result, WORKS);
    assertEquals(await host.preflight(), {
      kind: "inconclusive",
      reason: `preflight true did not run: cannot create a mount namespace: ${result.output}`,
    });
    assertEquals([await host.nextProgram(), host.warnings], ["unshare", []]);
  });
}

Deno.test("hb skips a preflight if it cannot read the mount table", async () => {
  assertEquals(await hostWith(refuse("Too many open files"), WORKS).preflight(), {
    kind: "inconclusive",
    reason: "preflight true did not run: cannot read /proc/self/mountinfo: Too many open files",
  });
});

Deno.test("hb warns once if the host forbids mount namespaces, and retries until it allows them", async () => {
  const { nextProgram, warnings } = hostWith(SHARED_ROOT, REFUSED, REFUSED, WORKS, REFUSED);
  for (const program of ["nginx", "nginx", "unshare", "unshare"]) {
    assertEquals(await nextProgram(), program);
  }
  assertEquals(warnings, [`Preflight not isolated: it can leave files in /run: ${REFUSED.output}`]);
});

Deno.test("a preflight runs without isolation, after a warning, if / is not a shared mount", async () => {
  const { nextProgram, warnings } = hostWith(PRIVATE_ROOT, WORKS);
  assertEquals([await nextProgram(), warnings.length], ["nginx", 1]);
});
