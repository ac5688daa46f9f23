/**
 * Sends `mail` alerts. sendmail reports success once the message is in the local queue. If hb has
 * stopped the mail server on this node, nothing reads that queue, perhaps for months. The message
 * then goes to the server's virtual IP instead.
 *
 * Alerts are most frequent while that server moves. A message therefore waits, up to the alert's
 * timeout, until the server runs here or answers on its virtual IP. The queue is the last resort.
 */
import { type ClusterStatusSnapshot, colocatedVirtualIps } from "../../engine/node/mod.ts";
import {
  type ClusterConfig,
  type Instant,
  isMailServer,
  isStartedAndNotStopping,
  isWitness,
  type Millis,
  millisBetween,
  type ResourceId,
} from "../../model/mod.ts";
import { readText } from "../../host/file/text_file.ts";
import { hostname } from "../../host/facts/host.ts";
import { bootNow } from "../../host/system/clock.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";
import type { Refusal } from "./refusal.ts";
import { submitMail } from "./smtp.ts";

/** A managed mail server that does not run on this node. */
export interface StoppedMailServer {
  readonly resource: ResourceId;
  readonly virtualIps: readonly string[];
}

export function findStoppedMailServer(
  config: ClusterConfig,
  snapshot: () => ClusterStatusSnapshot,
): StoppedMailServer | null {
  const servers = config.resources.filter(isMailServer).map(({ id }) => id);
  const [resource] = servers;
  if (resource === undefined) return null;
  const { node: self, units } = snapshot();
  const runsHere = units.flatMap(({ resources }) => resources).some(({ id, on }) =>
    servers.includes(id) && on.some((here) => here.node === self && isStartedAndNotStopping(here))
  );
  if (runsHere || isWitness(config, self)) return null;
  const virtualIps = servers.flatMap((id) => colocatedVirtualIps(id, config))
    .flatMap(({ addresses }) => addresses);
  return { resource, virtualIps: [...new Set(virtualIps)] };
}

export interface MailOptions {
  readonly stoppedMailServer?: () => StoppedMailServer | null;
  readonly smtpPort?: number;
}

export interface Mail {
  readonly to: readonly string[];
  readonly format: (to: readonly string[]) => string;
  /** The time at which the alert was queued. */
  readonly at: Instant;
  readonly timeout: Millis;
}

const RETRY_PAUSE: Millis = 1000;
const ATTEMPT_LIMIT: Millis = 10_000;
/** The limit for an attempt after the timeout, so that a dead server causes no long backlog. */
const LATE_LIMIT: Millis = 1000;

export class MailSender {
  readonly #hurried = new AbortController();

  /** @param sendmail queues a message, and returns the reason for a failure or null. */
  constructor(
    private readonly sendmail: (message: string, timeout: Millis) => Promise<Refusal | null>,
    private readonly options: MailOptions,
  ) {}

  /** Ends all waiting, so that each message reaches a server or the queue before hb exits. */
  hurry(): void {
    this.#hurried.abort();
  }

  /** Returns null if the message is on its way, or else the reason. */
  async send(mail: Mail): Promise<Refusal | null> {
    const { signal } = this.#hurried;
    const left = (): Millis =>
      signal.aborted ? 0 : mail.timeout - millisBetween(mail.at, bootNow());
    for (;;) {
      const server = this.options.stoppedMailServer?.() ?? null;
      if (server === null) return await this.sendmail(mail.format(mail.to), mail.timeout);
      const limit = Math.max(LATE_LIMIT, Math.min(ATTEMPT_LIMIT, left()));
      const { to, why, isFinal } = await this.#submit(mail, server, limit);
      if (to.length === 0) return null;
      if (isFinal || left() <= 0) {
        return await this.sendmail(mail.format(to), mail.timeout) ??
          {
            kind: "final",
            why:
              `it waits in the local mail queue until ${server.resource} runs on this node; ${why}`,
          };
      }
      await awaitWithTimeout(RETRY_PAUSE, new Promise<never>(() => {}), signal);
    }
  }

  /** Returns the recipients that remain. */
  async #submit(
    { to, format }: Mail,
    { virtualIps }: StoppedMailServer,
    limit: Millis,
  ): Promise<{ readonly to: readonly string[]; readonly why: string; readonly isFinal: boolean }> {
    const message = { port: this.options.smtpPort ?? 25, domain: await mailDomain(), to };
    let why = "it has no virtual IP";
    for (const hostname of virtualIps) {
      const sent = await submitMail({ ...message, hostname, message: format(to) }, limit);
      why = `SMTP to ${hostname} failed: ${sent.ok ? sent.value.reply : sent.problem}`;
      if (sent.ok) return { to: sent.value.recipients, why, isFinal: true };
    }
    return { to, why, isFinal: virtualIps.length === 0 };
  }
}

/** Debian's mail servers take the domain of local senders from /etc/mailname. */
async function mailDomain(): Promise<string> {
  const text = await readText("/etc/mailname");
  return (text.ok ? /^[\w.-]+/.exec(text.value)?.[0] : undefined) ?? hostname();
}
