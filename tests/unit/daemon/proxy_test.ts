/** Tests that only webhook requests follow `http_proxy` and the related environment variables. */
import { assertEquals, assertMatch } from "@std/assert";
import { WebhookSender } from "../../../src/daemon/alert/webhook.ts";
import { EtcdGateway } from "../../../src/daemon/arbiter/etcd_gateway.ts";
import { fetchUrlAsText } from "../../../src/host/net/client.ts";
import { selectProxyForUrl } from "../../../src/host/net/proxy.ts";
import type { AlertConfig } from "../../../src/model/mod.ts";
import { testInOwnProcess } from "../../support/own_process.ts";
import { ETCD_ARBITER } from "../../support/cluster_config.ts";

testInOwnProcess(
  import.meta,
  "requests to the arbiter and to other nodes bypass an HTTP proxy, and webhook requests use it",
  async () => {
    const serve = (handler: (request: Request) => Response) =>
      Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, handler);
    const proxied: (string | null)[] = [];
    await using proxy = serve(({ headers }) => {
      proxied.push(headers.get("proxy-authorization"));
      // Close the connection after each response. The test later stops the proxy and expects
      // "connection refused", but a pooled connection would fail with a different error.
      return new Response("", { status: 403, headers: { connection: "close" } });
    });
    await using server = serve(() => new Response("{}"));
    const [url, proxyHost] = [
      `http://127.0.0.1:${server.addr.port}`,
      `127.0.0.1:${proxy.addr.port}`,
    ];
    for (const name of ["NO_PROXY", "no_proxy", "HTTP_PROXY"]) Deno.env.delete(name);
    Deno.env.set("http_proxy", `http://ops:p%40ss@${proxyHost}`);

    const gateway = new EtcdGateway({ ...ETCD_ARBITER, endpoints: [url], timeout: 30_000 }, []);
    assertEquals(await gateway.within((call) => call("kv/range", {})), { ok: true, value: {} });
    await gateway.close();
    assertEquals(await fetchUrlAsText(url, 30_000), { ok: true, value: "{}" });
    assertEquals(proxied, []);

    const webhooks = new WebhookSender();
    const alert = { webhook: url, headers: {}, timeout: 30_000 } as AlertConfig;
    const post = async () => (await webhooks.post(alert, "{}"))?.why ?? null;
    const route = `(through the proxy http://${proxyHost} from http_proxy)`;
    assertEquals(await post(), `the server returned HTTP status 403 ${route}`);
    assertEquals(proxied, [`Basic ${btoa("ops:p@ss")}`]);
    await proxy.shutdown();
    assertMatch(await post() ?? "", /refused.*\(through the proxy http:\/\/127/i);
    Deno.env.set("no_proxy", "127.0.0.0/8");
    assertEquals(await post(), null);
    await webhooks.close();
  },
);

Deno.test("a webhook's proxy is chosen by the URL's scheme and by no_proxy", () => {
  const env = new Map([
    ["https_proxy", "secure:3128"],
    ["ALL_PROXY", "socks5://any:1080"],
    ["no_proxy", "example.org, .lan,10.0.0.0/8,fd00::1"],
  ]);
  const cases = {
    "https://chat.example.com": "http://secure:3128",
    "http://chat.example.com": "socks5://any:1080",
    "https://notexample.org": "http://secure:3128",
    "https://example.org": undefined,
    "https://chat.example.org:8443": undefined,
    "https://chat.lan": undefined,
    "https://10.1.2.3": undefined,
    "https://[fd00::1]": undefined,
  };
  for (const [url, proxy] of Object.entries(cases)) {
    assertEquals(selectProxyForUrl(new URL(url), env)?.label.split(" ")[1], proxy, url);
  }
});

Deno.test("a configured header of a webhook replaces hb's own, whatever its case", async () => {
  const seen: (string | null)[] = [];
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    ({ headers }) => {
      seen.push(headers.get("content-type"), headers.get("user-agent"));
      return new Response();
    },
  );
  const webhooks = new WebhookSender();
  const webhook = `http://127.0.0.1:${server.addr.port}`;
  for (const headers of [{}, { "Content-Type": "text/plain", "User-Agent": "ops" }]) {
    (await webhooks.post({ webhook, headers, timeout: 30_000 } as AlertConfig, "{}"))?.why ?? null;
  }
  await webhooks.close();
  assertEquals(seen, ["application/json", "hb", "text/plain", "ops"]);
});
