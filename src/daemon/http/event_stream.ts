/** Sends a streaming response of server-sent events. */
import { serializeResponseHead } from "./response.ts";
import type { DuplexByteStream } from "./request.ts";

/**
 * Returns true if the response is a stream of server-sent events. Such a response has no
 * Content-Length, and its connection is not reused.
 */
export const isServerSentEventsResponse = ({ body, headers }: Response): boolean =>
  body !== null && headers.get("content-type") === "text/event-stream";

/**
 * Sends server-sent events to the client until the stream or the connection ends.
 * @param send writes to the connection. It throws if the client stops reading.
 */
export async function sendServerSentEventsResponse(
  line: DuplexByteStream,
  response: Response,
  send: (bytes: Uint8Array) => Promise<void>,
): Promise<void> {
  const pieces = response.body!.getReader();
  const cancel = () => pieces.cancel().catch(() => {});
  // The client sends nothing more, so a completed read means that it closed the connection.
  line.read(new Uint8Array(1)).then(cancel, cancel);
  try {
    await send(serializeResponseHead(response, []));
    for (;;) {
      const { done, value } = await pieces.read();
      if (done) return;
      await send(value);
    }
  } finally {
    await cancel();
  }
}
