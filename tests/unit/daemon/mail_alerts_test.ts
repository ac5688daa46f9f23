/** Tests `mail` alerts in a cluster that manages its own mail server. */
import { assertEquals, assertMatch } from "@std/assert";
import { AlertDispatcher } from "../../../src/daemon/alert/alerts.ts";
import { findStoppedMailServer, type StoppedMailServer } from "../../../src/daemon/alert/mail.ts";
import { asResourceId, type NodeName } from "../../../src/model/mod.ts";
import { clusterConfig } from "../../support/cluster_config.ts";
import { Rig } from "../engine/node/rig.ts";
import { n1, n2 } from "../views/status/documents.ts";
import { alert, lost } from "./alerts_rig.ts";

const STOPPED: StoppedMailServer = { resource: asResourceId("postfix"), virtualIps: ["127.0.0.1"] };

interface Case {
  /** The greeting of each connection. The last one repeats. */
  readonly greetings?: readonly string[];
  readonly stopped?: () => StoppedMailServer | null;
  readonly to?: readonly string[];
  readonly timeout?: number;
  readonly exits?: true;
}

interface Outcome {
  /** The lines that the SMTP server received. */
  readonly smtp: string;
  /** The message that sendmail received. */
  readonly queued: string;
  readonly problems: readonly string[];
}

/** Relays only to example.org. */
async function serve(connection: Deno.Conn, greeting: string, lines: string[]): Promise<void> {
  const reply = (text: string): Promise<number> =>
    connection.write(new TextEncoder().encode(`${text}\r\n`)).catch(() => 0);
  await reply(greeting);
  let [rest, isData] = ["", false];
  for await (const text of connection.readable.pipeThrough(new TextDecoderStream())) {
    const complete = (rest + text).split("\r\n");
    rest = complete.pop() ?? "";
    for (const line of complete) {
      lines.push(line);
      if (line === "QUIT" || (isData && line !== ".")) continue;
      isData = line === "DATA";
      if (line.startsWith("EHLO")) await reply("250-relay\r\n250 8BITMIME");
      else if (/^RCPT(?!.*example.org)/.test(line)) await reply("554 Relay access denied");
      else await reply(isData ? "354 continue" : "250 ok");
    }
  }
}

async function send(given: Case): Promise<Outcome> {
  const { greetings = ["220 relay"], to = ["a@example.org"], timeout = 60_000 } = given;
  const directory = await Deno.makeTempDir();
  const [sendmail, file] = [`${directory}/sendmail`, `${directory}/mail`];
  await Deno.writeTextFile(sendmail, `#!/bin/sh\ncat >${file}\n`, { mode: 0o755 });
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const [lines, problems, sessions]: [string[], string[], Promise<void>[]] = [[], [], []];
  const accepting = (async () => {
    for await (const connection of listener) {
      sessions.push(serve(connection, greetings[sessions.length] ?? greetings.at(-1)!, lines));
    }
  })();
  const alerts = new AlertDispatcher((text) => problems.push(text), {
    sendmail,
    smtpPort: listener.addr.port,
    stoppedMailServer: given.stopped ?? (() => STOPPED),
  });
  const event = { ...lost("n1"), text: "node n1 is dead\n.\nQUIT" };
  await Promise.all([
    alerts.send(event, [alert(null, { mail: to, timeout })]),
    given.exits && alerts.close(),
  ]);
  listener.close();
  await Promise.all([accepting, ...sessions]);
  const queued = await Deno.readTextFile(file).catch(() => "");
  await Deno.remove(directory, { recursive: true });
  return { smtp: lines.join("\n"), queued, problems };
}

Deno.test("if hb has stopped the local mail server, a mail alert goes to its virtual IP", async () => {
  const { smtp, queued, problems } = await send({ greetings: ["421 starting", "220 relay"] });
  assertEquals([queued, problems], ["", []]);
  assertMatch(smtp, /^EHLO \S+\nMAIL FROM:<root@\S+> BODY=8BITMIME\nRCPT TO:<a@example.org>\nDATA/);
  assertMatch(
    smtp,
    /\nFrom: root@.*\nDate: .*\n[^]*\n\nnode n1 is dead\n\.\.\nQUIT\n[^]*\n\.\nQUIT$/,
  );
});

Deno.test("a mail alert uses sendmail as soon as the mail server has started on this node", async () => {
  const states = [STOPPED];
  const { queued, problems } = await send({
    greetings: ["421 stopping"],
    stopped: () => states.pop() ?? null,
  });
  assertMatch(queued, /^To: a@example.org\n/);
  assertEquals(problems, []);
});

Deno.test("a mail alert is queued, with a warning, for the recipients that the virtual IP rejects", async () => {
  const { smtp, queued, problems } = await send({ to: ["a@example.org", "b@example.net"] });
  assertMatch(smtp, /\nDATA\n/);
  assertMatch(queued, /^To: b@example.net\n/);
  assertEquals(problems, [
    "Cannot deliver alert mail: it waits in the local mail queue until postfix runs on this " +
    "node; SMTP to 127.0.0.1 failed: 554 Relay access denied",
  ]);
});

Deno.test("a mail alert that no server accepts is queued after its timeout, or when hb exits", async () => {
  for (const given of [{ timeout: 1000 }, { exits: true }] as const) {
    const { queued, problems } = await send({ greetings: ["421 busy"], ...given });
    assertMatch(queued, /^To: a@example.org\n/);
    assertMatch(problems.join(), /it waits in the local mail queue/);
  }
});

Deno.test("a mail server counts as stopped on a passive node, and in standby mode if it is stateless", () => {
  for (const stateless of [false, true]) {
    const shape = {
      nodes: 2,
      groups: ["mail: vip postfix prefer n1"],
      resource: {
        vip: ['agent = "hb:vip"', 'params = { address = "192.0.2.10/24" }'],
        postfix: ['agent = "systemd:postfix@-.service"', `stateless = ${stateless}`],
      },
    };
    const rig = Rig.settled(shape);
    const stoppedOn = (node: NodeName): StoppedMailServer | null =>
      findStoppedMailServer(
        clusterConfig(shape),
        () => rig.daemons.get(node)!.node.snapshot(rig.now),
      );
    if (stateless) {
      assertEquals(stoppedOn(n2), null);
      assertEquals(rig.sendRequest(n1, { kind: "standby", node: n2, on: true }), null);
      rig.run(5000);
    }
    assertEquals([n1, n2].map(stoppedOn), [null, { ...STOPPED, virtualIps: ["192.0.2.10"] }]);
  }
});
