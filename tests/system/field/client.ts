/**
 * The client of the field test, and the site that nginx serves to it. The client uses plain
 * sockets, so that no proxy setting applies and it controls how fast a download proceeds.
 */
import { createHash } from "node:crypto";
import { sleepMillis } from "../../../src/cli/demo/lab/until.ts";

const SITE_NAME = "hb-field-test.invalid";
/** The nginx packages of RHEL, Debian and SUSE all include this directory. */
export const SITE_CONFIG = "/etc/nginx/conf.d/hb-field-test.conf";
/** Their web roots differ, but each SELinux policy lets nginx read below /var/www. */
export const SITE_ROOT = "/var/www/hb-field-test";
/** More than the socket buffers hold, so the server is still sending during the move. */
export const DOWNLOAD_BYTES = 32 * 1024 * 1024;

export const SITE = `server {
  listen 80;
  server_name ${SITE_NAME};
  root ${SITE_ROOT};
  send_timeout 1h;
  location = / { return 200 $hostname; }
}
`;

export const requestFor = (path: string): string =>
  `GET ${path} HTTP/1.0\r\nHost: ${SITE_NAME}\r\n\r\n`;

/** Yields the body of a response with status 200, until the connection ends or `limit` ms pass. */
async function* get(address: string, path: string, limit: number): AsyncGenerator<Uint8Array> {
  const signal = AbortSignal.timeout(limit);
  const connection = await Deno.connect({ hostname: address, port: 80, signal });
  const close = () => connection.close();
  signal.addEventListener("abort", close);
  try {
    await connection.write(new TextEncoder().encode(requestFor(path)));
    const buffer = new Uint8Array(16 * 1024);
    let head = "";
    for (let size; (size = await connection.read(buffer)) !== null;) {
      let start = 0;
      while (start < size && !head.endsWith("\r\n\r\n")) {
        head += String.fromCharCode(buffer[start++]!);
      }
      if (start === size) continue;
      if (!/^HTTP\/1\.\d 200 /.test(head)) throw new Error(head.split("\r\n")[0]);
      yield buffer.slice(start, size);
    }
  } finally {
    signal.removeEventListener("abort", close);
    if (!signal.aborted) close();
  }
}

/** Returns the name of the host that answers, in lower case as nginx has it, or else the error. */
export async function whoAnswers(address: string, slow: number): Promise<string> {
  let name = "";
  try {
    for await (const part of get(address, "/", 1000 * slow)) name += new TextDecoder().decode(part);
    return name;
  } catch (error) {
    return `no answer (${(error as Error).message})`;
  }
}

export interface Received {
  readonly bytes: number;
  readonly sha256: string;
  /** True if the connection neither ended nor failed in time. */
  readonly hung: boolean;
}

/** Downloads the large file: slowly while `meanwhile` runs, and then at full speed. */
export async function downloadDuring(
  address: string,
  slow: number,
  meanwhile: () => Promise<void>,
): Promise<Received> {
  const limit = 180_000 * slow;
  const deadline = performance.now() + limit;
  const parts = get(address, "/download", limit);
  const hash = createHash("sha256");
  let bytes = 0;
  const readPart = async (): Promise<boolean> => {
    const { done, value } = await parts.next();
    if (done) return false;
    hash.update(value);
    bytes += value.length;
    return true;
  };
  if (!await readPart()) throw new Error("the download is empty");
  let isThrottled = true;
  const readRest = async () => {
    // The caller judges a broken connection by the number of bytes.
    while (await readPart().catch(() => false)) if (isThrottled) await sleepMillis(200 * slow);
  };
  await Promise.all([readRest(), meanwhile().finally(() => isThrottled = false)]);
  return { bytes, sha256: hash.digest("hex"), hung: performance.now() >= deadline };
}
