/** Posts alerts to the webhooks of `[[alert]]`. */
import { getOrInsertComputed } from "../../base/mod.ts";
import { type AlertConfig, redactSecretsInText } from "../../model/mod.ts";
import { readText } from "../../host/file/text_file.ts";
import { CA_BUNDLES } from "../../host/net/ca_bundles.ts";
import {
  createHttpClientIgnoringProxyEnv,
  type SelectedProxy,
  selectProxyForUrl,
} from "../../host/net/proxy.ts";
import { clearTimeout, setTimeout } from "../../host/system/timers.ts";
import type { Refusal } from "./refusal.ts";
import { readRefusalText } from "./refusal_text.ts";

export interface WebhookOptions {
  readonly authorities?: readonly string[];
}

export class WebhookSender {
  readonly #end = new AbortController();
  /**
   * One HTTP client for each proxy, keyed by the proxy's label. The key is undefined for direct
   * connections.
   */
  readonly #clients = new Map<string | undefined, Promise<Deno.HttpClient>>();

  constructor(private readonly options: WebhookOptions = {}) {}

  async close(): Promise<void> {
    this.#end.abort();
    await this.#closeClients();
  }

  /** Requests in flight continue. */
  async #closeClients(): Promise<void> {
    const clients = [...this.#clients.values()];
    this.#clients.clear();
    for (const client of clients) (await client.catch(() => null))?.close();
  }

  /** Returns null on success. */
  async post(alert: AlertConfig, body: string): Promise<Refusal | null> {
    const { webhook, headers, timeout } = alert;
    // Do not use AbortSignal.any: in Deno 2.4, `#end` would keep an entry for every request.
    const request = new AbortController();
    const { signal } = request;
    const abort = (): void => request.abort();
    const timer = setTimeout(abort, timeout);
    this.#end.signal.addEventListener("abort", abort);
    if (this.#end.signal.aborted) abort();
    let route = "";
    try {
      const url = new URL(webhook ?? "");
      const proxy = selectProxyForUrl(url);
      if (proxy !== null) route = ` (through the ${proxy.label})`;
      const open = () => openClient(this.options.authorities ?? CA_BUNDLES, proxy);
      const answer = await fetch(url, {
        method: "POST",
        body,
        headers: {
          "content-type": "application/json",
          "user-agent": "hb",
          ...Object.fromEntries(new Headers(headers)),
        },
        redirect: "manual",
        signal,
        client: await getOrInsertComputed(this.#clients, proxy?.label, open),
      });
      if (answer.ok) {
        await answer.body?.cancel();
        return null;
      }
      const { status } = answer;
      // A proxy's error page may quote its password. With TLS, only the webhook can respond.
      const mayBeProxy = proxy !== null && url.protocol === "http:";
      if (mayBeProxy) await answer.body?.cancel();
      const text = mayBeProxy ? "" : await readRefusalText(answer, alert);
      return {
        why: `the server returned HTTP status ${status}${route}${text && `: ${text}`}`,
        kind: refusalKindOf(status),
      };
    } catch (error) {
      const why = signal.aborted
        ? `no response within ${timeout / 1000} s`
        : reasonOf(error as Error);
      // The CA bundle may have been damaged or incomplete, so the next attempt reads it again.
      if (why.includes("UnknownIssuer")) await this.#closeClients();
      return { why: redactSecretsInText(why, secretsOf(alert)) + route, kind: "outage" };
    } finally {
      clearTimeout(timer);
      this.#end.signal.removeEventListener("abort", abort);
    }
  }
}

/** Request Timeout, Too Many Requests and server errors are worth a retry. */
function refusalKindOf(status: number): Refusal["kind"] {
  if (status === 500) return "unclear";
  return status === 408 || status === 429 || status > 500 ? "outage" : "final";
}

async function openClient(
  authorities: readonly string[],
  proxy: SelectedProxy | null,
): Promise<Deno.HttpClient> {
  const options = proxy === null ? {} : { proxy: proxy.options };
  const texts = await Promise.all(authorities.map((path) => readText(path)));
  const caCerts = texts.flatMap((text) => text.ok ? [text.value] : []);
  try {
    return createHttpClientIgnoringProxyEnv({ ...options, caCerts });
  } catch {
    // A single invalid CA certificate makes Deno reject the whole list. Use only Deno's built-in
    // certificate authorities in that case.
    return createHttpClientIgnoringProxyEnv(options);
  }
}

/** Returns the innermost cause, because the outer errors repeat the URL. */
const reasonOf = (error: Error): string =>
  error.cause instanceof Error ? reasonOf(error.cause) : error.message;

const secretsOf = ({ webhook, headers }: AlertConfig): readonly string[] => [
  ...webhook === null ? [] : [webhook],
  ...Object.values(headers),
];
