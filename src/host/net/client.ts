/** Simple TCP and HTTP clients for commands. */
import { ok, refuse, type Result } from "../../base/mod.ts";
import type { Millis } from "../../model/mod.ts";

const MAX_RESPONSE_BYTES = 64 * 1024 * 1024;

/** Returns true if a TCP connection succeeds within `limit`. */
export async function acceptsTcpConnection(
  hostname: string,
  port: number,
  limit: Millis,
): Promise<boolean> {
  try {
    (await Deno.connect({ hostname, port, signal: AbortSignal.timeout(limit) })).close();
    return true;
  } catch {
    return false;
  }
}

/** Fetches a URL from another node as text, without a proxy. */
export async function fetchUrlAsText(url: string, limit: Millis): Promise<Result<string, string>> {
  const { createHttpClientIgnoringProxyEnv } = await import("./proxy.ts");
  const client = createHttpClientIgnoringProxyEnv({});
  try {
    const signal = AbortSignal.timeout(limit);
    const response = await fetch(url, { signal, redirect: "error", client });
    if (!response.ok) {
      await response.body?.cancel();
      return refuse(`the server returned HTTP status ${response.status}`);
    }
    let text = "";
    for await (const part of response.body?.pipeThrough(new TextDecoderStream()) ?? []) {
      text += part;
      if (text.length > MAX_RESPONSE_BYTES) return refuse("the response is larger than 64 MiB");
    }
    return ok(text);
  } catch (error) {
    const { message, cause } = error as Error;
    return refuse(cause instanceof Error ? cause.message : message);
  } finally {
    client.close();
  }
}
