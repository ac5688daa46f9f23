/**
 * Tells those that `[[alert]]` names: runs programs, posts to webhooks, sends mail. Each gets its events one
 * after the other; one that hangs or fails holds up no other, and never the engine.
 */
import { type AlertConfig, type Instant, SENDMAIL } from "../../model/mod.ts";
import { type Alert, mailOf, webhookBody } from "../../views/status/mod.ts";
import { COMMAND_PATH } from "../../host/facts/host.ts";
import { bootNow, wallNow } from "../../host/system/clock.ts";
import { runProgram } from "../../host/process/program.ts";
import { type WebhookOptions, Webhooks } from "./webhook.ts";

/** The limit applies to each kind, so that a mass failover cannot displace a fencing alert. */
const MAX_WAITING = 100;

/** That of Pacemaker whose interface this is. */
const VERSION = "2.1.5";

interface Queue {
  readonly waiting: Alert["kind"][];
  last: Promise<void>;
  /** What was complained of since it was last told something. */
  readonly said: Set<string>;
}

/** An alert, when it was told, and to whom of the recipients; empty: the target has none. */
interface News extends Alert {
  readonly at: Instant;
  readonly recipient: string;
}

export interface AlertsOptions extends WebhookOptions {
  readonly sendmail?: string;
}

export class Alerts {
  readonly #queues = new Map<string, Queue>();
  readonly #webhooks: Webhooks;
  #sequence = 0;

  /** @param complain is told what could not be told, a sentence for each reason until it works again. */
  constructor(
    private readonly complain: (text: string) => void,
    private readonly options: AlertsOptions = {},
  ) {
    this.#webhooks = new Webhooks(options);
  }

  tell(told: Alert, alerts: readonly AlertConfig[]): void {
    this.#sequence += 1;
    const now = wallNow();
    const seconds = Math.floor(now / 1000);
    const facts = {
      ...told.facts,
      version: VERSION,
      node_sequence: String(this.#sequence),
      timestamp: new Date(now).toISOString(),
      timestamp_epoch: String(seconds),
      timestamp_usec: String((now - seconds * 1000) * 1000),
    };
    this.#forget(alerts);
    for (const alert of alerts.filter(({ on }) => on.includes(told.kind))) {
      const recipients = alert.recipients.length === 0 ? [""] : alert.recipients;
      for (const recipient of recipients) {
        this.#line(alert, { ...told, facts, recipient, at: bootNow() });
      }
    }
  }

  /** Ends what waits for an answer. Programs that run go on. */
  async close(): Promise<void> {
    await this.#webhooks.close();
  }

  /** Queues of targets that the configuration does not have any more. */
  #forget(alerts: readonly AlertConfig[]): void {
    const known = new Set(alerts.map(targetOf));
    for (const [key, { waiting }] of this.#queues) {
      if (waiting.length === 0 && !known.has(key.split("\n")[0] ?? "")) this.#queues.delete(key);
    }
  }

  /** To the end of the target's queue. */
  #line(alert: AlertConfig, news: News): void {
    const key = `${targetOf(alert)}\n${news.recipient}`;
    const queue: Queue = this.#queues.get(key) ??
      { waiting: [], last: Promise.resolve(), said: new Set<string>() };
    this.#queues.set(key, queue);
    const complain = (why: string) => {
      if (queue.said.has(why)) return;
      queue.said.add(why);
      this.complain(`Cannot deliver alert ${alert.name}: ${why}`);
    };
    if (queue.waiting.filter((kind) => kind === news.kind).length >= MAX_WAITING) {
      return complain(`its queue is full (${MAX_WAITING} ${news.kind} events)`);
    }
    queue.waiting.push(news.kind);
    queue.last = queue.last.then(async () => {
      const why = await this.#deliver(alert, news);
      if (why === null) queue.said.clear();
      else complain(why);
      queue.waiting.shift();
    });
  }

  /** Null: it was told; else why not. */
  #deliver(alert: AlertConfig, news: News): Promise<string | null> {
    const { command, webhook, mail, timeout } = alert;
    if (webhook !== null) return this.#webhooks.post(alert, webhookBody(news), news.at);
    if (mail !== null) {
      const { sendmail = SENDMAIL } = this.options;
      return run([sendmail, "-t", "-i"], {}, timeout, mailOf(news, mail));
    }
    const facts = { kind: news.kind, ...news.facts, recipient: news.recipient };
    const variables = Object.entries(facts).map(([fact, value]) => [`CRM_alert_${fact}`, value]);
    return run([command ?? ""], Object.fromEntries(variables), timeout);
  }
}

/** Another address is another target, of which nothing was complained yet. JSON has no line end. */
const targetOf = ({ name, command, webhook, headers, mail }: AlertConfig): string =>
  JSON.stringify([name, command, webhook, headers, mail]);

/** Null: it has succeeded; else why not. */
async function run(
  [program, ...args]: readonly [string, ...string[]],
  variables: Readonly<Record<string, string>>,
  timeout: number,
  input?: string,
): Promise<string | null> {
  const env = { PATH: COMMAND_PATH.join(":"), LANG: "C.UTF-8", ...variables };
  const outcome = await runProgram({ programs: [program], args, env }, {
    timeout,
    ...input === undefined ? {} : { input },
  });
  switch (outcome.kind) {
    case "notSpawned":
      return outcome.why;
    case "timedOut":
      return `timed out after ${timeout / 1000} s`;
    case "exited": {
      if (outcome.status === 0) return null;
      const said = outcome.output.trim();
      return `exit status ${outcome.status}${said === "" ? "" : `; ${said}`}`;
    }
  }
}
