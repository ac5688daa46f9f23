/** The SMTP health check: reads the server's greeting and ends the session (RFC 5321, 3.1). */
import { Buffer } from "node:buffer";
import type { HealthCheckResult } from "../../../model/mod.ts";
import { readSmtpReply } from "../../../host/net/smtp_reply.ts";
import type { CheckConnection } from "./http_exchange.ts";

/** Throws if the server does not speak SMTP. */
export async function readSmtpGreeting(connection: CheckConnection): Promise<HealthCheckResult> {
  const code = (await readSmtpReply(connection)).last.slice(0, 3);
  const detail = `SMTP greeting ${code}`;
  // Without QUIT, a server logs a lost connection, and may count it against the client.
  await connection.write(Buffer.from("QUIT\r\n")).then(() => readSmtpReply(connection)).catch(
    () => {},
  );
  if (code === "220") return { verdict: "passed", cause: null, detail };
  return { verdict: "failed", cause: "status", detail, ...code === "421" && { isTemporary: true } };
}
