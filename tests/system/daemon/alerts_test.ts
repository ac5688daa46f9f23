/** Delivers [[alert]] events to an HTTPS webhook. */
import { assertEquals, assertMatch } from "@std/assert";
import { AlertDispatcher } from "../../../src/daemon/alert/alerts.ts";
import { WebhookSender } from "../../../src/daemon/alert/webhook.ts";
import { NEEDS_OPENSSL, withCertificate } from "./certificate.ts";
import { eventually } from "../../support/eventually.ts";
import { alert, lost, onListen } from "../../unit/daemon/alerts_rig.ts";

Deno.test(
  "hb sends alerts to a webhook in order with the configured headers, and retries after HTTP status 503",
  NEEDS_OPENSSL,
  async () => {
    await withCertificate(async ({ cert, key, certificate }) => {
      const got: string[] = [];
      let refusals = 2;
      const server = Deno.serve(
        { hostname: "127.0.0.1", port: 0, cert, key, onListen },
        async (request) => {
          if (refusals-- > 0) return new Response("", { status: 503 });
          const { text, node, kind } = await request.json();
          got.push([request.headers.get("x-token"), text, node, kind].join("|"));
          return new Response("ok");
        },
      );
      const problems: string[] = [];
      const alerts = new AlertDispatcher((text) => problems.push(text), {
        pauses: [1, 1, 1],
        authorities: [certificate],
      });
      const webhook = `https://127.0.0.1:${server.addr.port}/hooks/secret`;
      const chat = alert(null, { name: "chat", webhook, headers: { "X-Token": "secret" } });
      await Promise.all(["n1", "n2"].map((node) => alerts.send(lost(node), [chat])));
      assertEquals(problems, []);
      assertEquals(got, ["secret|node n1 is dead|n1|node", "secret|node n2 is dead|n2|node"]);
      await server.shutdown();
      for (const node of ["n3", "n4"]) void alerts.send(lost(node), [chat]);
      await eventually(() => problems.length > 0);
      await alerts.close();
      assertMatch(problems.join("\n"), /^Cannot deliver alert chat: [^\n]*refused[^\n]*$/i);
      assertEquals(problems.join().includes("secret"), false);
    });
  },
);

Deno.test(
  "a webhook works as soon as a truncated CA bundle is repaired",
  NEEDS_OPENSSL,
  async () => {
    await withCertificate(async ({ cert, key, certificate }) => {
      await using server = Deno.serve(
        { hostname: "127.0.0.1", port: 0, cert, key, onListen },
        () => new Response("ok"),
      );
      const chat = alert(null, { webhook: `https://127.0.0.1:${server.addr.port}/` });
      const sender = new WebhookSender({ authorities: [certificate] });
      await Deno.writeTextFile(certificate, cert.slice(0, 200));
      const refusal = await sender.post(chat, "{}");
      await Deno.writeTextFile(certificate, cert);
      const afterRepair = await sender.post(chat, "{}");
      await sender.close();
      assertMatch(refusal?.why ?? "", /UnknownIssuer/);
      assertEquals(afterRepair, null);
    });
  },
);
