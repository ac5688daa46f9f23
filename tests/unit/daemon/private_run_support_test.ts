/** Tests how hb decides whether a preflight command can have a private /run. */
import { assertEquals } from "@std/assert";
import { PrivateRunDirectory } from "../../../src/daemon/checks/readiness/private_run.ts";
import { runHostUtility } from "../../../src/host/process/run_tool.ts";

/** Wraps one preflight for each script. The script stands in for the trial of unshare. */
async function wrapAfterTrials(...scripts: string[]) {
  const [programs, warnings]: [string[], string[]] = [[], []];
  let script = "";
  const directory = new PrivateRunDirectory(
    (warning) => warnings.push(warning),
    () => runHostUtility(["sh", "-c", script], script.includes("sleep") ? 50 : undefined),
  );
  for (script of scripts) programs.push((await directory.wrap(["nginx", "-t"]))[0]!);
  return { programs, warnings };
}

Deno.test("a preflight keeps its private /run if the trial of unshare times out", async () => {
  assertEquals(await wrapAfterTrials("exec sleep 60", "true"), {
    programs: ["unshare", "unshare"],
    warnings: [],
  });
});

Deno.test("hb warns once if it cannot create a mount namespace, and retries until it can", async () => {
  const refused = "echo refused; exit 1";
  assertEquals(await wrapAfterTrials(refused, refused, "true", refused), {
    programs: ["nginx", "nginx", "unshare", "unshare"],
    warnings: ["Preflight not isolated: it can leave files in /run: refused"],
  });
});
