/**
 * Tests the status port with TLS and a token: access control, reloads, and descriptor use during
 * handshakes.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { StatusHttpServer } from "../../../src/daemon/http/status_endpoint.ts";
import type { HttpStatusEndpointConfig } from "../../../src/model/mod.ts";
import { createStatusHttpApp } from "../../../src/views/status/mod.ts";
import { statusDocumentOf } from "../../unit/views/status/documents.ts";
import { NEEDS_OPENSSL, type TestCertificate, withCertificate } from "./certificate.ts";
import { freePort } from "../../unit/daemon/free_port.ts";
import { testInOwnProcess } from "../../support/own_process.ts";
import { eventually } from "../../support/eventually.ts";

const TOKEN = "0123456789abcdef";

interface Port {
  readonly made: TestCertificate;
  readonly problems: readonly string[];
  readonly tokenFile: string;
  readonly url: string;
  readonly port: number;
  readonly reload: () => Promise<void>;
  readonly endpoint: StatusHttpServer;
}

const withPort = (act: (port: Port) => Promise<void>) =>
  withCertificate(async (made) => {
    const problems: string[] = [];
    const tokenFile = `${made.certificate}.token`;
    await Deno.writeTextFile(tokenFile, `${TOKEN}\n`, { mode: 0o600 });
    const port = freePort();
    const config: HttpStatusEndpointConfig = {
      listen: { hostname: "127.0.0.1", port },
      tls: { certificate: made.certificate, key: made.keyFile },
      tokenFile,
    };
    const app = createStatusHttpApp(() => statusDocumentOf());
    const endpoint = new StatusHttpServer(app.fetch, (problem) => problems.push(problem));
    const reload = () => endpoint.configure(config, ["n1"]);
    try {
      await reload();
      const url = `https://127.0.0.1:${port}`;
      await act({ made, problems, tokenFile, url, port, reload, endpoint });
    } finally {
      await endpoint.close();
    }
  });

/** Sends a request that trusts the current certificate file. Returns the status and the body. */
async function ask(
  { made, url }: Port,
  path: string,
  authorization?: string,
): Promise<readonly [number, string]> {
  using client = Deno.createHttpClient({ caCerts: [Deno.readTextFileSync(made.certificate)] });
  const headers: HeadersInit = authorization === undefined ? {} : { authorization };
  const answer = await fetch(url + path, { headers, client });
  return [answer.status, await answer.text()];
}

Deno.test(
  "if a token is configured, the status page, API and metrics require it, but the health check endpoints do not",
  NEEDS_OPENSSL,
  () =>
    withPort(async (port) => {
      assertMatch((await ask(port, "/", `Bearer ${TOKEN}`))[1], /Cluster Summary/);
      assertMatch((await ask(port, "/", `Basic ${btoa(`any:${TOKEN}`)}`))[1], /Cluster Summary/);
      for (const wrong of [undefined, "Bearer", `Bearer ${TOKEN}0`, "Basic !", `Digest ${TOKEN}`]) {
        for (const path of ["/", "/metrics", "/api/v1/status", "/active/web/x", "/nowhere"]) {
          const [status, text] = await ask(port, path, wrong);
          assertEquals([path, wrong, status], [path, wrong, 401]);
          assertMatch(text, /^Token required/);
        }
      }
      assertEquals(await ask(port, "/active/web"), [200, "ok\n"]);
      assertEquals(await ask(port, "/standby?verbose"), [503, "no\n"]);
      assertEquals(await ask(port, "/active/other"), [404, "no\n"]);
      assertEquals(port.problems, []);
    }),
);

Deno.test(
  "a reload loads a renewed certificate and token, and keeps the old ones if the new are invalid",
  NEEDS_OPENSSL,
  () =>
    withPort(async (port) => {
      const { made, reload, problems, tokenFile } = port;
      await made.renew();
      await Deno.writeTextFile(tokenFile, `${TOKEN}new\n`);
      await reload();
      assertEquals((await ask(port, "/metrics", `Bearer ${TOKEN}`))[0], 401);
      assertEquals((await ask(port, "/metrics", `Bearer ${TOKEN}new`))[0], 200);
      const good = await Deno.readTextFile(made.keyFile);
      await Deno.writeTextFile(made.keyFile, "none");
      await reload();
      assertMatch(
        problems.join("\n"),
        /cannot use certificate .* with key .*key\.pem: .*; the previously loaded settings remain in use$/,
      );
      assertEquals((await ask(port, "/metrics", `Bearer ${TOKEN}new`))[0], 200);
      await Deno.writeTextFile(made.keyFile, good);
      await Deno.chmod(tokenFile, 0o640);
      await reload();
      assertMatch(problems.join("\n"), /its mode is 0640, which is too permissive/);
    }),
);

const sockets = (): number =>
  [...Deno.readDirSync("/proc/self/fd")].filter(({ name }) => {
    try {
      return Deno.readLinkSync(`/proc/self/fd/${name}`).startsWith("socket:");
    } catch {
      return false;
    }
  }).length;

testInOwnProcess(
  import.meta,
  "the status port keeps serving requests and leaks no sockets if many clients never finish the TLS handshake",
  () =>
    withPort(async (port) => {
      const before = sockets();
      const idle: Deno.Conn[] = [];
      for (let count = 0; count < 40; count++) {
        const connection = await Deno.connect({ hostname: "127.0.0.1", port: port.port });
        if (count % 2 === 0) await connection.write(new Uint8Array([0x16, 3, 1]));
        idle.push(connection);
      }
      assertEquals((await ask(port, "/livez"))[0], 200);
      // Allow for the test's own client sockets, which are in the same process as the server. Also
      // allow for eight server sockets, because the server keeps up to eight connections per client
      // host.
      await eventually(
        () => sockets() <= before + idle.length + 8,
        "the excess connections are closed",
      );
      assert(port.endpoint.rejected >= 32);
      for (const connection of idle) connection.close();
    }),
  NEEDS_OPENSSL,
);
