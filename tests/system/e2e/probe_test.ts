/** Tests the HTTP client (`LabHttpPoller`) with which the other tests measure downtime. */
import { assert, assertLess } from "@std/assert";
import { labNow, sleepMillis, until } from "../../../src/cli/demo/lab/mod.ts";
import { pidsInNetworkNamespace } from "../../../src/cli/demo/lab/namespace.ts";
import { EVENTUAL_TIMEOUT_MS, MAX_UNDISTURBED_GAP, scenarioServedByN1 } from "./scenario.ts";

const OUTAGE = 700;

scenarioServedByN1(
  "the downtime measurement counts a paused service, but not a paused test client",
  {},
  async ({
    lab,
    n1,
    probe,
  }) => {
    const answersAgain = () =>
      until("an answer", EVENTUAL_TIMEOUT_MS, () => probe.last!.at > labNow() - 50);
    const during = async (stop: () => void, goOn: () => void) => {
      const began = labNow();
      stop();
      await sleepMillis(OUTAGE);
      goOn();
      await answersAgain();
      return probe.longestGap(began);
    };
    const send = (pids: readonly number[], signal: Deno.Signal) => () =>
      pids.forEach((pid) => Deno.kill(pid, signal));

    const client = pidsInNetworkNamespace(lab.client.net);
    assertLess(await during(send(client, "SIGSTOP"), send(client, "SIGCONT")), MAX_UNDISTURBED_GAP);
    const service = n1.processes("nginx");
    assert(await during(send(service, "SIGSTOP"), send(service, "SIGCONT")) > MAX_UNDISTURBED_GAP);
  },
);
