/**
 * Keeps a shutdown from waiting for a standby that it can no longer reach.
 *
 * A node that stops without a DC removes its virtual IPs first. A connection on such an address can
 * neither answer nor close, so its WAL sender would delay the shutdown for `wal_sender_timeout`.
 * Its end releases no commit, because `synchronous_standby_names` stays.
 *
 * Invariant: a sender whose address this host still has is never ended, so it sends all WAL.
 */
import { Buffer } from "node:buffer";
import { ipv4FromBytes } from "../../../base/mod.ts";
import { formatIp } from "../../../host/net/ip.ts";
import type { Millis } from "../../../model/mod.ts";
import { isLocalAddress } from "../../checks/probe/local_check.ts";
import { type Params, valuesIn } from "../probe.ts";
import { inspectDuring, visitProcesses } from "./pgsql_processes.ts";

const PAUSE: Millis = 500;
const MAPPED_IPV4 = /^0{16}F{4}0{4}/;

export function cutStrandedSenders<Outcome extends object>(
  params: Params,
  shutdown: Promise<Outcome>,
): Promise<Outcome> {
  return inspectDuring(shutdown, async () => {
    for (const sender of valuesIn(await visitProcesses(params, "senders"), "sender")) {
      const [pid, hex = ""] = sender.split(" ");
      if (!isLocalAddress(addressOf(hex))) await visitProcesses(params, "cut", pid);
    }
  }, PAUSE);
}

/** /proc/net/tcp prints an address as little-endian words. */
function addressOf(hex: string): string {
  const bytes = Uint8Array.from(Buffer.from(hex.replace(MAPPED_IPV4, ""), "hex").swap32());
  return formatIp(bytes.length === 4 ? ipv4FromBytes(bytes) : bytes);
}
