/** The SMTP health check: reads the server's greeting and ends the session (RFC 5321, 3.1). */
import { Buffer } from "node:buffer";
import type { HealthCheckResult } from "../../../model/mod.ts";
import type { CheckConnection } from "./http_exchange.ts";

const MAX_BYTES = 4096;

/** Throws if the server does not speak SMTP. */
export async function readSmtpGreeting(connection: CheckConnection): Promise<HealthCheckResult> {
  const code = await readReply(connection);
  const detail = `SMTP greeting ${code}`;
  // Without QUIT, a server logs a lost connection, and may count it against the client.
  await connection.write(Buffer.from("QUIT\r\n")).then(() => readReply(connection)).catch(() => {});
  if (code === "220") return { verdict: "passed", cause: null, detail };
  return { verdict: "failed", cause: "status", detail, ...code === "421" && { isTemporary: true } };
}

/** Waits for the reply's last line, because postscreen blocks a client that talks before it. */
async function readReply(connection: CheckConnection): Promise<string> {
  const buffer = new Uint8Array(512);
  for (let text = ""; text.length < MAX_BYTES;) {
    const count = await connection.read(buffer);
    if (count === null) throw new Error("the server closed the connection without a greeting");
    text += Buffer.from(buffer.subarray(0, count)).toString("latin1");
    if (!/^\d{1,3}/.test(text)) break;
    const code = /^(\d{3})( .*)?\r?\n/m.exec(text)?.[1];
    if (code !== undefined) return code;
  }
  throw new Error("the response is not an SMTP greeting");
}
