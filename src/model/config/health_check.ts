/** A health check tests a service the way that a client uses it. */
import * as v from "valibot";
import { CERTIFICATE_VALIDITY_SCHEMA, type CertificateValidity } from "../state/certificate.ts";
import {
  type Infer,
  LENGTH_LIMITED_TEXT_SCHEMA,
  nameKeyedRecordSchema,
  SAVED_STATE_FIELD_SCHEMAS,
} from "../schema.ts";

export const CHECK_KINDS = ["http", "tcp", "dns", "smtp", "command"] as const;
type CheckTarget = Pick<HealthCheck, typeof CHECK_KINDS[number]>;

/** The schema of a health check. Exactly one of `CHECK_KINDS` is set. */
export const HEALTH_CHECK_SCHEMA = v.object({
  /** An HTTP or HTTPS URL. */
  http: v.optional(v.string()),
  /** HOST:PORT, with an IPv6 address in brackets. */
  tcp: v.optional(v.string()),
  dns: v.optional(v.string()),
  /** A name that the DNS server must resolve. */
  lookup: v.optional(v.string()),
  smtp: v.optional(v.string()),
  command: v.optional(v.pipe(v.array(v.string()), v.readonly())),
  user: v.optional(v.string()),
  /** The accepted HTTP status codes. The default is 200 to 399. */
  status: v.optional(v.pipe(v.array(SAVED_STATE_FIELD_SCHEMAS.number), v.readonly())),
  /** Text that the response body must contain. */
  body: v.optional(v.string()),
  /** The host name to use for the Host header and for TLS, instead of the one in the URL. */
  host: v.optional(v.string()),
  headers: v.optional(nameKeyedRecordSchema(v.string())),
  caFile: v.optional(v.string()),
  /** Accepts any certificate. Absent if false, so that older versions compute the same digest. */
  insecure: v.optional(v.boolean()),
  /** Limits the check to one role of a promotable clone. */
  role: v.optional(v.picklist(["promoted", "unpromoted"])),
  interval: SAVED_STATE_FIELD_SCHEMAS.duration,
  timeout: SAVED_STATE_FIELD_SCHEMAS.duration,
  rise: SAVED_STATE_FIELD_SCHEMAS.number,
  fall: SAVED_STATE_FIELD_SCHEMAS.number,
  /** The file does not set `fall`, so hb may wait longer for a server that still responds. */
  isPatient: v.optional(v.boolean()),
});
export interface HealthCheck extends Infer<typeof HEALTH_CHECK_SCHEMA> {}

/** The settings that are needed to run a health check once. */
export type SingleHealthCheckRunSettings = Omit<HealthCheck, "interval" | "rise" | "fall" | "role">;

/** The result of running a health check once. `detail` is one line without secrets. */
export type HealthCheckResult =
  | {
    readonly verdict: "passed";
    readonly cause: null;
    readonly detail: string;
    /**
     * The validity period of the server's certificate. Present only for an HTTPS check, once hb has
     * read the certificate.
     */
    readonly certificate?: CertificateValidity;
    /** Set if the service only listens on a virtual IP that is absent, so no request was sent. */
    readonly isUntested?: true;
    /** Set if the HTTP status was 429, and the check does not expect that. */
    readonly isLimited?: true;
  }
  | Life & {
    readonly verdict: "failed";
    /**
     * The cause of the failure. A timeout while connecting counts as `unreachable`. A timeout while
     * waiting for the complete response counts as `timeout`.
     */
    readonly cause:
      | "refused"
      | "unreachable"
      | "timeout"
      | "protocol"
      | "status"
      | "body"
      | "tls"
      | "exit";
    readonly detail: string;
    /** Set if the HTTP status was 503, by which the service says that it is not ready yet. */
    readonly isTemporary?: true;
    /** Set if the HTTP status was 4xx, so that the server works and only this page does not. */
    readonly isClientError?: true;
    /** Set if the server closed the connection in the TLS handshake, as a full one does. */
    readonly isHangUp?: true;
    /** Set if a TCP check has connected, but the server accepts none of its waiting clients. */
    readonly isQueueStalled?: true;
    /** Set if hb knows the service's main process, and it has not exited. */
    readonly hasProcess?: true;
  }
  | {
    /** The health check itself could not run properly, so the state of the service is unknown. */
    readonly verdict: "unknown";
    /**
     * Why the check could not run. `exhausted` means that this host is overloaded. `setup` means
     * that a configured program, user or CA file is unusable.
     */
    readonly cause: "exhausted" | "setup" | "dns" | "cancelled";
    readonly detail: string;
  };

export const isUnanswered = (result: HealthCheckResult): boolean =>
  "isHangUp" in result || ["timeout", "unreachable", "protocol"].includes(result.cause ?? "");

export const isWrongResponse = (result: HealthCheckResult): boolean =>
  !isUnanswered(result) && ["status", "body", "tls"].includes(result.cause ?? "");

/** A refused connection, or a failed command. */
export const isRefusal = (result: HealthCheckResult): boolean =>
  result.verdict === "failed" && !isWrongResponse(result) && !isUnanswered(result);

/**
 * What a service does while it does not answer its check, best first:
 * - `busy`: it is full, or answers late.
 * - `slow`: it takes requests, and leaves them unanswered.
 */
export const SIGNS_OF_LIFE = ["busy", "slow"] as const;
export type SignOfLife = typeof SIGNS_OF_LIFE[number];

/** The evidence about a service that has not answered an attempt. A frozen one shows none. */
export interface Life {
  readonly sign?: SignOfLife;
  /** It has sent data on a connection that it already had. */
  readonly servesClients?: true;
  /** A client is connected to it, or hb cannot tell. A restart may cut a request. */
  readonly hasRequests?: true;
  /** It has sent an error after the timeout, or hb cannot read its connections. */
  readonly mayRespond?: true;
  /** It seems to wait for a backend. This only names the symptom. */
  readonly isWaiting?: true;
}

/**
 * How a check fails. `frozen` is no answer and no sign of life, and `down` a refused connection or a
 * failed command. `wrong` is a wrong response to every attempt, and `flaky` to some. `waiting` is a
 * kind of `slow`, with the same reactions.
 */
const CHECK_SYMPTOMS = ["busy", "waiting", "slow", "frozen", "down", "wrong", "flaky"] as const;
export type CheckSymptom = typeof CHECK_SYMPTOMS[number];

/**
 * The reactions to a failing check, mildest first. `count` records a failure, which raises its
 * alarms. `hold` does the same for a fault that follows the virtual IP. `drain` is a move that cuts
 * no connection.
 */
export const CHECK_REACTIONS = ["warn", "count", "hold", "drain", "move", "restart"] as const;
export type CheckReaction = typeof CHECK_REACTIONS[number];

/** A status without a reaction sets no limit. `on_fail` then applies. */
export const allowsReaction = (
  check: Pick<HealthCheckStatus, "reaction"> | undefined,
  wanted: CheckReaction,
): boolean =>
  CHECK_REACTIONS.indexOf(check?.reaction ?? "restart") >= CHECK_REACTIONS.indexOf(wanted);

/**
 * The schema of a health check's status, as a node reports it to the DC. The state `unknown` means
 * that the check cannot run.
 */
export const HEALTH_CHECK_STATUS_SCHEMA = v.object({
  name: LENGTH_LIMITED_TEXT_SCHEMA,
  state: v.picklist(["pending", "passing", "failing", "unknown"]),
  detail: LENGTH_LIMITED_TEXT_SCHEMA,
  certificate: v.optional(CERTIFICATE_VALIDITY_SCHEMA),
  symptom: v.optional(v.picklist(CHECK_SYMPTOMS)),
  /** The strongest reaction that the node's evidence allows. */
  reaction: v.optional(v.picklist(CHECK_REACTIONS)),
  /** Beside `pending`: the check fails for a reason that should pass, and no start waits for it. */
  isStarting: v.optional(v.boolean()),
  /** Beside `pending`: the last attempt has failed. */
  hasFailed: v.optional(v.boolean()),
  /** Beside `passing`: its address has arrived on this node, and the check has yet to pass there. */
  isStale: v.optional(v.boolean()),
  /** Beside `passing`: the last error of a check that fails often, and no more often than on peers. */
  frequentError: v.optional(LENGTH_LIMITED_TEXT_SCHEMA),
});
export interface HealthCheckStatus extends Infer<typeof HEALTH_CHECK_STATUS_SCHEMA> {}

export const checkKindOf = (check: CheckTarget): typeof CHECK_KINDS[number] =>
  CHECK_KINDS.find((kind) => check[kind] !== undefined) ?? "tcp";

/** The statuses from 200 to 399 that HTTP assigns and still uses. `status` cannot hold a range. */
// deno-fmt-ignore
const DEFAULT_STATUSES: readonly number[] = [
  200, 201, 202, 203, 204, 205, 206, 207, 208, 226, 300, 301, 302, 303, 304, 307, 308,
];

/** The HTTP statuses on which a check passes. Undefined if the status alone does not decide. */
export const acceptedStatusesOf = (check: HealthCheck | undefined): readonly number[] | undefined =>
  check?.http === undefined || check.body !== undefined
    ? undefined
    : check.status ?? DEFAULT_STATUSES;

export interface HealthCheckEndpoint {
  /** A host name, or an address in canonical form without brackets. */
  readonly host: string;
  readonly port: number;
  /** Absent for TCP. */
  readonly protocol?: "udp";
}

/** The host and port that a check connects to. Null for a command check or an invalid target. */
export function healthCheckEndpoint(
  { http, tcp, dns, smtp }: CheckTarget,
): HealthCheckEndpoint | null {
  const url = URL.parse(http ?? `http://${tcp ?? dns ?? smtp ?? ""}`);
  return url && {
    host: url.hostname.replace(/^\[|\]$/g, ""),
    port: Number(url.port || (url.protocol === "https:" ? 443 : 80)),
    ...dns !== undefined && { protocol: "udp" },
  };
}

/**
 * Returns the name of a health check for messages. It omits the URL's query string and the
 * command's arguments, which may contain secrets.
 */
export function healthCheckDisplayName(check: CheckTarget): string {
  const kind = checkKindOf(check);
  return check.http?.replace(/\?.*/, "") ?? check.command?.[0] ?? `${kind}://${check[kind]}`;
}

/** Tracks a health check's consecutive results against its `rise` and `fall` thresholds. */
export interface RiseFallCounter {
  readonly healthy: boolean;
  /**
   * The number of consecutive failures while `healthy` is true, or of consecutive passes while it
   * is false.
   */
  readonly streak: number;
}

/**
 * Applies one result to a health check's state, which flips after `rise` consecutive passes or
 * `fall` consecutive failures. An unknown result changes nothing.
 */
export function advanceRiseFallCounter(
  count: RiseFallCounter,
  { verdict }: Pick<HealthCheckResult, "verdict">,
  { rise, fall }: Pick<HealthCheck, "rise" | "fall">,
): RiseFallCounter {
  if (verdict === "unknown") return count;
  const passed = verdict === "passed";
  const streak = count.streak + 1;
  return passed === count.healthy || streak >= (passed ? rise : fall)
    ? { healthy: passed, streak: 0 }
    : { healthy: count.healthy, streak };
}
