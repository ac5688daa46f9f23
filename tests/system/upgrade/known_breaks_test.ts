/** Proves that the comparison of behaviour_test.ts finds what 0.5.0 broke for users of 0.4.0. */
import { assertEquals } from "@std/assert";
import { type DemoLab, until } from "../../../src/cli/demo/lab/mod.ts";
import { EVENTUAL_TIMEOUT_MS } from "../e2e/scenario.ts";
import { shell } from "./behaviour/cluster.ts";
import { runSideBySide } from "./behaviour/side_by_side.ts";
import { buildRelease } from "./release.ts";

/** The step, the path and the value in 0.5.0. */
const BREAKS = [
  ["healthy", "explain.output[db:1 n2].places[n2].parts[promotion score n2]", undefined],
  ["drained move", "why.output.gaps[web n2]", undefined],
  ["last standby with pcs", "exit.pcs node standby n1", 1],
  ["last standby with crm_standby", "exit.crm_standby -N n1 -v on", 1],
  ["last standby with crm_attribute", "exit.crm_attribute -N n1 -n standby -v on", 1],
] as const;

/** 0.4.0 starts the virtual IP on the faster node instead of the preferred one. */
async function prepare(lab: DemoLab): Promise<void> {
  const holder = await until(
    "web runs",
    EVENTUAL_TIMEOUT_MS,
    async () =>
      (await lab.node(1).status())?.snapshot.units.find(({ name }) => name === "web")?.holder ??
        null,
  );
  if (holder === "n1") return;
  await until(
    "web moves",
    EVENTUAL_TIMEOUT_MS,
    async () => (await shell(lab, "hb move web n1")).code === 0,
  );
}

Deno.test("the comparison finds the breaks between 0.4.0 and 0.5.0", async () => {
  const executables = [await buildRelease("0.4.0"), await buildRelease("0.5.0")] as const;
  // Most steps have lasting differences, and would use up a longer patience.
  const found = await runSideBySide({ executables, accepted: [], patienceMs: 2000, prepare });
  const missed = BREAKS.filter(([step, path, after]) =>
    !found.some((one) => one.step === step && one.path === path && one.after === after)
  );
  assertEquals(missed, []);
});
