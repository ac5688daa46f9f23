/** Sends an answer without an end, piece by piece: a stream of events. */
import { answerHead } from "./answer.ts";
import type { Line } from "./request.ts";

/** Such an answer has no length, and its connection brings no other request. */
export const isEndless = ({ body, headers }: Response): boolean =>
  body !== null && headers.get("content-type") === "text/event-stream";

/**
 * Resolves when the answer or the connection has ended.
 * @param send writes to the connection, or throws where the client does not read.
 */
export async function sendEndless(
  line: Line,
  response: Response,
  send: (bytes: Uint8Array) => Promise<void>,
): Promise<void> {
  const pieces = response.body!.getReader();
  const cancel = () => pieces.cancel().catch(() => {});
  // The client has nothing more to say. So what can be read is the end of the connection.
  line.read(new Uint8Array(1)).then(cancel, cancel);
  try {
    await send(answerHead(response, []));
    for (;;) {
      const { done, value } = await pieces.read();
      if (done) return;
      await send(value);
    }
  } finally {
    await cancel();
  }
}
