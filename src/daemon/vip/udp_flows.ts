/**
 * Lets steady UDP senders reach a port that a service publishes by NAT, as a container does.
 *
 * The kernel applies NAT rules only to the first packet of a flow. A packet that arrives after the
 * virtual IP has started, but before the service has added its rule, creates an entry without NAT.
 * The sender then keeps that entry alive. hb therefore deletes such entries after each start.
 */
import { parseIp } from "../../base/mod.ts";
import { deleteUnansweredUdpFlows } from "../../host/net/conntrack.ts";
import { clearTimeout, setTimeout } from "../../host/system/timers.ts";
import type { Event, Millis } from "../../model/mod.ts";

/** The delays after the last start. A service may add its rule after its start has returned. */
const DELAYS: readonly Millis[] = [100, 2000, 10_000];

export class UdpFlowSweeper {
  #timers: readonly ReturnType<typeof setTimeout>[] = [];
  #lastProblem: string | null = null;

  constructor(
    private readonly virtualIps: () => Iterable<string>,
    private readonly onProblem: (problem: string) => void,
  ) {}

  onEvent(event: Event): void {
    if (event.kind !== "operation" || event.action !== "start" || !event.good) return;
    this.close();
    this.#timers = DELAYS.map((delay) => setTimeout(() => this.#sweep(), delay));
  }

  close(): void {
    for (const timer of this.#timers) clearTimeout(timer);
  }

  #sweep(): void {
    const addresses = [...this.virtualIps()].flatMap((text) => parseIp(text) ?? []);
    const problem = deleteUnansweredUdpFlows(addresses);
    if (problem !== null && problem !== this.#lastProblem) {
      this.onProblem(
        `UDP flows not cleared: ${problem}. A steady sender may miss a port that is published ` +
          "by NAT; start such a service before its virtual IP",
      );
    }
    this.#lastProblem = problem;
  }
}
