/** Reads one reply of an SMTP server (RFC 5321, 4.2). */

const MAX_LENGTH = 16 * 1024;

export interface SmtpReply {
  readonly text: string;
  /** The last line, which begins with the reply's code. */
  readonly last: string;
}

/**
 * Waits for the last line, because postscreen blocks a client that talks before it. Throws if the
 * server does not speak SMTP.
 */
export async function readSmtpReply(
  connection: { read(buffer: Uint8Array<ArrayBuffer>): Promise<number | null> },
): Promise<SmtpReply> {
  const buffer = new Uint8Array(1024);
  for (let text = ""; text.length < MAX_LENGTH && /^(\d|$)/.test(text);) {
    const length = await connection.read(buffer);
    if (length === null) throw new Error("the server closed the connection");
    text += new TextDecoder().decode(buffer.subarray(0, length));
    const last = /^(\d{3}(?: .*)?)\r?\n/m.exec(text)?.[1];
    if (last !== undefined) return { text, last: last.slice(0, 200) };
  }
  throw new Error("the reply is not SMTP");
}
