/** Tests the booted hosts themselves, on which all other tests in this folder depend. */
import { assertEquals } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { EVENTUAL_TIMEOUT_MS } from "../e2e/scenario.ts";
import { bareHostScenario } from "./host_scenario.ts";

bareHostScenario("a running test command does not block the reboot of its host", async (lab) => {
  const [host] = lab.hosts as [BootedHost];
  const results: number[] = [];
  // At the end of a shutdown, systemd sends SIGSTOP, SIGTERM and SIGCONT to every process.
  host.run("sh", "-c", "touch /run/began; exec sleep infinity").then(({ code }) =>
    results.push(code)
  );
  await until(
    "the command runs",
    EVENTUAL_TIMEOUT_MS,
    async () => (await host.run("ls", "/run/began")).code === 0,
  );
  await host.run("systemctl", "reboot");
  await until("the command has ended", EVENTUAL_TIMEOUT_MS, () => results.length > 0);
  await host.booted();
  assertEquals(await host.shell("test -e /run/began || echo fresh"), "fresh\n");
}, 1);
