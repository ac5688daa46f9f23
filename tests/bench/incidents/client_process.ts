/**
 * The process behind `Client`. It polls a page, and holds a download and an idle keep-alive
 * connection. When its input ends, it reports how many of the two were cut.
 */
import { printJsonLineForParent } from "../../../src/cli/demo/lab/child_process.ts";
import { sleepMillis } from "../../../src/cli/demo/lab/until.ts";

const INTERVAL = 30;
const REQUEST_TIMEOUT = 250;
/** Allows for TCP's retransmission backoff after an outage. */
const RESUME_TIMEOUT = 15_000;

const [hostname = "", page = ""] = Deno.args;
const buffer = new Uint8Array(65_536);

const send = (connection: Deno.Conn, text: string): Promise<number> =>
  connection.write(new TextEncoder().encode(text));

/** Returns the start of the body. Throws unless the status is 200. */
async function get(connection: Deno.Conn, path: string): Promise<string> {
  await send(connection, `GET ${path} HTTP/1.1\r\nHost: ${hostname}\r\n\r\n`);
  const chunk = new Uint8Array(1024);
  let text = "";
  while (true) {
    const length = await connection.read(chunk);
    text += new TextDecoder().decode(chunk.subarray(0, length ?? 0));
    if (length === null || !text.startsWith("HTTP/1.1 200")) throw new Error(`${path}: ${text}`);
    const body = text.split("\r\n\r\n")[1];
    if (body) return body.trim();
  }
}

async function poll(request: number): Promise<void> {
  const signal = AbortSignal.timeout(REQUEST_TIMEOUT);
  const timeout = new Promise<null>((resolve) => signal.onabort = () => resolve(null));
  using connection = await Deno.connect({ hostname, port: 80, signal });
  const from = await Promise.race([get(connection, page), timeout]);
  if (from !== null) printJsonLineForParent({ from, request });
}

async function hold(path: string): Promise<Deno.Conn> {
  const connection = await Deno.connect({ hostname, port: 80 });
  await get(connection, path);
  return connection;
}

const succeeds = (work: Promise<unknown>): Promise<boolean> =>
  Promise.race([work.then(() => true, () => false), sleepMillis(RESUME_TIMEOUT).then(() => false)]);

const [download, idle] = await Promise.all([hold("/download"), hold("/node")]);
let isEnding = false;
const downloadContinues = (async (): Promise<boolean> => {
  while (await download.read(buffer) !== null) if (isEnding) return true;
  return false;
})().catch(() => false);

let requests = 0;
// A failed request shows as a gap between responses.
const polling = setInterval(() => poll(requests++).catch(() => {}), INTERVAL);
await new Response(Deno.stdin.readable).text();
clearInterval(polling);
isEnding = true;

const kept = await Promise.all([
  // nginx ignores the empty line, but a host that does not know the connection resets it.
  succeeds(
    send(download, "\r\n").then(async () => {
      if (!await downloadContinues) throw new Error("The download ended");
    }),
  ),
  succeeds(get(idle, "/node")),
]);
printJsonLineForParent({ cuts: kept.filter((isKept) => !isKept).length });
Deno.exit(0);
