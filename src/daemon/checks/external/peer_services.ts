/** Runs the checks of `engine/node/safeguards/service_hold.ts`, one at a time for each service. */
import type { IpAddress } from "../../../base/mod.ts";
import type { ServiceToHealthCheckViaVip as Service } from "../../../config/mod.ts";
import { formatIp } from "../../../host/net/ip.ts";
import { defaultGateway } from "../../../host/net/routes.ts";
import type { ResourceId } from "../../../model/mod.ts";
import { interfaceOf } from "../../vip/drain_host.ts";
import type { Drainer } from "../../vip/drainer.ts";
import type { DuplicateAddressProbeTiming } from "../../vip/packet_socket.ts";
import type { VipParams } from "../../vip/params.ts";
import { answersOn } from "../../vip/stand_in/silence.ts";
import { isLocalAddress } from "../probe/local_check.ts";
import { runHealthCheckOnce } from "../probe/run_check.ts";

const PROBES: DuplicateAddressProbeTiming = { probes: 2, wait: 50 };

export class PeerServices {
  readonly #running = new Set<ResourceId>();
  readonly #closed = new AbortController();

  constructor(private readonly onAnswer: (service: ResourceId) => void) {}

  ask(services: readonly Service[], drainer: Pick<Drainer, "parked">): void {
    for (const service of services.filter(({ resource }) => !this.#running.has(resource))) {
      this.#running.add(service.resource);
      void this.#answers(service, drainer)
        .then((answers) => answers && this.onAnswer(service.resource))
        .finally(() => this.#running.delete(service.resource));
    }
  }

  close(): void {
    this.#closed.abort();
  }

  async #answers(
    { vip, check, endpoint }: Service,
    drainer: Pick<Drainer, "parked">,
  ): Promise<boolean> {
    const { signal } = this.#closed;
    // A request for a parked address would stay on this host, so only the peer's kernel is asked.
    const [parked] = drainer.parked(vip);
    if (parked) return await isHeldElsewhere(parked, signal);
    if (isLocalAddress(endpoint.host)) return false;
    const { verdict } = await runHealthCheckOnce(check, { signal });
    // A stand-in may have begun meanwhile, so that this host has answered itself.
    return verdict === "passed" && !isLocalAddress(endpoint.host);
  }
}

/** The gateway does not count, because it may answer by proxy for a dead host. */
async function isHeldElsewhere(vip: VipParams, signal: AbortSignal): Promise<boolean> {
  const place = interfaceOf(vip);
  if (place === undefined) return false;
  const answers = (target: IpAddress, counts: (mac: string) => boolean): Promise<boolean | null> =>
    answersOn(place, target, PROBES, new Set([formatIp(vip.address)]), signal, counts);
  const [gateway, routers] = [defaultGateway(vip.version, place.index), new Set<string>()];
  if (gateway && !await answers(gateway, (mac) => routers.add(mac).size > 0)) return false;
  return await answers(vip.address, (mac) => !routers.has(mac)) === true;
}
