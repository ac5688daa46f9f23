/** Tests the HTTP client (`LabHttpPoller`) with which the other tests measure downtime. */
import { assertLess } from "@std/assert";
import { labNow, sleepMillis } from "../../../src/cli/demo/lab/mod.ts";
import { pidsInNetworkNamespace } from "../../../src/cli/demo/lab/namespace.ts";
import { awaitServedBy } from "./continuity.ts";
import { PATIENT, scenarioServedByN1 } from "./scenario.ts";

const OUTAGE = 700;

scenarioServedByN1(
  "the downtime measurement counts a paused service, but not a paused test client",
  { ...PATIENT, measuresGaps: true },
  async ({
    lab,
    n1,
    probe,
  }) => {
    const during = async (stop: () => void, goOn: () => void) => {
      const before = probe.last!;
      stop();
      await sleepMillis(OUTAGE);
      goOn();
      await awaitServedBy(probe, "n1");
      const gap = probe.longestGap(before.at + 0.001);
      return {
        gap,
        elapsed: labNow() - before.at,
        stalled: probe.last!.stalledFor - before.stalledFor,
      };
    };
    const send = (pids: readonly number[], signal: Deno.Signal) => () =>
      pids.forEach((pid) => Deno.kill(pid, signal));

    const client = pidsInNetworkNamespace(lab.client.net);
    const ignored = await during(send(client, "SIGSTOP"), send(client, "SIGCONT"));
    assertLess(ignored.gap, ignored.elapsed - OUTAGE / 2);
    const service = n1.processes("nginx");
    const counted = await during(send(service, "SIGSTOP"), send(service, "SIGCONT"));
    assertLess(OUTAGE / 2, counted.gap + counted.stalled);
  },
);
