/**
 * Recognizes a server that works on a host whose processors are overloaded.
 *
 * An agent and hb's own query start many programs, so both time out long before a client with an open
 * connection does. This starts none. Traffic alone proves too little, because a server with a dead
 * disk still answers from its cache. A process that waits for a disk is not runnable.
 */
import { listTcpSockets, SOCKET_SAMPLE } from "../../host/net/connections.ts";
import type { Millis } from "../../model/mod.ts";

/** With fewer runnable tasks for each processor, hb's own query does not time out. */
const OVERLOAD = 20;
/** A primary whose clients all hang still sends keepalives to its one or two replicas. */
const MIN_CONNECTIONS = 3;

/** True if the host is overloaded, and the server has sent data to its clients within `period`. */
export function servesUnderOverload(
  port: number,
  period: Millis,
  loadavg: string = Deno.readTextFileSync("/proc/loadavg"),
): boolean {
  const runnable = Number(/ (\d+)\//.exec(loadavg)?.[1]);
  if (!(runnable >= OVERLOAD * navigator.hardwareConcurrency)) return false;
  const sockets = listTcpSockets([port], SOCKET_SAMPLE);
  return sockets.ok &&
    sockets.value.filter(({ written, sentAgo }) => written > 0 && sentAgo < period).length >=
      MIN_CONNECTIONS;
}
