/**
 * Delivers events to the `[[alert]]` targets: programs, webhooks and mail. Each target has its own
 * queue and receives its events in order. A target that hangs or fails delays neither other targets
 * nor the engine. The outbox keeps each alert until its delivery.
 */
import { createHash } from "node:crypto";
import { describeBug, getOrInsertComputed } from "../../base/mod.ts";
import {
  type AlertConfig,
  type Instant,
  type Millis,
  SENDMAIL_PATH,
  type WallTime,
} from "../../model/mod.ts";
import {
  type Alert,
  type AlertTrial,
  formatAlertMail,
  formatAlertWebhookBody,
} from "../../views/status/mod.ts";
import { bootNow, wallNow } from "../../host/system/clock.ts";
import { describeProgramFailure, runProgram } from "../../host/process/program.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";
import { alertToDeliver } from "./backlog.ts";
import { Outbox } from "./outbox.ts";
import { AlertQueue, type QueueHost, type Target } from "./queue.ts";
import type { Refusal } from "./refusal.ts";
import { type MailOptions, MailSender } from "./mail.ts";
import { type WebhookOptions, WebhookSender } from "./webhook.ts";
import { CHILD_PROCESS_BASE_ENV } from "../../host/facts/host.ts";

const MAX_TRIALS = 100;

/** The first retries are quick, because the recipient may be failing over too. */
const FIRST_PAUSES: readonly Millis[] = [1000, 4000, 15_000];
const LATER_PAUSE: Millis = 60_000;

/** The longest times that an exit waits for deliveries, and then for the outbox's file. */
const DELIVERY_LIMIT: Millis = 1000;
const MAIL_LIMIT: Millis = 3000;
const SAVE_LIMIT: Millis = 1000;

/** The exit status with which a program requests a retry. Source: sysexits.h. */
const EX_TEMPFAIL = 75;

/** The Pacemaker version whose alert interface hb implements. */
const VERSION = "2.1.5";

export interface AlertDispatcherOptions extends WebhookOptions, MailOptions {
  readonly sendmail?: string;
  /** The directory of the outbox's file. */
  readonly directory?: string;
  /** The delays between attempts. The last one repeats. */
  readonly pauses?: readonly Millis[];
  readonly wall?: () => WallTime;
}

export class AlertDispatcher {
  readonly outbox: Outbox;
  readonly #host: QueueHost;
  readonly #queues = new Map<string, AlertQueue>();
  readonly #webhooks: WebhookSender;
  readonly #mail: MailSender;
  readonly #trials = new Map<string, AlertTrial>();
  #sequence = 0;

  /**
   * @param logError receives delivery errors. The same error is not logged again until a delivery
   * has succeeded.
   */
  constructor(
    private readonly logError: (text: string) => void,
    options: AlertDispatcherOptions = {},
  ) {
    this.#webhooks = new WebhookSender(options);
    const { sendmail = SENDMAIL_PATH, pauses = [...FIRST_PAUSES, LATER_PAUSE], wall = wallNow } =
      options;
    const startedAt = bootNow();
    this.outbox = new Outbox(options.directory ?? null, logError);
    this.#host = {
      outbox: this.outbox,
      wall,
      logError,
      pauseAfter: (failures) => pauses.slice(0, failures).at(-1) ?? LATER_PAUSE,
      deliver: (entry, target) => {
        const queuedAt = Math.max(startedAt, bootNow() - Math.max(0, wall() - entry.at));
        return this.#deliver(alertToDeliver(entry, wall()), target, queuedAt as Instant);
      },
    };
    this.#mail = new MailSender(
      (message, timeout) => run([sendmail, "-t", "-i"], {}, timeout, message),
      options,
    );
  }

  get failing(): readonly string[] {
    return [...this.#queues.values()].flatMap(({ failing }) => failing ?? []);
  }

  /**
   * Delivers the outbox to these targets, and drops the alerts of all others. Resolves when their
   * queues are empty or closed.
   */
  async configure(alerts: readonly AlertConfig[]): Promise<void> {
    const targets = alerts.flatMap(targetsOf);
    const known = new Set(targets.map(queueIdOf));
    for (const [id, queue] of this.#queues) {
      if (known.has(id)) continue;
      queue.close();
      this.#queues.delete(id);
    }
    const orphans = this.outbox.entries.filter(({ queue }) => !known.has(queue));
    for (const entry of orphans) this.outbox.remove(entry);
    if (orphans.length > 0) {
      this.logError(
        `Alerts dropped: ${orphans.length}, because their recipient is no longer configured`,
      );
    }
    await Promise.all(targets.map((target) => this.#queueOf(target).run()));
  }

  /**
   * Queues the event for every target that subscribes to its kind. Resolves when their queues are
   * empty or closed.
   */
  async send(event: Alert, alerts: readonly AlertConfig[]): Promise<void> {
    const entry = { ...event, facts: this.#stamp(event), at: this.#host.wall(), omitted: 0 };
    const subscribed = alerts.filter(({ on }) => on.some((kind) => kind === event.kind));
    await Promise.all(
      subscribed.flatMap(targetsOf).map((target) =>
        this.#queueOf(target).add({ ...entry, queue: queueIdOf(target) })
      ),
    );
  }

  /**
   * Starts to deliver a test alert, or returns the progress of the test with this ID. It bypasses
   * the queue, in which an earlier alert may be retried for hours.
   */
  test(event: Alert, alert: AlertConfig, id: string): AlertTrial {
    const known = this.#trials.get(id);
    if (known !== undefined) return known;
    const way = alert.webhook !== null ? "webhook" : alert.mail !== null ? "mail" : "command";
    const pending: AlertTrial = { way, isPending: true, failure: null };
    this.#trials.set(id, pending);
    for (const old of [...this.#trials.keys()].slice(0, -MAX_TRIALS)) this.#trials.delete(old);
    const facts = this.#stamp(event);
    void Promise.all(
      targetsOf(alert).map(async (target) => {
        const refusal = await this.#deliver({ ...event, facts }, target, bootNow());
        if (refusal === null) this.#queues.get(queueIdOf(target))?.forgetErrors();
        return refusal;
      }),
    ).then((all) => all.find((refusal) => refusal !== null)?.why ?? null, describeBug)
      .then((failure) => this.#trials.set(id, { way, isPending: false, failure }));
    return pending;
  }

  /** Adds the variables that Pacemaker gives every alert. */
  #stamp(event: Alert): Alert["facts"] {
    this.#sequence += 1;
    const now = wallNow();
    const seconds = Math.floor(now / 1000);
    return {
      ...event.facts,
      version: VERSION,
      node_sequence: String(this.#sequence),
      timestamp: new Date(now).toISOString(),
      timestamp_epoch: String(seconds),
      timestamp_usec: String((now - seconds * 1000) * 1000),
    };
  }

  /** Briefly waits for deliveries and the disk, so that an exit neither repeats nor loses alerts. */
  async settle(limit: Millis = DELIVERY_LIMIT): Promise<void> {
    const deliveries = [...this.#queues.values()].map((queue) => queue.idle());
    await awaitWithTimeout(limit, Promise.allSettled(deliveries));
    await awaitWithTimeout(SAVE_LIMIT, this.outbox.flush());
  }

  /** Leaves the undelivered alerts to the next daemon. Running programs continue. */
  async close(): Promise<void> {
    this.#mail.hurry();
    const hasMail = [...this.#queues.values()].some((queue) => queue.hasMail);
    await this.settle(hasMail ? MAIL_LIMIT : DELIVERY_LIMIT);
    for (const queue of this.#queues.values()) queue.close();
    await this.#webhooks.close();
  }

  #queueOf(target: Target): AlertQueue {
    const id = queueIdOf(target);
    const queue = getOrInsertComputed(
      this.#queues,
      id,
      () => new AlertQueue(id, target, this.#host),
    );
    queue.retarget(target);
    return queue;
  }

  /** Makes one attempt by webhook, mail or program. Returns null on success. */
  #deliver(event: Alert, { alert, recipient }: Target, queuedAt: Instant): Promise<Refusal | null> {
    const { command, webhook, mail, timeout } = alert;
    if (webhook !== null) return this.#webhooks.post(alert, formatAlertWebhookBody(event));
    if (mail !== null) {
      const format = (to: readonly string[]): string => formatAlertMail(event, to);
      return this.#mail.send({ to: mail, format, at: queuedAt, timeout });
    }
    const facts = { kind: event.kind, ...event.facts, recipient };
    const variables = Object.entries(facts).map(([fact, value]) => [`CRM_alert_${fact}`, value]);
    return run([command ?? ""], Object.fromEntries(variables), timeout);
  }
}

const targetsOf = (alert: AlertConfig): readonly Target[] =>
  (alert.recipients.length === 0 ? [""] : alert.recipients).map((recipient) => ({
    alert,
    recipient,
  }));

const queueIdOf = ({ alert, recipient }: Target): string =>
  `${alert.name} ${createHash("sha256").update(recipient).digest("hex").slice(0, 8)}`;

/**
 * Runs a program, and returns null on success. A program may fail after it has sent the alert, so
 * it runs again only on request.
 */
async function run(
  [program, ...args]: readonly [string, ...string[]],
  variables: Readonly<Record<string, string>>,
  timeout: number,
  input?: string,
): Promise<Refusal | null> {
  const env = { ...CHILD_PROCESS_BASE_ENV, ...variables };
  const outcome = await runProgram(
    { programs: [program], args, env },
    { timeout, ...input === undefined ? {} : { input } },
  );
  const why = describeProgramFailure(outcome, `timed out after ${timeout / 1000} s`);
  const wantsRetry = "status" in outcome && outcome.status === EX_TEMPFAIL;
  return why === null ? null : { why, kind: wantsRetry ? "unclear" : "final" };
}
