/** Submits one message by plain SMTP, without TLS or authentication. Source: RFC 5321. */
import { randomUUID } from "node:crypto";
import { ok, refuse, type Result } from "../../base/mod.ts";
import type { Millis } from "../../model/mod.ts";
import { writeAllBytes } from "../../host/file/durable_file.ts";
import { readSmtpReply } from "../../host/net/smtp_reply.ts";
import { wallNow } from "../../host/system/clock.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";

export interface Submission {
  readonly hostname: string;
  readonly port: number;
  /** The sender's domain. */
  readonly domain: string;
  readonly to: readonly string[];
  /** The text for `sendmail -t`, which has no sender and no date. */
  readonly message: string;
}

/** The server's final answer. It has accepted the message for all other recipients. */
export interface Rejections {
  readonly recipients: readonly string[];
  readonly reply: string;
}

/** A problem is temporary: the server was unreachable, or requested another attempt. */
export async function submitMail(
  submission: Submission,
  timeout: Millis,
): Promise<Result<Rejections, string>> {
  const ended = new AbortController();
  const result = await awaitWithTimeout(timeout, converse(submission, ended.signal));
  ended.abort();
  return result ?? refuse("no response");
}

async function converse(
  { hostname, port, domain, to, message }: Submission,
  signal: AbortSignal,
): Promise<Result<Rejections, string>> {
  try {
    const connection = await Deno.connect({ hostname, port, signal });
    if (signal.aborted) connection.close();
    else signal.addEventListener("abort", () => connection.close());
    const session = new Session(connection);
    const refusesAll = (): Result<Rejections, string> =>
      ok({ recipients: to, reply: session.rejection });
    if (!await session.send(null) || !await session.send(`EHLO ${domain}`)) return refusesAll();
    const body = /^250.8BITMIME/im.test(session.reply) ? " BODY=8BITMIME" : "";
    if (!await session.send(`MAIL FROM:<root@${domain}>${body}`)) return refusesAll();
    const rejected: string[] = [];
    for (const one of to) if (!await session.send(`RCPT TO:<${one}>`)) rejected.push(one);
    const isAccepted = rejected.length < to.length && await session.send("DATA") &&
      await session.send(dataOf(message, domain));
    // The outcome is known, so neither a failure nor a delay of the farewell may change it.
    await connection.write(new TextEncoder().encode("QUIT\r\n")).catch(() => {});
    return isAccepted ? ok({ recipients: rejected, reply: session.rejection }) : refusesAll();
  } catch (error) {
    return refuse((error as Error).message.replace(/ \(os error \d+\)/, ""));
  }
}

/** Adds the headers that sendmail would add, and escapes a line that could end the data. */
const dataOf = (message: string, domain: string): string =>
  [
    `From: root@${domain}`,
    `Date: ${new Date(wallNow()).toUTCString().replace("GMT", "+0000")}`,
    `Message-ID: <${randomUUID()}@${domain}>`,
    ...message.trimEnd().split(/\r\n|\r|\n/).map((line) => line.replace(/^\./, "..")),
    ".",
  ].join("\r\n");

class Session {
  reply = "";
  /** The last line of the last permanent rejection. */
  rejection = "";

  constructor(private readonly connection: Deno.TcpConn) {}

  /**
   * Returns false for a permanent rejection, and throws for a temporary one.
   * @param command null only reads the greeting.
   */
  async send(command: string | null): Promise<boolean> {
    const line = command === null ? "" : `${command}\r\n`;
    await writeAllBytes(this.connection, new TextEncoder().encode(line));
    const { text, last } = await readSmtpReply(this.connection);
    this.reply = text;
    if (/^[23]/.test(last)) return true;
    if (!last.startsWith("5")) throw new Error(last);
    this.rejection = last;
    return false;
  }
}
