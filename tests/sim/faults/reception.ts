/** Faults that make a host lose the packets that it receives, or process them late. */
import type { Random } from "../../../src/base/mod.ts";
import type { Instant, Millis, NodeName } from "../../../src/model/mod.ts";

export type ReceptionFault =
  /** Each node loses the fraction `rate` of its datagrams and, with `pings`, of its ping replies. */
  | {
    readonly kind: "lossy";
    readonly nodes: readonly NodeName[];
    readonly rate: number;
    readonly pings: boolean;
    readonly for: Millis;
  }
  /**
   * An overloaded node keeps sending, but processes each packet `lag` late, or in one burst every
   * `lag`. Unless `stall` is zero, its daemon also stalls as on a `busy` host.
   */
  | {
    readonly kind: "backlog";
    readonly node: NodeName;
    readonly lag: Millis;
    readonly bursts: boolean;
    readonly stall: Millis;
    readonly for: Millis;
  };

/** A host's receive path. It has one fault at a time. */
export class Reception {
  #fault: ReceptionFault | null = null;
  #since = 0;

  constructor(private readonly random: Random) {}

  impair(fault: ReceptionFault, now: Instant): void {
    this.#fault = fault;
    this.#since = now;
  }

  /** How long a packet that arrives now waits. Null if it is lost. */
  delayOf(packet: "datagram" | "ping", now: Instant): Millis | null {
    const fault = this.#fault;
    const age = now - this.#since;
    if (fault === null || age >= fault.for) return 0;
    if (fault.kind === "lossy") {
      return (packet === "datagram" || fault.pings) && this.random.chance(fault.rate) ? null : 0;
    }
    return Math.min(fault.for - age, fault.lag - (fault.bursts ? age % fault.lag : 0));
  }
}

export function describeReceptionFault(fault: ReceptionFault): string {
  if (fault.kind === "lossy") {
    const packets = fault.pings ? "datagrams and ping replies" : "datagrams";
    return `${Math.round(100 * fault.rate)} % of the ${packets} to ${
      fault.nodes.join(" ")
    } are lost`;
  }
  const when = fault.bursts ? `every ${fault.lag} ms` : `${fault.lag} ms late`;
  const stalls = fault.stall > 0 ? `stalls of ${fault.stall} ms` : "no stalls";
  return `${fault.node} processes packets ${when}, with ${stalls},`;
}
