/** The test client of `hb drill`, which polls a service and measures its longest downtime. */
import {
  type ClusterConfig,
  formatAgentRef,
  isIpAddressAgent,
  type Millis,
  partsSelectedBy,
  type ResourceConfig,
} from "../../model/mod.ts";
import type { CliIo } from "../io.ts";

export interface ServiceAddressAndPort {
  readonly address: string;
  readonly port: number;
}

/** The default ports of common services, used if a resource has no port parameter. */
const PORTS: Readonly<Record<string, number>> = {
  apache: 80,
  apache2: 80,
  httpd: 80,
  nginx: 80,
  mariadb: 3306,
  mysql: 3306,
  mysqld: 3306,
  pgsql: 5432,
  postgresql: 5432,
  redis: 6379,
};

/**
 * Returns the address and port that clients connect to. Null if the unit has no virtual IP or no
 * known port.
 */
export function serviceEndpointOf(
  config: ClusterConfig,
  name: string,
  port: number | null,
): ServiceAddressAndPort | null {
  const members = partsSelectedBy(config, name).flatMap(({ resources }) => resources)
    .flatMap((id) => config.resources.filter((one) => one.id === id));
  const address = members.flatMap(({ params, agent }) => {
    if (!isIpAddressAgent(agent)) return [];
    const first = agent.class === "heartbeat" ? agent.args[0] : undefined;
    return (params["address"] ?? params["ip"] ?? params["ipv6addr"] ?? first)?.split(/[/\s]/, 1) ??
      [];
  })[0];
  const found = port ?? members.flatMap((one) => portOf(one) ?? [])[0];
  return address === undefined || found === undefined ? null : { address, port: found };
}

function portOf({ agent, params }: ResourceConfig): number | undefined {
  const given = Number(params["port"] ?? params["pgport"]);
  if (Number.isInteger(given) && given > 0 && given < 65_536) return given;
  const [name = ""] = /[\w.-]+$/.exec(formatAgentRef(agent)) ?? [];
  return PORTS[name.replace(/\.service$/, "")];
}

/** Polls a service until `end` is called, and records the longest gap between responses. */
export class LongestServiceOutageMeter {
  #last: Millis;
  #maxGap: Millis = 0;
  #ended = false;
  readonly #polling: Promise<void>;

  /**
   * @param isServed sends one request to the service and returns true if it responds. Calls may
   * overlap.
   */
  constructor(
    private readonly isServed: () => Promise<boolean>,
    private readonly interval: Millis,
    private readonly io: CliIo,
  ) {
    this.#last = io.now();
    this.#polling = this.#poll();
  }

  /** Stops polling and returns the longest time without a response. */
  async end(): Promise<Millis> {
    this.#ended = true;
    const longest = Math.max(this.#maxGap, this.io.now() - this.#last);
    await this.#polling;
    return longest;
  }

  /** True if the service has responded to a request that was sent after `moment`. */
  isServedSince(moment: Millis): boolean {
    return this.#last > moment;
  }

  async #poll(): Promise<void> {
    while (!this.#ended) {
      const sentAt = this.io.now();
      void this.isServed().then((served) => served && this.#note(sentAt), () => {});
      await this.io.pause(this.interval);
    }
  }

  #note(sentAt: Millis): void {
    if (this.#ended || sentAt <= this.#last) return;
    this.#maxGap = Math.max(this.#maxGap, sentAt - this.#last);
    this.#last = sentAt;
  }
}
