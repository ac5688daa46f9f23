/**
 * The helper process of `transfers.ts`. It runs on the lab's client, as both the backend of the web
 * site and its users. It starts the users when it reads a line with the site's certificate.
 */
import { createHash } from "node:crypto";
import { printJsonLineForParent } from "../../../src/cli/demo/lab/child_process.ts";
import { labNow, sleepMillis } from "../../../src/cli/demo/lab/until.ts";

/** A transfer has this many chunks, and lasts about four seconds. */
const CHUNKS = 80;
const PAUSE = 50;
const CHUNK_BYTES = { download: 16 * 1024, upload: 256 * 1024 };
const TIMEOUT = 20_000;

const chunk = (index: number, bytes: number) => new Uint8Array(bytes).fill(index);

function slowBody(bytes: number): ReadableStream<Uint8Array> {
  return ReadableStream.from(async function* () {
    for (let index = 0; index < CHUNKS; index++) {
      yield chunk(index, bytes);
      await sleepMillis(PAUSE);
    }
  }());
}

async function digestOf(body: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<string> {
  const hash = createHash("md5");
  for await (const part of body) hash.update(part);
  return hash.digest("hex");
}

const expected = (bytes: number) =>
  digestOf(Array.from({ length: CHUNKS }, (_, index) => chunk(index, bytes)));
const DIGESTS = {
  download: await expected(CHUNK_BYTES.download),
  upload: await expected(CHUNK_BYTES.upload),
};

async function backend(request: Request): Promise<Response> {
  if (request.method === "PUT") return new Response(await digestOf(request.body ?? []));
  if (request.headers.get("upgrade") !== "websocket") {
    return new Response(slowBody(CHUNK_BYTES.download));
  }
  const node = request.headers.get("x-node") ?? "";
  const { socket, response } = Deno.upgradeWebSocket(request);
  socket.onmessage = () => socket.send(node);
  return response;
}

function nodeIfIntact(response: Response, digest: string, wanted: string): string {
  if (!response.ok || digest !== wanted) throw new Error(`status ${response.status}, wrong data`);
  return response.headers.get("x-node") ?? "";
}

const connections = new Map<string, Deno.Conn>();

/** Sends a POST on the site's keep-alive connection. Unlike `fetch`, it never repeats a request. */
async function postOnce(site: string, signal: AbortSignal): Promise<string> {
  const connection = connections.get(site) ??
    await Deno.connect({ hostname: site.replaceAll(/[[\]]/g, ""), port: 8080, signal });
  const close = () => connections.delete(site) && connection.close();
  connections.set(site, connection);
  signal.onabort = close;
  try {
    const request = "POST / HTTP/1.1\r\nHost: site\r\nContent-Length: 1\r\n\r\nx";
    await connection.write(new TextEncoder().encode(request));
    const buffer = new Uint8Array(4096);
    const reply = new TextDecoder().decode(buffer.subarray(0, await connection.read(buffer) ?? 0));
    if (reply === "") throw new Error("closed without a reply");
    if (!reply.startsWith("HTTP/1.1 200")) throw new Error(`status ${reply.split(" ")[1]}`);
    if (/^connection: close/im.test(reply)) close();
    return /^x-node: (\S+)/im.exec(reply)?.[1] ?? "";
  } catch (error) {
    close();
    throw error;
  } finally {
    signal.onabort = null;
  }
}

/** Each kind of user makes one transfer, and returns the node that served it. */
const USERS: Record<string, (site: string, signal: AbortSignal) => Promise<string>> = {
  async request(site, signal) {
    const response = await fetch(`http://${site}/`, { signal });
    const node = (await response.text()).trim();
    return nodeIfIntact(response, node, response.headers.get("x-node") ?? "");
  },
  async download(site, signal) {
    const response = await fetch(`http://${site}/app`, { signal });
    return nodeIfIntact(response, await digestOf(response.body ?? []), DIGESTS.download);
  },
  async upload(site, signal) {
    const body = slowBody(CHUNK_BYTES.upload);
    const response = await fetch(`http://${site}/app`, { method: "PUT", body, signal });
    return nodeIfIntact(response, await response.text(), DIGESTS.upload);
  },
  keepalive: postOnce,
  async http2(site, signal) {
    const options = { method: "POST", body: "x", client: http2, signal };
    const response = await fetch(`https://${site}:8443/`, options);
    return nodeIfIntact(response, await response.text(), "");
  },
  websocket: (site, signal) =>
    new Promise((resolve, reject) => {
      const socket = new WebSocket(`ws://${site}/app`);
      let left = CHUNKS;
      socket.onopen = () => socket.send("?");
      const fail = ({ type }: Event) =>
        reject(new Error(`${type} of the WebSocket after ${CHUNKS - left} replies`));
      [socket.onclose, signal.onabort] = [fail, fail];
      socket.onmessage = ({ data }) => {
        if (--left > 0) return setTimeout(() => socket.readyState === 1 && socket.send("?"), PAUSE);
        resolve(data);
        socket.close();
      };
    }),
};

async function use(kind: string, site: string): Promise<never> {
  while (true) {
    const began = labNow();
    const result = await USERS[kind]!(site, AbortSignal.timeout(TIMEOUT))
      .then((node) => ({ node }), (error) => ({ problem: String(error) }));
    printJsonLineForParent({ kind, site, began, ...result });
    if ("problem" in result || kind === "request") await sleepMillis(20);
  }
}

const [hostname = "", ...sites] = Deno.args;
Deno.serve({ hostname, port: 8080, onListen() {}, onError: () => new Response(null) }, backend);
const line = new Uint8Array(4096);
const authority = new TextDecoder().decode(line.subarray(0, await Deno.stdin.read(line) ?? 0));
const http2 = Deno.createHttpClient({ caCerts: [JSON.parse(authority)], http1: false });
// Staggered, so that a transfer is always in progress.
for (const site of sites) {
  for (const kind of Object.keys(USERS)) {
    void use(kind, site);
    await sleepMillis(CHUNKS * PAUSE / sites.length / Object.keys(USERS).length);
  }
}
