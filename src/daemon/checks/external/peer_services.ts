/** Runs the checks of `engine/node/safeguards/service_hold.ts`, one at a time for each service. */
import type { ServiceToHealthCheckViaVip } from "../../../config/mod.ts";
import type { ResourceId } from "../../../model/mod.ts";
import { isLocalAddress } from "../probe/local_check.ts";
import { runHealthCheckOnce } from "../probe/run_check.ts";

export class PeerServices {
  readonly #running = new Set<ResourceId>();
  readonly #closed = new AbortController();

  constructor(private readonly onAnswer: (service: ResourceId) => void) {}

  ask(services: readonly ServiceToHealthCheckViaVip[]): void {
    for (const service of services) void this.#check(service);
  }

  close(): void {
    this.#closed.abort();
  }

  async #check({ resource, check, endpoint }: ServiceToHealthCheckViaVip): Promise<void> {
    if (this.#running.has(resource) || isLocalAddress(endpoint.host)) return;
    this.#running.add(resource);
    const { verdict } = await runHealthCheckOnce(check, { signal: this.#closed.signal });
    this.#running.delete(resource);
    // A stand-in may have begun meanwhile, so that this host has answered itself.
    if (verdict === "passed" && !isLocalAddress(endpoint.host)) this.onAnswer(resource);
  }
}
