/**
 * Looks for signs of life in a service that does not answer its health check.
 *
 * The kernel counts what a process reads and writes on each TCP connection, whatever the protocol.
 * Two cases need more. Short connections end between two readings, so one attempt that has timed out
 * stays open for a late answer. And silent clients cause no traffic, so the server must be waiting
 * for their input, which a deadlocked, spinning or stopped process is not.
 *
 * A full server and one with a deadlocked pool can both serve their old connections. But the full
 * one does not take the check's connection, and has answered most of those that fill it. A server
 * that has leaked its file descriptors takes no connection either, but has too few to be full.
 *
 * Nothing here runs while the check passes.
 */
import { type IpAddress, parseIp } from "../../../base/mod.ts";
import {
  type HealthCheckResult,
  type Instant,
  isUnanswered,
  isWrongResponse,
  type Life,
  type Millis,
  millisBetween,
} from "../../../model/mod.ts";
import { listTcpSockets, SOCKET_SAMPLE } from "../../../host/net/connections.ts";
import { countTranslatedConnections } from "../../../host/net/conntrack.ts";
import {
  awaitsInput,
  exhaustedLimitOf,
  findServer,
  type Server,
} from "../../../host/process/server.ts";
import { bootNow } from "../../../host/system/clock.ts";
import { guard } from "../../../host/system/guard.ts";
import { awaitWithTimeout } from "../../../host/system/time_limit.ts";
import type { OpenAttempt } from "./network_check.ts";
import { type Progress, progressOf, type Reading } from "./progress.ts";

const LATE_ANSWER: Millis = 30_000;
/** How long the server's process and ports count as known. A reload replaces the process. */
const SERVER_LIFETIME: Millis = 5000;
/** A proxy needs two descriptors for a client, and a web server also opens files. */
const DESCRIPTORS_PER_CLIENT = 8;

const UNPROVEN: Life = { sign: "slow", mayRespond: true };
const WAITING: Life = { ...UNPROVEN, isWaiting: true };

export class LifeWatch {
  #reading: Reading | null = null;
  /** The accepted connections of the last reading that are still open, on all the server's ports. */
  #connections = 0;
  #failingSince: Instant | null = null;
  #server: Server | null = null;
  #searchedAt = -Infinity as Instant;
  #open: OpenAttempt | null = null;
  #lateAnswer: HealthCheckResult | null = null;

  constructor(readonly port: number, readonly virtualIps: ReadonlySet<string>) {}

  /** Takes over an attempt that has timed out. Returns false if one is open already. */
  keep(attempt: OpenAttempt): boolean {
    if (this.#open !== null) return false;
    this.#open = attempt;
    void awaitWithTimeout(LATE_ANSWER, attempt.result).then((late) => {
      attempt.close();
      if (this.#open !== attempt) return;
      this.#open = null;
      this.#lateAnswer = late;
    });
    return true;
  }

  /** Adds the best sign of life since the previous attempt. */
  annotate(result: HealthCheckResult): HealthCheckResult {
    if (result.verdict === "passed" || result.cause === "refused") this.reset();
    if (result.verdict !== "failed") return result;
    if (!isUnanswered(result)) return result.isTemporary ? this.#annotateRejection(result) : result;
    this.#failingSince ??= bootNow();
    void this.search();
    const [progress, late] = [this.#read(), this.#lateAnswer];
    this.#lateAnswer = null;
    if (late?.verdict === "passed") return { ...result, sign: "busy" };
    if (typeof progress === "string") {
      return {
        ...result,
        ...UNPROVEN,
        detail: `${result.detail}; connections unknown: ${progress}`,
      };
    }
    const life = this.#lifeOf(progress, result.isQueueStalled === true);
    return {
      ...result,
      ...late !== null && isWrongResponse(late) && WAITING,
      ...this.#hasRequests(progress) && { hasRequests: true },
      ...life,
    };
  }

  /** A server at its limit answers 503, and goes on serving the clients that it has. */
  #annotateRejection(result: HealthCheckResult & { verdict: "failed" }): HealthCheckResult {
    this.#failingSince ??= bootNow();
    const progress = this.#read();
    return typeof progress !== "string" && progress.streams
      ? { ...result, servesClients: true }
      : result;
  }

  /** A client that has given up has closed its end. hb's own open attempt is no client. */
  #hasRequests({ reading }: Progress): boolean {
    const open = reading.values().filter(({ isHalfClosed }) => !isHalfClosed).toArray().length;
    return open > Number(this.#hasAcceptedCheck());
  }

  reset(): void {
    this.#open?.close();
    this.#open =
      this.#reading =
      this.#failingSince =
      this.#lateAnswer =
        null;
  }

  /** Finds the server's process and its other ports. */
  async search(): Promise<void> {
    await guard.runAsync("the search for a checked server", () => this.#search());
  }

  #lifeOf(progress: Progress, isQueueStalled: boolean): Life {
    const { reading, serves, reads, accepts, isAwaited, hasClients } = progress;
    if (reading.size === 0) return this.#hasHiddenClients() ? WAITING : {};
    const isIdle = !serves && this.#server !== null && awaitsInput(this.#server.pid);
    if (!(serves || reads || accepts || isIdle)) return {};
    const isQueueMoving = accepts && this.#open !== null;
    const isFull = isQueueStalled || ((isQueueMoving || !isAwaited) && !this.#hasAcceptedCheck());
    if (isFull && !this.#hasLeaked()) return { sign: "busy" };
    if (serves) return { sign: "slow", servesClients: true };
    return { sign: "slow", ...isIdle && hasClients && { isWaiting: true } };
  }

  #hasLeaked(): boolean {
    const limit = this.#server && exhaustedLimitOf(this.#server.pid);
    return limit !== null &&
      this.#connections * DESCRIPTORS_PER_CLIENT < Math.min(limit, SOCKET_SAMPLE);
  }

  /** A sample may lack the open attempt, so this queries it by its own port. */
  #hasAcceptedCheck(): boolean {
    const own = this.#open?.localPort;
    const found = own === undefined ? null : listTcpSockets([own], SOCKET_SAMPLE, "remote");
    const ends = found?.ok ? found.value.filter(({ port }) => port === this.port) : [];
    return ends.length > 0 && ends.every(({ isAccepted }) => isAccepted);
  }

  /** The sockets of a container are in another network namespace. */
  #hasHiddenClients(): boolean {
    const found = countTranslatedConnections(this.#addresses(), this.#server?.ports ?? [this.port]);
    return found.ok && found.value.count > 0;
  }

  #addresses(): readonly IpAddress[] {
    return [...this.virtualIps].flatMap((text) => parseIp(text) ?? []);
  }

  /** Returns the problem if the kernel refuses. */
  #read(): Progress | string {
    const found = listTcpSockets(this.#server?.ports ?? [this.port], SOCKET_SAMPLE);
    if (!found.ok) return found.problem;
    this.#connections = found.value.filter((one) => one.isAccepted && !one.isHalfClosed).length;
    // On its other ports, a deadlocked server may still serve the host's monitoring.
    const clients = found.value.filter(({ port, address }) =>
      port === this.port || this.virtualIps.has(address())
    );
    const lasted = millisBetween(this.#failingSince ?? bootNow(), bootNow());
    const progress = progressOf(this.#reading, clients, found.value.length < SOCKET_SAMPLE, lasted);
    this.#reading = progress.reading;
    return progress;
  }

  async #search(): Promise<void> {
    if (millisBetween(this.#searchedAt, bootNow()) < SERVER_LIFETIME) return;
    this.#searchedAt = Infinity as Instant;
    const known = this.#server?.ports.length ?? 1;
    this.#server = await findServer(this.port).finally(() => this.#searchedAt = bootNow());
    if (this.#reading === null || (this.#server?.ports.length ?? 1) <= known) return;
    this.#reading = null;
    this.#read();
  }
}
